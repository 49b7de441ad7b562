package io.keelmq.broker.serve.consume;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.serve.api.GrpcServers;
import io.keelmq.broker.serve.api.testing.ApiCluster;
import io.keelmq.broker.serve.api.testing.TestConsumer;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class DeliveryPlannersTest {

  private DeliveryPlanners planners;

  /** Each pass of a planner with a waiting consumer reads a row. */
  @Test
  void anIdlePlannerSleepsThroughChangesOfOthers() {
    try (var cluster = new ApiCluster(1, 1, server -> server.add(this::capture))) {
      cluster.createTopic("t", 1);
      int ofCreation = rowsRead(cluster, () -> cluster.createTopic("u", 1));
      TestConsumer.open(cluster.asyncStreams(0), TestConsumer.consumer("c", "g", "t"), 1);
      cluster.advance(Duration.ofSeconds(15));

      assertEquals(ofCreation, rowsRead(cluster, () -> cluster.createTopic("v", 1)));
      assertEquals(0, rowsRead(cluster, () -> planners.gone("another client")));
    }
  }

  private GrpcServers.Protocol capture(GrpcServers.Shared shared) {
    planners = shared.planners();
    return List::of;
  }

  private static int rowsRead(ApiCluster cluster, Runnable change) {
    int before = cluster.group.rowsRead(0);
    change.run();
    cluster.advance(Duration.ZERO);
    return cluster.group.rowsRead(0) - before;
  }
}
