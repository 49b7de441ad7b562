package io.keelmq.operate;

import static io.keelmq.operate.Operator.DEADLINE;
import static io.keelmq.remoting.RequestCode.GET_END_OFFSET;
import static io.keelmq.remoting.RequestCode.GET_FIRST_OFFSET;
import static io.keelmq.remoting.RequestCode.GET_RUNNING_INFO;
import static io.keelmq.remoting.RequestCode.HEARTBEAT;
import static io.keelmq.remoting.RequestCode.PULL;
import static io.keelmq.remoting.RequestCode.REPORT_OFFSETS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.keelmq.client.KeelClient;
import io.keelmq.client.cli.CommandRun;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.remoting.BrokerNames;
import io.keelmq.remoting.MessageQueue;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.remoting.RequestCode;
import io.keelmq.remoting.ResponseCode;
import io.keelmq.testing.Progress;
import io.keelmq.testing.RemotingTestClient;
import io.keelmq.testing.RemotingTestClient.Received;
import io.keelmq.v1.Message;
import io.keelmq.v1.Topic;
import io.keelmq.v1.TopicType;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Where broadcast consumers start. Each test plays one consumer on a new connection. The topic got
 * its second queue later. Each queue has a message from before the consumer's start, and one after.
 */
@Tag("cluster")
class RemotingBroadcastTest {

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  private static final String TOPIC = "news";
  private static final String OTHER_TOPIC = "weather";
  private static final byte[] NO_BODY = new byte[0];
  private static final long FIRST = 0;
  private static final long START = 1;
  private static final long END = 2;

  /** After these, real clients ask again too. */
  private static final Set<Integer> TRANSIENT =
      Set.of(
          ResponseCode.NOT_AVAILABLE.number(),
          ResponseCode.FLOW_CONTROL.number(),
          ResponseCode.NO_TOPIC.number());

  private static TestCluster cluster;
  private static KeelClient keel;
  private static long startMillis;
  private static int groups;

  private final String group = "group" + ++groups;
  private final Map<Integer, Long> offsets = new HashMap<>();
  private RemotingTestClient client;
  private String topic = TOPIC;
  private String model = "BROADCASTING";
  private boolean isLite;
  private boolean isCpp;

  @BeforeAll
  static void start() {
    cluster = CLUSTERS.create().start();
    keel = KeelClient.builder().endpoints(cluster.endpoints()).callTimeout(DEADLINE).build();
    for (String name : List.of(TOPIC, OTHER_TOPIC)) {
      var wanted = Topic.newBuilder().setTopic(name).setType(TopicType.NORMAL).setQueues(1);
      keel.admin().createTopic(wanted.build(), List.of());
    }
    CommandRun.at(cluster.endpoints(), "topic", "alter", TOPIC, "--queues", "2", "--timeout", "60s")
        .succeeded();
    sendToBothQueues("before");
    startMillis = laterMillis();
    laterMillis();
    sendToBothQueues("after");
    laterMillis();
  }

  @AfterAll
  static void stop() {
    keel.close();
  }

  @BeforeEach
  void connect() {
    client = RemotingTestClient.connect(cluster.brokers().get(0).client().port());
    client.onRequest(this::answer);
  }

  @AfterEach
  void disconnect() {
    client.close();
  }

  @ParameterizedTest
  @CsvSource({"false,false", "false,true", "true,false", "true,true"})
  void aPushConsumerGetsAllOfAnAddedQueueOnAnyConnection(boolean announced, boolean lookedUp) {
    offsets.put(0, END);
    if (announced) {
      heartbeat();
    }

    assertEquals(FIRST, lookedUp ? fallBack(1) : pull(1, END));
    assertEquals(FIRST, pull(1, END), "after a lost answer");
    assertEquals(END, pull(1, FIRST));
    assertEquals(END, pull(1, END));
    assertEquals(END, pull(0, END));
  }

  @ParameterizedTest
  @CsvSource({"false,false", "false,true", "true,false", "true,true"})
  void aNewConsumerGetsOnlyWhatWasSentSinceItsStart(boolean announced, boolean lite) {
    isLite = lite;
    if (announced) {
      heartbeat();
    }

    assertEquals(START, fallBack(0));
    offsets.put(0, START);
    assertEquals(START, fallBack(1));
    assertEquals(1, questions(GET_RUNNING_INFO));
  }

  @Test
  void aLaterSubscriptionStartsAtTheEnd() {
    topic = OTHER_TOPIC;
    heartbeat();
    pull(0, FIRST);
    topic = TOPIC;
    heartbeat();

    assertEquals(END, fallBack(0));
  }

  @Test
  void aReconnectCostsOneQuestionAndNoCopy() {
    offsets.putAll(Map.of(0, START, 1, END));

    assertEquals(END, pull(0, END));
    assertEquals(END, pull(1, END));
    assertEquals(1, questions(REPORT_OFFSETS));
    assertEquals(0, questions(GET_RUNNING_INFO));
  }

