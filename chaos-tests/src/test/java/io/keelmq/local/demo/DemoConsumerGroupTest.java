package io.keelmq.local.demo;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.Unavailable;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.NodeLauncher;
import io.keelmq.testing.Progress;
import io.keelmq.v1.Code;
import io.keelmq.v1.QueueProgress;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DemoConsumerGroupTest {

  /** More than the listener's buffer holds, and fewer than a pipe does. */
  private static final int REPORTS = 1_200;

  private static final int REPORT_BYTES = 13;

  @Test
  void countsTheReportsThatAKilledConsumerLeftInItsPipe(@TempDir Path folder) throws IOException {
    Path written = folder.resolve("written");
    String script = "cat reports; echo $$ >pid; mv pid written; exec sleep 600";
    try (var group = groupWithReports(folder, script)) {
      CompletableFuture<Void> kill;
      // The listener waits for this lock, so it reads no further until the consumer is dead.
      synchronized (group.tally()) {
        group.start();
        Progress.until(() -> Files.exists(written), Boolean::booleanValue);
        long pid = Long.parseLong(Files.readString(written).strip());
        kill = CompletableFuture.runAsync(group::killFirst);
        Progress.until(() -> ProcessHandle.of(pid), Optional::isEmpty);
      }
      kill.join();

      assertEquals(REPORTS, group.tally().ackedUntold());
    }
  }

  @Test
  void countsTheReportsThatAConsumerWritesAtItsEnd(@TempDir Path folder) throws IOException {
    try (var group = groupWithReports(folder, "read -r line; cat reports")) {
      group.start();

      assertEquals(REPORTS, group.finish().taken());
    }
  }

  /** The consumers run a script in a folder whose file {@code reports} lists taken messages. */
  private static DemoConsumerGroup groupWithReports(Path folder, String script) throws IOException {
    Files.createDirectories(NodeLauncher.logFile(folder, "any").getParent());
    var reports = ByteBuffer.allocate(REPORTS * REPORT_BYTES);
    for (int offset = 0; offset < REPORTS; offset++) {
      reports.put((byte) DemoConsumer.TOOK).putInt(0).putLong(offset);
    }
    Files.write(folder.resolve("reports"), reports.array());
    return new DemoConsumerGroup(
        List.of("sh", "-c", "cd \"$0\" || exit; " + script, folder.toString()), folder);
  }

  @Test
  void reportsAConsumerThatHasEndedButNotTheKilledOne(@TempDir Path folder) throws IOException {
    Files.createDirectories(NodeLauncher.logFile(folder, "any").getParent());
    try (var group = new DemoConsumerGroup(List.of("sh", "-c", "exit 3"), folder)) {
      group.start();
      group.killFirst();
      group.requireAlive();

      group.start();

      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() ->
              assertTrue(
                  assertThrows(ClusterFailure.class, group::requireAlive)
                      .getMessage()
                      .startsWith("consumer 2 has ended with exit code 3")));
    }
  }

  @Test
  void aGroupThatHasNotBegunIsNotSettled() {
    assertFalse(DemoConsumerGroup.isSettled(List.of()));
    assertTrue(
        DemoConsumerGroup.isSettled(
            List.of(QueueProgress.newBuilder().setCursorOffset(3).setEndOffset(3).build())));
  }

  @Test
  void aConsumerRepeatsItsStartALimitedNumberOfTimes() {
    var attempts = new AtomicInteger();

    assertThrows(
        Unavailable.class,
        () ->
            new DemoConsumer()
                .patiently(() -> {
                  attempts.incrementAndGet();
                  throw new Unavailable(Code.NO_LEADER, "no answer yet");
                }));

    assertEquals(DemoConsumer.START_ATTEMPTS, attempts.get());
  }
}
