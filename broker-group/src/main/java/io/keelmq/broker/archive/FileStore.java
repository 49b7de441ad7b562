package io.keelmq.broker.archive;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import io.keelmq.common.Fsync;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Objects as files below a folder that all brokers share. Thread-safe.
 *
 * <p>It never creates that folder. If a network share is not mounted, a new folder would be local,
 * and its objects would exist on one machine only. A call to a share that hangs does not return:
 * see {@link TimedStore}.
 */
public final class FileStore implements ObjectStore {
  private static final Logger LOG = LoggerFactory.getLogger(FileStore.class);

  /** An upload is forced in such steps, so that the time of no call depends on its size. */
  private static final int MAX_UNFORCED_BYTES = 8 << 20;

  private final Path root;

  public FileStore(Path root) {
    this.root = root.toAbsolutePath().normalize();
  }

  @Override
  public Upload upload(String name) throws ArchiveException {
    // Two brokers may write one name at the same time.
    Path unfinished =
        path(
            "%s.%016x%s"
                .formatted(name, ThreadLocalRandom.current().nextLong(), ObjectNames.UNFINISHED));
    requireRoot();
    try {
      Files.createDirectories(unfinished.getParent());
      return new FileUpload(name, unfinished, new FileOutputStream(unfinished.toFile()));
    } catch (IOException e) {
      throw failed("write", name, e);
    }
  }

  @Override
  public long size(String name) throws ArchiveException {
    try {
      return Files.size(path(name));
    } catch (NoSuchFileException e) {
      requireRoot();
      throw ArchiveException.missing(name);
    } catch (IOException e) {
      throw failed("read", name, e);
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
          .map(file -> folder + "/" + file.getFileName())
          .filter(name -> ObjectNames.isValid(name) && name.compareTo(after) > 0)
          .sorted()
          // This comes last, because it can be a request to the share for each file.
          .filter(name -> Files.isRegularFile(path(name)))
          .limit(MAX_LISTED)
          .toList();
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
    String advice =
        cause.toString().contains("Read-only file system")
            ? ": mount it for writing, and under systemd name it in ReadWritePaths="
            : "";
    return ArchiveException.unavailable(
        "cannot %s %s: %s%s".formatted(verb, path(name), cause, advice), cause);
  }

  private final class FileUpload implements Upload {
    private final String name;
    private final Path unfinished;
    private final FileOutputStream out;
    private long unforcedBytes;

    FileUpload(String name, Path unfinished, FileOutputStream out) {
      this.name = name;
      this.unfinished = unfinished;
      this.out = out;
    }

    @Override
    public void write(byte[] bytes) throws ArchiveException {
      try {
        out.write(bytes);
        unforcedBytes += bytes.length;
        if (unforcedBytes >= MAX_UNFORCED_BYTES) {
          out.getFD().sync();
          unforcedBytes = 0;
        }
      } catch (IOException e) {
        throw failed("write", name, e);
      }
    }

    @Override
    public void finish() throws ArchiveException {
      try {
        out.getFD().sync();
        out.close();
        Files.move(unfinished, path(name), ATOMIC_MOVE);
        for (Path child = path(name); !child.equals(root); child = child.getParent()) {
          Fsync.force(child.getParent());
        }
      } catch (IOException e) {
        throw failed("write", name, e);
      }
    }

    @Override
    public void close() {
      try (out) {
        Files.deleteIfExists(unfinished);
      } catch (IOException e) {
        LOG.debug("an unfinished upload stays, file={}", unfinished, e);
      }
    }
  }
}
