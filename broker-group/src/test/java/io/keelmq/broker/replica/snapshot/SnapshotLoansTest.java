package io.keelmq.broker.replica.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The snapshot at 40 has segments of 100 bytes at 1, 11 and 21. The log begins at 21. */
class SnapshotLoansTest {
  private static final List<String> FILES =
      List.of("db/000001.sst", segment(1), segment(11), segment(21));

  @TempDir Path folder;
  private long nowNanos;
  private final SnapshotLoans loans = new SnapshotLoans(() -> nowNanos);

  @BeforeEach
  void send() throws IOException {
    for (String name : FILES) {
      Files.createDirectories(folder.resolve(name).getParent());
      Files.write(folder.resolve(name), new byte[100]);
    }
    loans.begin(40, folder).sendsFrom(segment(11));
  }

  private static String segment(long base) {
    return "log/%020d.seg".formatted(base);
  }

  private List<String> left() {
    return FILES.stream().filter(name -> Files.exists(folder.resolve(name))).toList();
  }

  @Test
  void neverChangesTheNewestSnapshot() throws IOException {
    assertEquals(0, loans.release(40, 21, true));
    assertEquals(FILES, left());
  }

  @Test
  void deletesWhatAllReceiversHavePassed() throws IOException {
    var slow = loans.begin(40, folder);
    slow.sendsFrom(segment(1));
    assertEquals(200, loans.release(50, 21, false));
    assertEquals(FILES.subList(1, 4), left());

    slow.end();

    assertEquals(100, loans.release(50, 21, false));
    assertEquals(FILES.subList(2, 4), left());
  }

  @Test
  void aLowDiskTakesDeletedSegmentsFromReceiversButNotFromBackups() throws IOException {
    var backup = loans.begin(40, folder);
    assertEquals(200, loans.release(50, 21, true));
    assertEquals(FILES, left());

    backup.end();

    assertEquals(0, loans.release(50, 21, true));
    assertEquals(List.of(segment(21)), left());
  }

  @Test
  void keepsNoLogForASilentReceiver() {
    assertEquals(OptionalLong.of(40), loans.oldestSent());
    nowNanos += SnapshotLoans.SILENT_NANOS;
    assertEquals(OptionalLong.empty(), loans.oldestSent());
  }
}