  @ParameterizedTest
  @CsvSource({"BROADCASTING,0,1", "CLUSTERING,2,0"})
  void cppIsAskedOnlyAfterTheHeartbeatOfABroadcast(String itsModel, long next, int questions) {
    isCpp = true;
    client.asOldCpp();
    model = itsModel;
    offsets.put(0, END);
    Received held = client.call(PULL.number(), pullFields(1, END));
    assertEquals(Map.of(), held.fields(), held::toString);
    heartbeat();

    assertEquals(next, pull(1, END));
    assertEquals(questions, questions(GET_RUNNING_INFO));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void theConnectionDecidesForAClientWithoutAUsableAnswer(int code) {
    client.onRequest(request -> client.answer(request, code, Map.of(), NO_BODY));
    heartbeat();

    assertEquals(END, pull(0, END));
    assertEquals(FIRST, fallBack(1));
  }

  @Test
  void aLitePullConsumerGetsAllOfAnAddedQueue() {
    isLite = true;

    assertEquals(END, pull(0, END));
    assertEquals(FIRST, fallBack(1));
  }

  @Test
  void aLitePullConsumerGetsAllOfAnAddedQueueThatItPullsFirst() {
    isLite = true;
    assertEquals(START, fallBack(1));
    assertEquals(END, pull(0, END));

    assertEquals(FIRST, pull(1, START));
    assertEquals(END, pull(1, FIRST));
  }

  @ParameterizedTest
  @ValueSource(longs = {FIRST, END})
  void aSeekHoldsAlsoIfTheClientForgetsIt(long offset) {
    isLite = true;
    heartbeat();
    ask(GET_FIRST_OFFSET, fields(0), NO_BODY);
    ask(GET_END_OFFSET, fields(0), NO_BODY);

    assertEquals(offset, pull(0, offset));
    assertEquals(offset, fallBack(0));
  }

  private static void sendToBothQueues(String body) {
    for (int queue = 0; queue < 2; queue++) {
      var message =
          Message.newBuilder().setMessageId(body + queue).setBody(ByteString.copyFromUtf8(body));
      keel.admin().sendOnce("test", TOPIC, OptionalInt.of(queue), message.build()).join();
    }
  }

  private static long laterMillis() {
    long now = System.currentTimeMillis();
    return Progress.until(System::currentTimeMillis, later -> later > now);
  }

  private void heartbeat() {
    RemotingJson subscription =
        new RemotingJson().put("topic", topic).put("subString", "*").put("expressionType", "TAG");
    RemotingJson consumer =
        new RemotingJson()
            .put("groupName", group)
            .put("consumeType", type())
            .put("messageModel", model)
            .put("subscriptionDataSet", List.of(subscription));
    var body = new RemotingJson().put("clientID", group).put("consumerDataSet", List.of(consumer));
    assertEquals(0, ask(HEARTBEAT, Map.of(), body.bytes().toByteArray()).code());
  }

  private String type() {
    return isLite ? "CONSUME_ACTIVELY" : "CONSUME_PASSIVELY";
  }

  private long fallBack(int queue) {
    return pull(queue, Long.parseLong(ask(GET_END_OFFSET, fields(queue), NO_BODY).field("offset")));
  }

  /** Returns the offset of the next pull. */
  private long pull(int queue, long offset) {
    return Long.parseLong(ask(PULL, pullFields(queue, offset), NO_BODY).field("nextBeginOffset"));
  }

  private Map<String, String> pullFields(int queue, long offset) {
    var fields = new HashMap<>(fields(queue));
    fields.putAll(
        Map.of("queueOffset", Long.toString(offset), "commitOffset", "0", "maxMsgNums", "32"));
    fields.putAll(isLite ? Map.of("sysFlag", "20") : Map.of("sysFlag", "4", "subVersion", "1"));
    return fields;
  }

  private Map<String, String> fields(int queue) {
    return Map.of("consumerGroup", group, "topic", topic, "queueId", Integer.toString(queue));
  }

  private Received ask(RequestCode code, Map<String, String> fields, byte[] body) {
    return Progress.until(
        () -> client.call(code.number(), fields, body), it -> !TRANSIENT.contains(it.code()));
  }

  private long questions(RequestCode code) {
    return client.unclaimed().stream().filter(it -> it.code() == code.number()).count();
  }

  private void answer(Received request) {
    if (!request.isOneway()) {
      RemotingJson body = request.code() == REPORT_OFFSETS.number() ? offsetTable() : runningInfo();
      client.answer(request, 0, Map.of(), body.bytes().toByteArray());
    }
  }

  private RemotingJson offsetTable() {
    var table = new RemotingJson();
    offsets.forEach((id, offset) -> table.put(queue(id), offset));
    return new RemotingJson().put("messageQueueTable", table);
  }

  private RemotingJson runningInfo() {
    RemotingJson properties =
        new RemotingJson()
            .put("PROP_CONSUME_TYPE", type())
            .put("PROP_CONSUMER_START_TIMESTAMP", Long.toString(startMillis));
    var table = new RemotingJson();
    if (isLite) {
      // That of 4.9 lists no queues.
      properties.put("autoCommit", "true").put("messageModel", model);
    } else {
      for (int id = 0; id < 2; id++) {
        long offset = offsets.getOrDefault(id, -1L);
        table.put(
            queue(id), Map.of("commitOffset", isCpp ? Long.toUnsignedString(offset) : offset));
      }
    }
    return new RemotingJson().put("properties", properties).put("mqTable", table);
  }

  private MessageQueue queue(int id) {
    return new MessageQueue(topic, BrokerNames.FIRST, id);
  }
}
