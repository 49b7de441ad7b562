package io.keelmq.broker.serve.api.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.keelmq.v1.ListTopicsRequest;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A wait in virtual time cannot hang, and shows why it has failed. */
class ApiClusterTest {

  private final ApiCluster cluster = new ApiCluster(1, 2);

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void aWaitThatCannotEndShowsTheStateAndTheLastSteps() {
    cluster.createTopic("t", 1);
    var consumer =
        TestConsumer.open(cluster.asyncStreams(1), TestConsumer.consumer("c", "g", "t"), 7);

    String report = assertThrows(AssertionError.class, consumer::delivery).getMessage();

    for (String part : List.of("g0: leader=0", "consumers=1", "Consume n1>n0", "messages: 7")) {
      assertTrue(report.contains(part), report);
    }
  }

  @Test
  void theDeadlineOfABlockingCallPassesInVirtualTime() {
    cluster.group.pauseReadPoints(true);
    long startNanos = cluster.context(0).now();

    var failure =
        assertThrows(
            StatusRuntimeException.class,
            () -> cluster.admin(0).listTopics(ListTopicsRequest.getDefaultInstance()));

    assertEquals(Status.Code.DEADLINE_EXCEEDED, failure.getStatus().getCode());
    assertEquals(30, Duration.ofNanos(cluster.context(0).now() - startNanos).toSeconds());
  }
}
