package io.keelmq.operate;

import static io.keelmq.operate.Operator.DEADLINE;
import static io.keelmq.operate.Operator.assertHas;
import static io.keelmq.operate.Operator.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.keelmq.client.Admin;
import io.keelmq.common.Credentials;
import io.keelmq.common.StatusDetails;
import io.keelmq.embedded.KeelExtension;
import io.keelmq.route.TopicLayout;
import io.keelmq.sdk.CachedTool;
import io.keelmq.v1.AlterTopicRequest;
import io.keelmq.v1.Code;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.ErrorDetail;
import io.keelmq.v1.Message;
import io.keelmq.v1.QueueState;
import io.keelmq.v1.ReadFrom;
import io.keelmq.v1.ReadOpened;
import io.keelmq.v1.ReadRequest;
import io.keelmq.v1.ReadResponse;
import io.keelmq.v1.StreamsGrpc;
import io.keelmq.v1.Topic;
import io.keelmq.v1.TopicType;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Calls of {@code keelmq.v1} that name no broker group, in a cluster with two groups and users. */
@Tag("chaos")
@Tag("cluster")
class PlainGrpcTest {
  private static final Path USERS = Path.of("src/test/console").toAbsolutePath();

  @RegisterExtension
  static final KeelExtension KEEL =
      new KeelExtension()
          .with("users.file", USERS.resolve("users").toString())
          .with("users.key.file", USERS.resolve("users.key").toString());

  private static String broker;
  private static ManagedChannel channel;

  @BeforeAll
  static void start() {
    Operator.addGroup(admin(), "g1", "n1");
    broker = admin().replicas("g0").get(0).getClientAddress();
    channel = Grpc.newChannelBuilder(broker, InsecureChannelCredentials.create()).build();
  }

  @AfterAll
  static void stop() {
    channel.shutdownNow();
  }

  @Test
  void readsAllQueuesOrTheListedOnes() {
    create("spread", 4, "g0", "g1");
    IntStream.range(0, 8).forEach(i -> send("spread", i % 4, 1));

    Iterator<ReadResponse> all = streams().read(read("spread").build());

    assertEquals(
        List.of(0, 1, 2, 3),
        all.next().getOpened().getQueuesList().stream()
            .map(ReadOpened.QueueRange::getQueue)
            .toList());
    assertEquals(Map.of(0, 2, 1, 2, 2, 2, 3, 2), counts(all));
    assertEquals(
        Map.of(0, 1, 1, 1),
        counts(
            streams()
                .read(read("spread", 0, 1).setFrom(ReadFrom.newBuilder().setOffset(1)).build())));
    assertEquals(Code.QUEUE_NOT_FOUND, refusal(read("spread", 0, 1, 9)).getCode());
    assertEquals(
        Code.OFFSET_OUT_OF_RANGE,
        refusal(read("spread").setFrom(ReadFrom.newBuilder().setOffset(3))).getCode());
  }

  @Test
  void aClientThatListsOnlyTheQueuesOfTheFirstGroupGetsNoPart() {
    int[] ofFirst =
        TopicLayout.ofSpread("part", TopicType.NORMAL, create("part", 4, "g0", "g1").getSpread())
            .queuesOf("g0")
            .stream()
            .mapToInt(queue -> queue)
            .toArray();

    ErrorDetail refusal = refusal(read("part", ofFirst));

    assertEquals(Code.PRECONDITION_FAILED, refusal.getCode());
    assertHas(refusal.getMessage(), "upgrade", "keelmq-group");
  }

  @Test
  void followsATopicIntoAnotherGroup() {
    create("moving", 1, "g1");
    Iterator<ReadResponse> events = streams().read(read("moving").setFollow(true).build());
    assertTrue(events.next().hasOpened());
    assertTrue(events.next().hasCaughtUp());

    moveTo("moving", "g0");
    send("moving", 1, 1);

    ReadResponse event = events.next();
    while (event.hasCaughtUp()) {
      event = events.next();
    }
    assertEquals(List.of(1, 1), List.of(event.getBatch().getQueue(), event.getBatch().getCount()));
    assertTrue(events.next().hasCaughtUp());
    admin().deleteTopic("moving");
    assertThrows(StatusRuntimeException.class, () -> counts(events));
  }

  @Test
  void endsTheStreamOfATopicThatLeavesTheFirstGroup() {
    admin().createTopic(Topic.newBuilder().setTopic("leaving").setQueues(1).build(), List.of("g0"));
    Iterator<ReadResponse> events = streams().read(read("leaving").setFollow(true).build());
    assertTrue(events.next().hasOpened());

    moveTo("leaving", "g1");

    assertHas(
        assertThrows(StatusRuntimeException.class, () -> counts(events)).getMessage(),
        "got queues in another broker group");
  }

  @Test
  void endsTheStreamOfDeadLettersWhenAnotherGroupGetsOne() {
    admin().createConsumerGroup("picky", ConsumerGroupKind.LEASE);
    deadLetter("picky", "g0");
    Iterator<ReadResponse> events = streams().read(read("%DLQ%picky").setFollow(true).build());
    assertTrue(events.next().hasOpened());

    deadLetter("picky", "g1");

    assertHas(
        assertThrows(StatusRuntimeException.class, () -> counts(events)).getMessage(),
        "got queues in another broker group");
  }

