package io.keelmq.local;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;

/** Reads what Linux reports about a process. Stateless. */
public final class ProcessStatus {

  private ProcessStatus() {}

  /** The peak resident memory in bytes; empty as for {@link #field}. */
  public static OptionalLong peakResidentBytes(long pid) {
    return field(pid, "VmHWM").stream().map(kibibytes -> kibibytes << 10).findFirst();
  }

  /** A number of {@code /proc/PID/status}; empty on other systems, or if the process has ended. */
  public static OptionalLong field(long pid, String name) {
    return number(Path.of("/proc/" + pid + "/status"), name);
  }

  /**
   * The bytes that read calls have returned, from the page cache too; empty as for {@link #field}.
   */
  public static OptionalLong bytesRead(long pid) {
    return number(Path.of("/proc/" + pid + "/io"), "rchar");
  }

  /** The open files and sockets; empty as for {@link #field}. */
  public static OptionalLong openFiles(long pid) {
    String[] open = Path.of("/proc/" + pid + "/fd").toFile().list();
    return open == null ? OptionalLong.empty() : OptionalLong.of(open.length);
  }

  private static OptionalLong number(Path file, String name) {
    try {
      return Files.readAllLines(file).stream()
          .filter(line -> line.startsWith(name + ":"))
          .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
          .findFirst();
    } catch (IOException e) {
      if (Files.exists(file)) {
        throw new UncheckedIOException(e);
      }
      return OptionalLong.empty();
    }
  }
}
