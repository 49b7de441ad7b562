package io.keelmq.broker.archive;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;

import com.google.common.collect.Comparators;
import io.keelmq.common.Fsync;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Objects as files below a folder that all brokers share. Thread-safe.
 *
 * <p>It never creates that folder. If a network share is not mounted, a new folder would be local,
 * and its objects would exist on one machine only.
 */
public final class FileStore implements ObjectStore {
  private static final String UNFINISHED = ".part";

  private final Path root;

  public FileStore(Path root) {
    this.root = root.toAbsolutePath().normalize();
  }

  @Override
  public void put(String name, Path file) throws ArchiveException {
    Path target = path(name);
    Path unfinished = path(name + UNFINISHED);
    requireRoot();
    try {
      Files.createDirectories(target.getParent());
      try {
        Files.copy(file, unfinished, REPLACE_EXISTING);
        Fsync.force(unfinished);
        Files.move(unfinished, target, ATOMIC_MOVE);
      } finally {
        Files.deleteIfExists(unfinished);
      }
      for (Path child = target; !child.equals(root); child = child.getParent()) {
        Fsync.force(child.getParent());
      }
    } catch (IOException e) {
      throw failed("write", name, e);
    }
  }

  @Override
  public byte[] get(String name, long position, int bytes) throws ArchiveException {
    // A channel would keep a direct buffer of this size for each thread.
    try (var file = new RandomAccessFile(path(name).toFile(), "r")) {
      var found = new byte[bytes];
      file.seek(position);
      file.readFully(found);
      return found;
    } catch (EOFException e) {
      throw ArchiveException.damaged(name, "it ends before byte " + (position + bytes));
    } catch (FileNotFoundException e) {
      requireRoot();
      throw Files.notExists(path(name)) ? ArchiveException.missing(name) : failed("read", name, e);
    } catch (IOException e) {
      throw failed("read", name, e);
    }
  }

  @Override
  public List<String> list(String folder, String after) throws ArchiveException {
    requireRoot();
    if (Files.notExists(path(folder))) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(path(folder))) {
      return files
          .filter(Files::isRegularFile)
          .map(file -> folder + "/" + file.getFileName())
          .filter(name -> ObjectNames.isValid(name) && name.compareTo(after) > 0)
          .collect(Comparators.least(MAX_LISTED, Comparator.<String>naturalOrder()));
    } catch (IOException | UncheckedIOException e) {
      throw failed("list", folder, e);
    }
  }

  @Override
  public void delete(String name) throws ArchiveException {
    requireRoot();
    try {
      if (Files.deleteIfExists(path(name))) {
        Fsync.force(path(name).getParent());
      }
    } catch (IOException e) {
      throw failed("delete", name, e);
    }
  }

  private Path path(String name) {
    return root.resolve(ObjectNames.checked(name));
  }

  private void requireRoot() throws ArchiveException {
    if (!Files.isDirectory(root)) {
      throw ArchiveException.unavailable(root + " is not a folder: create or mount it");
    }
  }

  private ArchiveException failed(String verb, String name, Exception cause) {
    return ArchiveException.unavailable(
        "cannot %s %s: %s".formatted(verb, path(name), cause), cause);
  }
}
