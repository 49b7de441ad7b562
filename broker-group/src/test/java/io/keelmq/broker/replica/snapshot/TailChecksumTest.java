package io.keelmq.broker.replica.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.keelmq.broker.replica.datadir.SnapshotFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TailChecksumTest {
  @TempDir Path folder;
  private final TailChecksum tail = new TailChecksum();
  private Path segment;
  private Path published;

  @BeforeEach
  void takeASnapshotOfFiveBytes() throws IOException {
    segment = Files.writeString(folder.resolve("segment"), "first second");
    published = Files.createLink(folder.resolve("published"), segment);
    assertIsReadInFull(segment, 5);
  }

  @Test
  void readsOnlyTheNewBytes() throws IOException {
    int sound = SnapshotFiles.checksum(segment, 12, () -> false);
    Files.writeString(segment, "FIRST second");

    assertEquals(sound, tail.of(segment, 12, published, () -> false));
  }

  @Test
  void beginsAgainForAnotherFile() throws IOException {
    assertIsReadInFull(Files.writeString(folder.resolve("next"), "other bytes"), 11);
  }

  @Test
  void beginsAgainIfThePreviousSnapshotIsGone() throws IOException {
    Files.delete(published);
    Files.writeString(segment, "FIRST second");

    assertIsReadInFull(segment, 12);
  }

  @Test
  void beginsAgainForFewerBytes() throws IOException {
    assertIsReadInFull(segment, 3);
  }

  @Test
  void beginsAgainAfterAReadThatEndedHalfWay() throws IOException {
    assertThrows(IOException.class, () -> tail.of(segment, 13, published, () -> false));

    assertIsReadInFull(segment, 12);
  }

  private void assertIsReadInFull(Path file, long bytes) throws IOException {
    assertEquals(
        SnapshotFiles.checksum(file, bytes, () -> false),
        tail.of(file, bytes, published, () -> false));
  }
}
