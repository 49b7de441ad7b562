package io.keelmq.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.fail;

import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.keelmq.bench.load.Sends;
import io.keelmq.client.ConsumedMessage;
import io.keelmq.client.KeelClient;
import io.keelmq.client.ReadMessage;
import io.keelmq.common.HostPort;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.OpsProbe;
import io.keelmq.local.ScratchCluster;
import io.keelmq.route.RouteTable;
import io.keelmq.server.AllocatedBytes;
import io.keelmq.testing.Progress;
import io.keelmq.testing.RemotingTestClient;
import io.keelmq.v1.ReplicaStatus;
import io.keelmq.v1.SendRequest;
import io.keelmq.v1.StreamsGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.function.IntConsumer;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Goal: a change that costs speed fails at once. Method: the heap bytes for a message of 1 KiB are
 * compared with stored figures. Another copy adds 1,024. A busy machine only adds bytes, so the
 * best round counts. In that round, reads find their entries in the cache.
 */
@Tag("chaos")
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class AllocationTest {

  /** Bytes for a message, on three brokers together and in the client. */
  private record Cost(long brokers, long client) {
    boolean isWithin(Cost stored) {
      return brokers <= stored.brokers + TOLERANCE_BYTES
          && client <= stored.client + TOLERANCE_BYTES;
    }
  }

  private static final Cost SEND = new Cost(9_200, 2_200);
  private static final Cost READ = new Cost(560, 1_290);
  private static final Cost RECEIVE = new Cost(1_200, 1_590);

  /** For one Remoting request to the leader. The client is that of the tests. */
  private static final Cost REMOTING_SEND = new Cost(18_100, 3_250);

  /**
   * For one call of {@code Streams.Send} to the leader. Its share of an entry varies, so this
   * figure has a wider margin.
   */
  private static final Cost SINGLE_SEND = new Cost(24_500, 10_300);

  private static final int SEND_MESSAGE = 10;
  private static final int SINGLE_SENDS_IN_FLIGHT = 250;
  private static final int TOLERANCE_BYTES = 700;
  private static final int MESSAGES = 2_000;
  private static final int MAX_ROUNDS = 30;
  private static final Duration DEADLINE = Duration.ofSeconds(60);
  private static final byte[] BODY = new byte[1_024];

  private final AllocatedBytes here = new AllocatedBytes();
  private ScratchCluster scratch;
  private KeelClient client;

  @BeforeAll
  void start() {
    scratch = ScratchCluster.create(UnaryOperator.identity());
    scratch.cluster().start(LocalCluster.START_DEADLINE);
    client = KeelClient.connect(scratch.cluster().endpoints());
    client.admin().createTopic("sent", 1);
    client.admin().createTopic("stored", 1);
    send("stored");
  }

  @AfterAll
  void stop() {
    client.close();
    scratch.close();
  }

  @Test
  void sending() {
    assertWithin(SEND, round -> send("sent"));
  }

  @Test
  void sendingSingleMessages() {
    assertWithin(SINGLE_SEND, this::sendSingleMessages);
  }

  @Test
  void sendingWithRemoting() {
    assertWithin(REMOTING_SEND, round -> sendWithRemoting());
  }

  @Test
  void reading() {
    assertWithin(READ, round -> read(ReadMessage::bodySize));
  }

  @Test
  void receivingAndAcknowledging() {
    assertWithin(
        RECEIVE,
        round -> {
          try (var consumer = client.consumer().group("g" + round).topic("stored").open()) {
            for (int received = 0; received < MESSAGES; ) {
              List<ConsumedMessage> some = consumer.receive(MESSAGES, DEADLINE);
              assertFalse(some.isEmpty());
              some.forEach(ConsumedMessage::ack);
              received += some.size();
            }
          }
        });
  }

  @Test
  void noticesAnotherCopy() {
    assertThrows(
        AssertionError.class,
        () -> assertWithin(READ, round -> read(message -> message.bodyBytes().length)));
  }

  private void send(String topic) {
    new Sends(topic, BODY, MESSAGES).fill(client, MESSAGES);
  }

  private String leaderAddress() {
    return RouteTable.leaderOf(client.admin().clusterStatus().groups().get(0).route())
        .orElseThrow()
        .getClientAddress();
  }

  private void sendWithRemoting() {
    Map<String, String> fields = Map.of("topic", "sent", "queueId", "0");
    var requests = new ArrayList<Integer>();
    try (var leader = RemotingTestClient.connect(HostPort.parse(leaderAddress()).port())) {
      for (int i = 1; i <= MESSAGES; i++) {
        requests.add(leader.send(SEND_MESSAGE, fields, BODY));
        if (i % SINGLE_SENDS_IN_FLIGHT == 0) {
          requests.forEach(request -> assertEquals(0, leader.response(request).code()));
          requests.clear();
        }
      }
    }
  }

  private void sendSingleMessages(int round) {
    ManagedChannel leader =
        Grpc.newChannelBuilder(leaderAddress(), InsecureChannelCredentials.create()).build();
    var request = SendRequest.newBuilder().setClientId("single").setTopic("sent");
    request.getMessageBuilder().setBody(ByteString.copyFrom(BODY));
    var calls = new ArrayList<Future<?>>();
    try {
      for (int i = 1; i <= MESSAGES; i++) {
        request.getMessageBuilder().setMessageId(round + "/" + i);
        calls.add(StreamsGrpc.newFutureStub(leader).send(request.build()));
        if (i % SINGLE_SENDS_IN_FLIGHT == 0) {
          calls.forEach(Futures::getUnchecked);
          calls.clear();
        }
      }
    } finally {
      leader.shutdownNow();
    }
  }

  private void read(ToIntFunction<ReadMessage> size) {
    int bytes = 0;
    try (var reader = client.reader("stored").open()) {
      for (ReadMessage message : reader) {
        bytes += size.applyAsInt(message);
      }
    }
    assertEquals(MESSAGES * BODY.length, bytes);
  }

  private void assertWithin(Cost stored, IntConsumer work) {
    var costs = new ArrayList<Cost>();
    for (int round = 0; round < MAX_ROUNDS; round++) {
      long brokersBefore = brokerBytes();
      long clientBefore = here.total();
      work.accept(round);
      long clientBytes = here.total() - clientBefore;
      costs.add(new Cost((brokerBytes() - brokersBefore) / MESSAGES, clientBytes / MESSAGES));
      if (costs.get(round).isWithin(stored)) {
        return;
      }
    }
    fail("bytes for a message: expected " + stored + ", found " + costs);
  }

  /** Waits until the slower follower has done its work too. */
  private long brokerBytes() {
    Progress.untilTrue(
        () ->
            client.admin().clusterStatus().groups().get(0).replicas().stream()
                    .map(replica -> replica.status().map(ReplicaStatus::getAppliedIndex))
                    .distinct()
                    .count()
                == 1,
        () -> client.admin().clusterStatus());
    return scratch.cluster().brokers().stream()
        .mapToLong(
            broker -> (long) OpsProbe.metric(broker, "keelmq_process_heap_allocated_bytes_total"))
        .sum();
  }
}
