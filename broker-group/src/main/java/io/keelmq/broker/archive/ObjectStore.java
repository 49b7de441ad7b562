package io.keelmq.broker.archive;

import java.nio.file.Path;
import java.util.List;

/**
 * Objects that are written once. Thread-safe. Every call blocks, and has made its retries when it
 * fails.
 *
 * <p>A name is relative to {@code archive.url}. It has letters, digits, '-', '_' and '.', in parts
 * that '/' separates. No part begins with '.'.
 */
public interface ObjectStore extends AutoCloseable {
  int MAX_LISTED = 1_000;

  /**
   * Stores a file durably. The object appears whole or not at all. After a failure it may still
   * appear, also later.
   */
  void put(String name, Path file) throws ArchiveException;

  /** Exactly these bytes, at least one. An object that ends earlier is damaged. */
  byte[] get(String name, long position, int bytes) throws ArchiveException;

  /**
   * The names of the first {@link #MAX_LISTED} objects directly in a folder, in their order. An
   * empty list is the end. It may include what an interrupted {@link #put} has left, under a name
   * that begins with the object's.
   *
   * @param folder such as {@code a/b}, without a slash at its end
   * @param after only greater names are listed; empty for all
   */
  List<String> list(String folder, String after) throws ArchiveException;

  /** Deletes an object, if it exists. */
  void delete(String name) throws ArchiveException;

  @Override
  default void close() {}
}
