package io.keelmq.broker.serve.remoting.consume;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.serve.api.testing.ApiCluster;
import io.keelmq.broker.serve.api.testing.TestProducer;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.remoting.RequestCode;
import io.keelmq.remoting.ResponseCode;
import io.keelmq.testing.RemotingTestClient;
import io.keelmq.v1.WithdrawMessageRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A push consumer at a follower, and a queue of five messages, of which an operator parks one. */
class WithdrawnMessagesTest {
  private static final int RESET = RequestCode.OFFSETS_RESET.number();

  private final ConsumerServices services = new ConsumerServices();
  private final ApiCluster cluster = new ApiCluster(1, 3, services::serve);
  private RemotingTestClient client;

  @BeforeEach
  void start() throws Exception {
    cluster.reportFirstGroup();
    cluster.group.raised();
    cluster.group.showTime();
    cluster.createTopic("t", 1);
    TestProducer producer = TestProducer.open(cluster.asyncStreams(0), "p", 0);
    producer.opened();
    producer.publish(1, ApiCluster.run("t", 0, "a", "b", "c", "d", "e"));
    producer.receipt();
    connect(1);
    assertEquals("0", client.call(RequestCode.GET_OFFSET.number(), fields()).field("offset"));
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void pullsLeaveItOutAndItsCommitDisturbsNoConsumer() {
    park(2);

    assertEquals(List.of("SUCCESS 2", "NOTHING_MATCHED 3", "SUCCESS 5"), pull(0, 2, 3));

    assertEquals(List.of(), resetsAfterCommit(2));
  }

  @Test
  void aConsumerThatHoldsItTakesTheQueueAgainAfterIt() {
    assertEquals(List.of("SUCCESS 5"), pull(0));
    park(2);

    assertEquals(List.of(), resetsAfterCommit(1));
    assertTrue(resetsAfterCommit(2).get(0).endsWith("}:3}}"), client.unclaimed()::toString);
    assertEquals(1, resetsAfterCommit(2).size());
    cluster.advance(Resets.OBEYS_WITHIN);
    assertEquals(2, resetsAfterCommit(2).size());
  }

  @Test
  void anotherBrokerFindsThatConsumerAfterAnElection() {
    pull(0);
    resetsAfterCommit(2);
    park(2);
    cluster.group.elect(1);

    connect(2);

    assertEquals(1, resetsAfterCommit(2).size());
  }

  private void connect(int node) {
    client = services.connect(cluster, node);
    RemotingJson subscription = new RemotingJson().put("topic", "t").put("subString", "*");
    RemotingJson consumer =
        new RemotingJson()
            .put("groupName", "g")
            .put("consumeType", "CONSUME_PASSIVELY")
            .put("messageModel", "CLUSTERING")
            .put("subscriptionDataSet", List.of(subscription));
    var body = new RemotingJson().put("clientID", "c").put("consumerDataSet", List.of(consumer));
    assertEquals(
        0,
        client.call(RequestCode.HEARTBEAT.number(), Map.of(), body.bytes().toByteArray()).code());
  }

  private void park(long offset) {
    var request =
        WithdrawMessageRequest.newBuilder().setConsumerGroup("g").setTopic("t").setPark(true);
    var _ = cluster.admin(2).withdrawMessage(request.setOffset(offset).build());
    cluster.advance(Duration.ofSeconds(1));
  }

  /** The code and the next offset of each answer. */
  private List<String> pull(long... offsets) {
    var answers = new ArrayList<String>();
    for (long offset : offsets) {
      Map<String, String> fields = fields();
      fields.putAll(Map.of("queueOffset", "" + offset, "maxMsgNums", "32", "sysFlag", "4"));
      RemotingTestClient.Received answer = client.call(RequestCode.PULL.number(), fields);
      ResponseCode code =
          Stream.of(ResponseCode.values())
              .filter(each -> each.number() == answer.code())
              .findFirst()
              .orElseThrow();
      answers.add(code + " " + answer.field("nextBeginOffset"));
    }
    return answers;
  }

  /** The bodies of all resets that the client has got on its connection. */
  private List<String> resetsAfterCommit(long offset) {
    Map<String, String> fields = fields();
    fields.put("commitOffset", "" + offset);
    client.oneway(RequestCode.SET_OFFSET.number(), fields, new byte[0]);
    cluster.advance(Duration.ofSeconds(1));
    // The client reads requests while it waits for an answer.
    client.call(RequestCode.GET_END_OFFSET.number(), fields());
    return client.unclaimed().stream()
        .filter(request -> request.code() == RESET)
        .map(RemotingTestClient.Received::text)
        .toList();
  }

  private static Map<String, String> fields() {
    return new HashMap<>(Map.of("consumerGroup", "g", "topic", "t", "queueId", "0"));
  }
}
