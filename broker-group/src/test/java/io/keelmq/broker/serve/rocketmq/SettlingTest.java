package io.keelmq.broker.serve.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.keelmq.broker.serve.api.testing.ApiCluster;
import io.keelmq.rocketmq.v2.Code;
import io.keelmq.rocketmq.v2.NotifyClientTerminationRequest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The answers to a client that settles a message whose lease it has lost. */
class SettlingTest {

  private ApiCluster cluster;

  @BeforeEach
  void start() throws Exception {
    cluster = new ApiCluster(9, 3);
    TestSdk.recordMembers(cluster, 3);
    cluster.createTopic("t", 1);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private TestSdk sdk(String clientId) {
    return new TestSdk(cluster, 1, clientId);
  }

  private Code change(String clientId, String handle, long millis) {
    return sdk(clientId).change("g", "t", handle, millis).getStatus().getCode();
  }

  @Test
  void refusesToPutOffWhatAnotherHas() {
    sdk("a").send("t", "m1");
    String cut =
        sdk("a")
            .receive(TestSdk.receive("g", "t").clearInvisibleDuration().setAutoRenew(true))
            .handle();
    sdk("a").calls().notifyClientTermination(NotifyClientTerminationRequest.getDefaultInstance());
    String handle = sdk("b").receive(TestSdk.receive("g", "t")).handle();

    assertEquals(Code.INVALID_RECEIPT_HANDLE, change("a", cut, 20_000));
    assertEquals(Code.OK, change("b", handle, 20_000));
  }

  /**
   * The Go and Python SDKs take the handle from any answer and use it for the next acknowledgement.
   */
  @Test
  void aRefusedChangeLeavesTheMessageItsHandle() {
    sdk("a").send("t", "m1");
    String handle = sdk("a").receive(TestSdk.receive("g", "t")).handle();

    var refused = sdk("a").change("g", "t", handle, 13 * 3_600_000L);
    assertEquals(Code.ILLEGAL_INVISIBLE_TIME, refused.getStatus().getCode());
    assertEquals(handle, refused.getReceiptHandle());

    cluster.group.elect(-1);
    refused = sdk("a").change("g", "t", handle, 20_000);
    assertEquals(Code.HA_NOT_AVAILABLE, refused.getStatus().getCode());
    assertEquals(handle, refused.getReceiptHandle());
  }

  /** The Go SDK treats every answer as a success and reports only gRPC errors. */
  @Test
  void notifiesGoThatAnAcknowledgementIsInDoubt() {
    var go = sdk("a").put("x-mq-language", "GO");
    go.send("t", "m1");
    String handle = go.receive(TestSdk.receive("g", "t")).handle();

    cluster.group.elect(-1);
    var error = assertThrows(StatusRuntimeException.class, () -> go.ack("g", "t", handle));
    assertEquals(Status.Code.UNAVAILABLE, error.getStatus().getCode());
    assertEquals(Code.HA_NOT_AVAILABLE, sdk("a").ack("g", "t", handle).getStatus().getCode());

    cluster.group.elect(2);
    assertEquals(Code.OK, go.ack("g", "t", handle).getStatus().getCode());
    assertEquals(Code.INVALID_RECEIPT_HANDLE, go.ack("g", "t", "garbage").getStatus().getCode());
  }

  @Test
  void refusesToExtendWhatWasGivenBack() {
    sdk("a").send("t", "m1");
    String handle = sdk("a").receive(TestSdk.receive("g", "t")).handle();
    assertEquals(Code.OK, change("a", handle, 0));

    assertEquals(Code.INVALID_RECEIPT_HANDLE, change("a", handle, 20_000));

    String again = sdk("b").receive(TestSdk.receive("g", "t")).handle();
    assertEquals(Code.OK, sdk("b").ack("g", "t", again).getEntries(0).getStatus().getCode());
    assertEquals(Code.OK, change("b", again, 20_000), "it is settled: there is nothing to change");
  }
}
