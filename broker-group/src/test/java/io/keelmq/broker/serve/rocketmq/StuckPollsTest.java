package io.keelmq.broker.serve.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.keelmq.broker.memory.MemoryBudget;
import io.keelmq.broker.memory.MemoryUse;
import io.keelmq.broker.serve.api.testing.SocketCluster;
import io.keelmq.rocketmq.v2.MessagingServiceGrpc;
import io.keelmq.rocketmq.v2.ReceiveMessageRequest;
import io.keelmq.rocketmq.v2.ReceiveMessageResponse;
import io.keelmq.v1.Code;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StuckPollsTest {

  private static final int BODY_BYTES = 500_000;
  private static final int MESSAGES = 40;

  /** The clock of the broker. No client counts as stuck before the test moves it. */
  private final AtomicLong nanos = new AtomicLong(1);

  private final MemoryBudget memory = new MemoryBudget(160L << 20, 48L << 20, () -> 0);

  /** The memory for delivered but unread messages of all consumers of a replica. */
  private final long spaceBytes = memory.share(MemoryUse.DELIVERIES).limitBytes();

  private SocketCluster cluster;
  private ManagedChannel connection;

  @BeforeEach
  void start() throws Exception {
    cluster = new SocketCluster(1, nanos::get, memory);
    TestSdk.recordMembers(cluster, 1);
    cluster.createTopic("t", 1);
    connection = cluster.connect(0, 64 << 10);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  /** A poll that does not read its answer until the test allows it. */
  private ClientCall<ReceiveMessageRequest, ReceiveMessageResponse> pollIdly(
      CompletableFuture<Status> ended) {
    var headers = new Metadata();
    headers.put(Metadata.Key.of("x-mq-client-id", Metadata.ASCII_STRING_MARSHALLER), "idle");
    ClientCall<ReceiveMessageRequest, ReceiveMessageResponse> call =
        connection.newCall(MessagingServiceGrpc.getReceiveMessageMethod(), CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            ended.complete(status);
          }
        },
        headers);
    call.sendMessage(TestSdk.receive("g", "t").setBatchSize(1).build());
    call.halfClose();
    return call;
  }

  @Test
  void pollsThatReadNothingMakeSpaceForOthers() throws Exception {
    var sdk = new TestSdk(cluster, 0, "client");
    ByteString body = ByteString.copyFrom(new byte[BODY_BYTES]);
    for (int i = 0; i < MESSAGES; i++) {
      sdk.send(TestSdk.message("t", "m" + i, system -> {}).toBuilder().setBody(body).build());
    }

    var ended = new CompletableFuture<Status>();
    var idle = pollIdly(ended);
    cluster.runUntil(() -> cluster.stats(0).deliveredMessages.sum() == 1);
    while (cluster.stats(0).undeliveredBytes.sum() < spaceBytes) {
      long before = cluster.stats(0).deliveredMessages.sum();
      pollIdly(new CompletableFuture<>());
      cluster.runUntil(() -> cluster.stats(0).deliveredMessages.sum() > before);
    }

    var received = sdk.poll(TestSdk.receive("g", "t").setBatchSize(1));

    nanos.addAndGet(Duration.ofSeconds(11).toNanos());

    TestSdk.Received one = received.get(60, TimeUnit.SECONDS);
    assertEquals(1, one.messages().size());
    assertEquals(1, one.messages().get(0).getSystemProperties().getDeliveryAttempt());
    idle.request(MESSAGES);
    assertTrue(!ended.get(60, TimeUnit.SECONDS).isOk(), "the call is reset");
    assertTrue(cluster.stats(0).refused().get(Code.TOO_MANY_REQUESTS) > 0);
    cluster.runUntil(() -> cluster.stats(0).undeliveredBytes.sum() < spaceBytes);
  }
}
