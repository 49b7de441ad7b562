package io.keelmq.broker.archive;

import java.util.List;

/**
 * Objects that are written whole. Thread-safe. Every call blocks, and has made its retries when it
 * fails.
 *
 * <p>A name is relative to {@code archive.url}. It has letters, digits, '-', '_' and '.', in parts
 * that '/' separates. No part begins with '.'.
 */
public interface ObjectStore extends AutoCloseable {
  int MAX_LISTED = 1_000;

  /** An object that is being written. It takes no local disk space. For one thread. */
  interface Upload extends AutoCloseable {
    /** Appends bytes. The caller may change the array afterwards. After a failure, close it. */
    void write(byte[] bytes) throws ArchiveException;

    /**
     * Makes the object durable. It appears whole or not at all, and replaces one of its name. After
     * a failure it may still appear, also later.
     */
    void finish() throws ArchiveException;

    /** Discards an upload that is not finished. If that fails, {@link #list} has what is left. */
    @Override
    void close();
  }

  /** Begins an object. The caller closes the upload. */
  Upload upload(String name) throws ArchiveException;

  /** Stores a small object, as {@link Upload#finish} does. */
  default void put(String name, byte[] content) throws ArchiveException {
    try (Upload upload = upload(name)) {
      upload.write(content);
      upload.finish();
    }
  }

  /** The bytes of an object. It fails like {@link #get} if there is none. */
  long size(String name) throws ArchiveException;

  /** Exactly these bytes, at least one. An object that ends earlier is damaged. */
  byte[] get(String name, long position, int bytes) throws ArchiveException;

  /**
   * The names of the first {@link #MAX_LISTED} objects directly in a folder, in their order. An
   * empty list is the end. It may include what an interrupted {@link Upload} has left, under a name
   * that begins with the object's.
   *
   * @param folder such as {@code a/b}, without a slash at its end
   * @param after only greater names are listed; empty for all
   */
  List<String> list(String folder, String after) throws ArchiveException;

  /** Deletes an object or the rest of an upload, if it exists. */
  void delete(String name) throws ArchiveException;

  @Override
  default void close() {}
}
