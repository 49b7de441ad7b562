package io.keelmq.chaos.faults;

import io.keelmq.chaos.workload.Payload;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds a workload's messages in the segments of a replica's data folder, without the broker's
 * code: it searches for the bytes of their bodies, whose checksum proves that they are complete.
 * Stateless.
 */
public final class DiskScan {

  private static final Logger LOG = LoggerFactory.getLogger(DiskScan.class);

  /** The most bytes of a varint that encodes an int. */
  private static final int MAX_LENGTH_BYTES = 5;

  private DiskScan() {}

  /** Passes on every intact body; one that is in several files is passed on several times. */
  public static void scan(Path folder, Consumer<Payload> to) {
    var seen = new HashSet<Object>();
    for (Path segment : segments(folder)) {
      try {
        // A snapshot's segments are hard links to those of the log.
        Object key = Files.readAttributes(segment, BasicFileAttributes.class).fileKey();
        if (key == null || seen.add(key)) {
          scan(Files.readAllBytes(segment), to);
        }
      } catch (NoSuchFileException e) {
        LOG.debug("a replica that runs has just deleted it: {}", segment, e);
      } catch (IOException e) {
        throw new UncheckedIOException("cannot read " + segment, e);
      }
    }
  }

  /** The folders into which a replica has quarantined damaged data, the oldest first. */
  public static List<Path> quarantined(Path folder) {
    try (var entries = Files.list(folder)) {
      return entries
          .filter(entry -> entry.getFileName().toString().startsWith("set-aside-"))
          .sorted()
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot list " + folder, e);
    }
  }

  static void scan(byte[] bytes, Consumer<Payload> to) {
    var buffer = ByteBuffer.wrap(bytes);
    for (int at = 0; at + Payload.MIN_BYTES <= bytes.length; at++) {
      if (bytes[at] == Payload.MAGIC >> 24 && buffer.getInt(at) == Payload.MAGIC) {
        payloadAt(buffer, at).ifPresent(to);
      }
    }
  }

  /** The body is preceded by its length as a varint, whose first byte is not marked. */
  private static Optional<Payload> payloadAt(ByteBuffer bytes, int at) {
    long length = 0;
    for (int back = 1; back <= Math.min(MAX_LENGTH_BYTES, at); back++) {
      int octet = bytes.get(at - back);
      // The last byte of a varint is the only one without the high bit.
      if (back == 1 ? octet < 0 : octet >= 0) {
        break;
      }
      length = length << 7 | (octet & 0x7f);
      if (length >= Payload.MIN_BYTES && length <= bytes.limit() - at) {
        var body = new byte[(int) length];
        bytes.get(at, body);
        Optional<Payload> payload = Payload.decode(body);
        if (payload.isPresent()) {
          return payload;
        }
      }
    }
    return Optional.empty();
  }

  /** The segments of the replica; quarantined ones do not count. */
  private static List<Path> segments(Path folder) {
    try (var files = Files.walk(folder)) {
      return files
          .filter(file -> file.toString().endsWith(".seg"))
          .filter(file -> !folder.relativize(file).startsWith("lost+found"))
          .filter(file -> !folder.relativize(file).toString().startsWith("set-aside-"))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot list " + folder, e);
    }
  }
}
