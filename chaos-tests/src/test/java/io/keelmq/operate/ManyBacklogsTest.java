package io.keelmq.operate;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.client.Admin;
import io.keelmq.embedded.KeelExtension;
import io.keelmq.v1.GetActivityRequest;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Goal: more backlogs than a page of activity holds, in over 20,000 queues, are all shown. */
@Tag("chaos")
@Tag("cluster")
class ManyBacklogsTest {

  /** So many groups consume so many topics each. */
  private static final int SIDE = 71;

  @RegisterExtension static final KeelExtension KEEL = new KeelExtension();

  @Test
  void activityAndMetricsHaveEveryBacklog() {
    Admin admin = KEEL.client().admin();
    IntStream.range(0, SIDE).forEach(i -> admin.createTopic("t" + i, 4));
    var threads = Executors.newFixedThreadPool(SIDE);
    try {
      IntStream.range(0, SIDE * SIDE)
          .mapToObj(i ->
              CompletableFuture.runAsync(
                  () -> admin.commitOffsets("g" + i % SIDE, "t" + i / SIDE, 0, Map.of(0, 0L)),
                  threads))
          .toList()
          .forEach(CompletableFuture::join);
    } finally {
      threads.shutdownNow();
    }

    Operator.eventually(() ->
        assertEquals(
            SIDE,
            KEEL.client()
                .inspector()
                .activity(
                    GetActivityRequest.newBuilder()
                        .setTopic("t" + (SIDE - 1))
                        .setOnlyNamed(true)
                        .build())
                .getBacklogsCount()));
    Operator.eventually(() -> {
      assertEquals(SIDE * SIDE, KEEL.client().inspector().activity(false).getBacklogsCount());
      assertEquals(
          SIDE * SIDE,
          Operator.get(KEEL.console().resolve("/metrics"))
              .lines()
              .filter(line -> line.startsWith("keelmq_group_lag{"))
              .count());
    });
  }
}
