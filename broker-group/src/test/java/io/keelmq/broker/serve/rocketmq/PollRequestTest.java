package io.keelmq.broker.serve.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Deadline;
import io.keelmq.rocketmq.v2.ReceiveMessageRequest;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PollRequestTest {

  private static final Deadline.Ticker STOPPED =
      new Deadline.Ticker() {
        @Override
        public long nanoTime() {
          return 0;
        }
      };

  @Test
  void aPollWaitsAsLongAsItAsksWithinItsDeadline() throws PollRequest.InvalidRequest {
    ReceiveMessageRequest.Builder poll = TestSdk.receive("g", "t");

    assertEquals(20_000, waitMillis(poll, 23));
    assertEquals(19_500, waitMillis(poll, 20));
  }

  @Test
  void aPollThatNamesNoWaitEndsWellBeforeItsDeadline() throws PollRequest.InvalidRequest {
    ReceiveMessageRequest.Builder poll = TestSdk.receive("g", "t").clearLongPollingTimeout();

    assertEquals(15_000, waitMillis(poll, 20));
    assertEquals(PollRequest.MAX_WAIT_MILLIS, waitMillis(poll, 33));
  }

  @ParameterizedTest
  @CsvSource({
    "true, 5000, 256",
    "true, 200, 100",
    "true, 40, 32",
    "true, 1, 1",
    "true, -1, 0",
    "false, 512, 32"
  })
  void aLargeBatchOfAPushConsumerDoesNotFillItsCache(boolean push, int asked, int expected)
      throws PollRequest.InvalidRequest {
    var poll = TestSdk.receive("g", "t").setAutoRenew(push).setBatchSize(asked).build();

    assertEquals(expected, PollRequest.of(poll, "5.2.0", null, false).messages());
  }

  private static long waitMillis(ReceiveMessageRequest.Builder poll, long deadlineSeconds)
      throws PollRequest.InvalidRequest {
    var deadline = Deadline.after(deadlineSeconds, TimeUnit.SECONDS, STOPPED);
    return PollRequest.of(poll.build(), "5.0.3", deadline, false).waitMillis();
  }
}
