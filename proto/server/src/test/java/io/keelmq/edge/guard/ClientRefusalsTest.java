package io.keelmq.edge.guard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.keelmq.rocketmq.Caller;
import io.keelmq.rocketmq.v2.AckMessageRequest;
import io.keelmq.rocketmq.v2.AckMessageResponse;
import io.keelmq.rocketmq.v2.Code;
import io.keelmq.rocketmq.v2.MessagingServiceGrpc;
import io.keelmq.rocketmq.v2.QueryRouteRequest;
import io.keelmq.server.Metrics;
import io.keelmq.v1.ClientRefusal;
import io.keelmq.v1.ClientRefusal.Cause;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClientRefusalsTest {

  private long nanos;
  private final ClientRefusals refusals = new ClientRefusals(() -> nanos);

  @Test
  void aFloodIsBoundedAndDisplacesNoOtherCause() {
    var metrics = new Metrics();
    refusals.register(metrics);

    add(Cause.TRANSACTION_REFUSED, "orders");
    for (int i = 0; i < 1_000; i++) {
      add(Cause.TOPIC_MISSING, i + "x".repeat(1_000));
    }

    List<ClientRefusal> recent = refusals.recent();
    assertEquals(ClientRefusals.MAX_OF_A_CAUSE + 1, recent.size());
    assertEquals(ClientRefusals.MAX_TEXT_CHARS, recent.get(0).getTopic().length());
    assertEquals("orders", recent.getLast().getTopic());
    assertTrue(
        metrics.text().contains("keelmq_client_refusals_total{cause=\"TOPIC_MISSING\"} 1000.0"));
  }

  @Test
  void forgetsWhatHasEnded() {
    add(Cause.NOT_SERVED, "soon");
    add(Cause.SEND_REFUSED, "late");

    nanos += ClientRefusals.NOT_SERVED_KEPT.toNanos() + 1;
    assertEquals(List.of("late"), refusals.recent().stream().map(ClientRefusal::getTopic).toList());
    nanos += ClientRefusals.KEPT.toNanos();
    add(Cause.SEND_REFUSED, "late");
    assertEquals(1, refusals.recent().get(0).getCount());
  }

  @Test
  void countsTheErrorsOfAnSdkAtTheFirstServerOnly() throws IOException {
    var security = EdgeSecurity.none();
    var headers = new Metadata();
    headers.put(Caller.CLIENT_ID, "c1");
    var ack = AckMessageRequest.newBuilder();
    ack.getTopicBuilder().setName("orders");
    ack.getGroupBuilder().setName("billing");

    try (var server = new GuardedServer(security, new RefusesOneEntry())) {
      var stub =
          MessagingServiceGrpc.newBlockingStub(server.channel)
              .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
      stub.ackMessage(ack.build());
      stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(Caller.UNKNOWN.onward()))
          .ackMessage(ack.build());
      assertThrows(
          StatusRuntimeException.class,
          () -> stub.queryRoute(QueryRouteRequest.getDefaultInstance()));
    }

    assertEquals(
        List.of("COMMIT_IGNORED orders/billing c1 1", "NOT_SUPPORTED / c1 1"),
        security.refusals().recent().stream()
            .map(its ->
                "%s %s/%s %s %d"
                    .formatted(
                        its.getCause(),
                        its.getTopic(),
                        its.getConsumerGroup(),
                        its.getClientId(),
                        its.getCount()))
            .toList());
  }

  private void add(Cause cause, String topic) {
    refusals.add(ClientRefusal.newBuilder().setCause(cause).setTopic(topic), "planted");
  }

  private static final class RefusesOneEntry extends MessagingServiceGrpc.MessagingServiceImplBase {
    @Override
    public void ackMessage(AckMessageRequest request, StreamObserver<AckMessageResponse> caller) {
      var response = AckMessageResponse.newBuilder();
      response.getStatusBuilder().setCode(Code.MULTIPLE_RESULTS);
      response.addEntriesBuilder().getStatusBuilder().setCode(Code.OK);
      response.addEntriesBuilder().getStatusBuilder().setCode(Code.INVALID_RECEIPT_HANDLE);
      caller.onNext(response.build());
      caller.onCompleted();
    }
  }
}
