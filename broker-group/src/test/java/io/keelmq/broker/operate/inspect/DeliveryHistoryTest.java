package io.keelmq.broker.operate.inspect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.DeadLetterReason;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Subscription;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.commons.io.file.PathUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeliveryHistoryTest {
  @TempDir Path folder;

  private static DeliveryHistory open(Path folder, String owner) {
    return new DeliveryHistory(new BlockFolder(folder, () -> owner), 8_000);
  }

  private static void deliver(DeliveryHistory history, long offset) {
    history.append(
        List.of(
            DeliveryHistory.entry(
                new Effect.Stepped(
                    new LogEntryInfo(offset, 1, offset),
                    Effect.Step.DELIVERED,
                    new Subscription(1, 2, 3),
                    OffsetSet.of(offset),
                    1,
                    "client",
                    DeadLetterReason.UNKNOWN),
                at -> "")));
  }

  private static int events(DeliveryHistory history, long offset) {
    return history.of(new KeyIndex.QueueId(1, 3), offset, offset, () -> false).entries().size();
  }

  @Test
  void forgetsTheOldestAtItsSize() throws IOException {
    DeliveryHistory history = open(folder, "a");
    LongStream.range(1, 1_000).forEach(offset -> deliver(history, offset));

    assertEquals(
        List.of(0, 1, 1), List.of(events(history, 1), events(history, 900), events(history, 999)));
    assertTrue(PathUtils.sizeOfDirectory(folder) <= 8_000);
  }

  @Test
  void continuesAfterATornBlockAndShowsAReplayOnce() throws IOException {
    deliver(open(folder, "a"), 1);
    Files.write(
        folder.resolve("000000000000"), new byte[] {0, 0, 0, 9, 1}, StandardOpenOption.APPEND);

    DeliveryHistory restarted = open(folder, "a");
    deliver(restarted, 1);
    deliver(restarted, 2);

    assertEquals(List.of(1, 1), List.of(events(restarted, 1), events(restarted, 2)));
  }

  @Test
  void readsTheGoldenFileOnlyAsItsOwner() {
    Path golden = Path.of("src/test/resources/golden", DeliveryHistory.FOLDER);

    assertEquals(
        List.of(1, 0), List.of(events(open(golden, "a"), 7), events(open(golden, "b"), 7)));
  }
}
