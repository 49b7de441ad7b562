package io.keelmq.broker.serve.catalogue;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Status;
import io.keelmq.broker.serve.rpc.Peers;
import io.keelmq.v1.ListSubscriptionsResponse;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** {@code GrownTopicTest} tests the inheritance between broker groups. */
class SubscriptionInheritanceTest {

  @Test
  void anEarlierVersionHasNoSubscriptions() {
    assertEquals("0 subscriptions", answerTo(Status.UNIMPLEMENTED));
  }

  @Test
  void aGroupThatIsAwayHasNotAnswered() {
    assertEquals("failed", answerTo(Status.UNAVAILABLE));
  }

  private static String answerTo(Status failure) {
    return Peers.orIfTooOld(
            CompletableFuture.failedFuture(failure.asRuntimeException()),
            ListSubscriptionsResponse.getDefaultInstance())
        .handle(
            (answer, cause) ->
                cause == null ? answer.getSubscriptionsCount() + " subscriptions" : "failed")
        .join();
  }
}
