package io.keelmq.local.demo;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.Unavailable;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.NodeLauncher;
import io.keelmq.v1.Code;
import io.keelmq.v1.QueueProgress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DemoConsumerGroupTest {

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
          .untilAsserted(
              () ->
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
                .patiently(
                    () -> {
                      attempts.incrementAndGet();
                      throw new Unavailable(Code.NO_LEADER, "no answer yet");
                    }));

    assertEquals(DemoConsumer.START_ATTEMPTS, attempts.get());
  }
}