  /** A second reader gives the broker the time to read ahead for the first, which takes nothing. */
  @Test
  void readsOnlyAsFastAsTheClient() {
    int each = 32;
    int bytes = 1 << 20;
    create("large", 2, "g0", "g1");
    IntStream.range(0, 2 * each).forEach(i -> send("large", i % 2, bytes));
    double before = readBytes();
    Iterator<ReadResponse> slow = streams().read(read("large").build());
    assertTrue(slow.next().hasOpened());

    assertEquals(Map.of(0, each, 1, each), counts(streams().read(read("large").build())));

    double ahead = (readBytes() - before) / bytes - 2 * each;
    assertTrue(ahead > -1 && ahead < each, ahead + " messages were read ahead");
    assertEquals(Map.of(0, each, 1, each), counts(slow));
  }

  @Test
  @Tag("system")
  void theProgramOfTheManualSendsAndReadsASpreadTopic(@TempDir Path folder) throws Exception {
    String page = Files.readString(Path.of("../docs/grpc.md"));
    Files.writeString(folder.resolve("orders.py"), block(page, "python"));
    Files.createSymbolicLink(
        folder.resolve("proto"), Path.of("../proto/src/main/proto").toAbsolutePath());
    // RocketMQ's SDK brings the two packages.
    String commands =
        block(page, "sh")
            .replaceFirst("python -m pip install .*", "")
            .replace("127.0.0.1:8081", broker);

    List<String> lines =
        Operator.run(
                folder,
                "bash",
                "-ec",
                "export PATH=$1:$PATH KEELMQ_ACCESS_KEY=anna KEELMQ_SECRET=correct-horse"
                    + commands,
                "bash",
                CachedTool.folder("sdk-python").resolve("bin").toString())
            .lines()
            .toList();

    assertEquals(10, after("sent ", lines).size(), lines::toString);
    assertEquals(after("sent ", lines), after("read ", lines));
    assertEquals(
        Set.of("g0", "g1"),
        admin().describeTopic("orders").getQueuesList().stream()
            .filter(queue -> queue.getEndOffset() > 0)
            .map(QueueState::getBrokerGroup)
            .collect(Collectors.toSet()));
  }

  private static String block(String page, String language) {
    return page.split("```" + language + "\n", -1)[1].split("```", -1)[0];
  }

  private static List<String> after(String start, List<String> lines) {
    return lines.stream()
        .filter(line -> line.startsWith(start))
        .map(line -> line.substring(start.length()))
        .sorted()
        .toList();
  }

  private static Admin admin() {
    return KEEL.client().admin().withTimeout(DEADLINE);
  }

  private static StreamsGrpc.StreamsBlockingStub streams() {
    return StreamsGrpc.newBlockingStub(channel)
        .withInterceptors(new Credentials("anna", "correct-horse").signer(InstantSource.system()))
        .withDeadlineAfter(DEADLINE.toSeconds(), TimeUnit.SECONDS);
  }

  private static Topic create(String topic, int queues, String... groups) {
    return admin()
        .createTopic(Topic.newBuilder().setTopic(topic).setQueues(queues).build(), List.of(groups));
  }

  private static void deadLetter(String consumerGroup, String brokerGroup) {
    String topic = create(consumerGroup + "-" + brokerGroup, 1, brokerGroup).getTopic();
    send(topic, 0, 1);
    try (var consumer = KEEL.client().consumer().group(consumerGroup).topic(topic).open()) {
      consumer.receive(1, DEADLINE).get(0).deadLetter().join();
    }
  }

  private static void moveTo(String topic, String group) {
    admin().alterTopic(AlterTopicRequest.newBuilder().setTopic(topic).addGroups(group).build());
    eventually(() ->
        assertEquals(
            List.of(1), admin().describeTopic(topic).getTopic().getSpread().getHeadsList()));
  }

  private static void send(String topic, int queue, int bytes) {
    Message message =
        Message.newBuilder()
            .setMessageId(UUID.randomUUID().toString())
            .setBody(ByteString.copyFrom(new byte[bytes]))
            .build();
    admin().sendOnce("c", topic, OptionalInt.of(queue), message).join();
  }

  private static ReadRequest.Builder read(String topic, int... queues) {
    var request = ReadRequest.newBuilder().setTopic(topic);
    IntStream.of(queues).forEach(queue -> request.addQueuesBuilder().setQueue(queue));
    return request;
  }

  /** The number of messages by queue, up to the end of the stream. */
  private static Map<Integer, Integer> counts(Iterator<ReadResponse> events) {
    var counts = new TreeMap<Integer, Integer>();
    events.forEachRemaining(event -> {
      if (event.hasBatch()) {
        counts.merge(event.getBatch().getQueue(), event.getBatch().getCount(), Integer::sum);
      }
    });
    return counts;
  }

  private static ErrorDetail refusal(ReadRequest.Builder request) {
    return StatusDetails.fromThrowable(
        assertThrows(StatusRuntimeException.class, () -> counts(streams().read(request.build()))));
  }

  private static double readBytes() {
    return admin().describeServer(broker, true).getMetricsList().stream()
        .filter(line -> line.startsWith("keelmq_read_bytes_total"))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .sum();
  }
}
