package io.keelmq.operate;

import static io.keelmq.operate.Operator.DEADLINE;
import static io.keelmq.operate.Operator.assertHas;
import static io.keelmq.operate.Operator.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.keelmq.client.Admin;
import io.keelmq.client.ConsumedMessage;
import io.keelmq.client.Consumer;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.client.StartAt;
import io.keelmq.client.cli.CommandRun;
import io.keelmq.embedded.KeelExtension;
import io.keelmq.rocketmq.v2.AdminGrpc;
import io.keelmq.rocketmq.v2.ListMessageRequest;
import io.keelmq.rocketmq.v2.Resource;
import io.keelmq.v1.Backlog;
import io.keelmq.v1.FindMessagesRequest;
import io.keelmq.v1.FindMessagesResponse;
import io.keelmq.v1.PreviewTopicChangeRequest;
import io.keelmq.v1.ReadFrom;
import io.keelmq.v1.SeekEffect;
import io.keelmq.v1.SeekOffsetsRequest;
import io.keelmq.v1.TopicLoss;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Goal: the command line, the metrics and the library show the same numbers, over two groups. */
@Tag("chaos")
@Tag("cluster")
class CountsTest {

  @RegisterExtension
  static final KeelExtension KEEL = new KeelExtension().with("problem.age", "100ms");

  @BeforeAll
  static void addGroup() {
    Operator.addGroup(admin(), "g1", "n1");
  }

  @Test
  void lagLeavesOutExpiredMessages() {
    keelmq("topic create expiring --queues 2");
    keelmq("group create away --kind lease");
    admin().seek("away", "expiring", StartAt.earliest());
    admin().commitOffsets("reader", "expiring", 0, Map.of(0, 0L, 1, 0L));
    send(50, i -> message("expiring").queue(i % 2));
    assertLag("away", "expiring", 50, 0);

    keelmq("topic alter expiring --retention 1s");

    assertLag("away", "expiring", 0, 50);
    assertLag("reader", "expiring", 0, 50);
    for (String group : List.of("away", "reader")) {
      eventually(() -> {
        assertHas(
            keelmq("group lag " + group + " -o json"),
            "\"missed\":[{\"topic\":\"expiring\",\"retention\":50,\"size\":0,");
        assertEquals(50, backlog(group).getMissed().getRetention());
        assertEquals(50, metric("keelmq_consumer_missed_messages_total", group));
      });
    }
    assertHas(keelmq("group lag away"), "RETENTION", "LAST_LOSS");
    assertHas(run("doctor").toString(), "has recently lost 50 messages of expiring");
  }

  @Test
  void allToolsAgreeThatTheMessagesOfExpiredLiteTopicsAreGone() {
    keelmq("topic create chats --type lite");
    keelmq("group create gateways --lite-parent chats");
    admin().seek("gateways", "chats", StartAt.earliest());
    send(20, i -> message("chats").messageGroup("session-" + i % 2));
    assertLag("gateways", "chats", 20, 0);

    keelmq("topic alter chats --lite-expiry 1s --yes");

    eventually(() -> {
      assertHas(keelmq("topic sizes chats -o json"), "\"messages\":0,\"bytes\":0");
      assertHas(keelmq("group lag gateways -o json"), "\"retention\":0,", "\"expiry\":20");
      assertEquals(20, backlog("gateways").getMissed().getExpiry());
      assertEquals(20, metric("keelmq_consumer_missed_messages_total", "gateways"));
      assertHas(run("doctor").toString(), "has recently lost 20 messages of chats");
    });
    assertEquals("", keelmq("read --topic chats").strip());
  }

  /** The cursor has passed these messages, so its row counts them. */
  @Test
  void lagLeavesOutExpiredMessagesThatWereReleasedOrBlocked() {
    keelmq("topic create released --queues 1 --type fifo");
    keelmq("group create returning --fifo");
    send(1, i -> message("released").messageGroup("a"));
    try (Consumer consumer = consumer("returning", "released")) {
      receive(consumer, 1);
      send(3, i -> message("released").messageGroup("a"));
      eventually(() -> assertEquals(3, backlog("returning").getBlocked()));
      assertEquals(2, seek("returning", "released", 2).getSkippedMessages());
    }

    keelmq("topic alter released --retention 1s");

    assertLag("returning", "released", 0, 4);
  }

  @Test
  void lagOfAnOffsetGroupIncludesQueuesWithoutACommit() {
    keelmq("topic create partly --queues 2 --groups g0");
    send(10, i -> message("partly").queue(i % 2));

    admin().commitOffsets("half-read", "partly", 0, Map.of(0, 2L));

    assertLag("half-read", "partly", 8, 0);
  }

  @Test
  void previewsCountSingleAcknowledgements() {
    keelmq("topic create gaps --queues 1 --type mixed");
    send(10, i -> message("gaps"));
    send(1, i -> message("gaps").delay(Duration.ofHours(1)));
    try (Consumer consumer = consumer("picky", "gaps")) {
      receive(consumer, 10).stream()
          .filter(each -> each.offset() % 2 == 1)
          .forEach(each -> each.ack().join());
    }

    SeekEffect effect = seek("picky", "gaps", 3);

    assertEquals(
        List.of(2L, 4L), List.of(effect.getSkippedMessages(), effect.getRepeatedMessages()));
    assertHas(
        warning("group reset picky --topic gaps --to 3"),
        "repeats 4 messages and skips 2 messages");
    assertEquals(0, loss(change("gaps").setRetentionMillis(3_600_000)).getMessages());
    eventually(() ->
        assertEquals(
            Map.of("picky", 7L), loss(change("gaps").setRetentionMillis(1)).getUnconsumedMap()));
    assertHas(
        warning("topic delete gaps"),
        "deletes 10 messages of topic gaps, and 1 delayed or half; not consumed: 7 by picky");
  }

  @Test
  void deadLettersHaveTheSizeOfTheirOwnRecords() {
    keelmq("topic create bank --queues 1 --groups g0");
    keelmq("group create failing --max-attempts 1");
    send(200, i -> message("bank").body(new byte[1_000]));
    try (Consumer consumer = consumer("failing", "bank")) {
      receive(consumer, 200).stream()
          .map(each -> each.offset() % 10 == 0 ? each.deadLetter() : each.ack())
          .toList()
          .forEach(CompletableFuture::join);
    }
    keelmq("quota set Topic:%DLQ%failing --storage 10MiB");

    eventually(() -> {
      double used = metric("keelmq_quota_used", "%DLQ%failing");
      assertTrue(used > 20_000 && used < 24_000, "used: " + used);
    });
  }

  @Test
  void aSizeLimitDeletesWhatItsPreviewSays() {
    keelmq("topic create sized --queues 1");
    for (int i = 0; i < 8; i++) {
      send(1, any -> message("sized").body(new byte[1_000]));
    }

    assertHas(warning("topic alter sized --retention-bytes 3500B"), "deletes 5 of the 8 messages");

    eventually(() -> assertEquals(3, loss(change("sized").setDelete(true)).getRetained()));
  }

  @Test
  void namesTheMessageThatAMovedMessageGroupWaitsFor() {
    keelmq("topic create moved --type fifo --queues 1 --groups g0");
    keelmq("group create ordered --fifo");
    try (Consumer consumer = consumer("ordered", "moved")) {
      send(1, i -> message("moved").messageGroup("done"));
      receive(consumer, 1).get(0).ack().join();
      send(1, i -> message("moved").messageGroup("stuck"));
      receive(consumer, 1);
      keelmq("topic alter moved --groups g1");
      eventually(() ->
          assertEquals(
              List.of(1), admin().describeTopic("moved").getTopic().getSpread().getHeadsList()));

      assertHas(keelmq("topic describe moved -o json"), "\"queues\":2,", "\"open_queues\":1,");

      send(1, i -> message("moved").messageGroup("stuck").messageId("later"));

      String wait =
          "queue 1 of moved waits for queue 0, whose oldest unconsumed message is at offset 1";
      eventually(() -> {
        assertHas(keelmq("group lag ordered"), wait, "lag 2");
        assertEquals(
            List.of(0L, 1L),
            List.of(backlog("ordered").getReady(), backlog("ordered").getBlocked()));
        assertHas(
            keelmq("message explain later --topic moved -o json"),
            "The first of them is at offset 1 of queue 0. About that message: Client",
            "WAITS_FOR_EARLIER_QUEUE",
            wait);
      });
    }
  }

  @Test
  void aGroupGivesUpOneTopic() {
    keelmq("topic create right --queues 2");
    keelmq("topic create wrong --queues 2");
    send(4, i -> message("wrong").queue(i % 2));
    consumer("mistaken", "right").close();
    try (Consumer consumer = consumer("mistaken", "wrong")) {
      receive(consumer, 4).get(0).ack().join();
      assertHas(
          run("group unsubscribe mistaken --topic wrong").errors().toString(),
          "has members",
          consumer.clientId());
    }
    eventually(() -> assertEquals(0, admin().describeConsumerGroup("mistaken").getMembersCount()));

    assertHas(
        warning("group unsubscribe mistaken --topic wrong"),
        "with a lag of 3 messages",
        "can get 1 message again");

    assertLag("mistaken", "right", 0, 0);
  }

  @Test
  void warnsOfAGroupThatIgnoresTheOrderOfAFifoTopic() {
    keelmq("topic create in-order --type fifo --queues 1");
    keelmq("group create careless --from earliest");

    consumer("careless", "in-order").close();

    eventually(() ->
        assertHas(
            run("doctor -o json --pause 0").output().toString(), "careless", "GROUP_NOT_FIFO"));
  }

  @Test
  void queryFindsPendingMessages() {
    keelmq("topic create timers --type delay --queues 2");
    send(1, i -> message("timers").key("k").messageId("soon").delay(Duration.ofHours(1)));

    assertHas(
        keelmq("message query timers --key k"),
        "pending: soon in queue",
        "0 matched, and 1 pending");
    assertHas(
        keelmq("message query timers --id soon -o json"), "\"pending\":[{\"message_id\":\"soon\"");
  }

  @Test
  void searchOfOneBrokerGroupFillsItsPage() {
    keelmq("topic create paged --queues 2 --groups g0,g1");
    int inSecond =
        admin().describeTopic("paged").getQueuesList().stream()
            .filter(queue -> queue.getBrokerGroup().equals("g1"))
            .findAny()
            .orElseThrow()
            .getQueue();
    send(5, i -> message("paged").queue(1 - inSecond));
    send(2, i -> message("paged").queue(inSecond).messageId("second-" + i));

    FindMessagesResponse found =
        KEEL.client()
            .inspector()
            .find(
                FindMessagesRequest.newBuilder()
                    .setTopic("paged")
                    .setBrokerGroup("g1")
                    .setMax(2)
                    .build());

    assertEquals(
        List.of(inSecond, inSecond),
        found.getMessagesList().stream().map(each -> each.getQueue()).toList());
    eventually(() -> assertEquals(List.of("second-0", "second-1"), queryMessage("paged", "g1", 2)));
  }

  /** The ids on the first page that RocketMQ's admin service returns. */
  private static List<String> queryMessage(String topic, String brokerName, int pageSize) {
    var request =
        ListMessageRequest.newBuilder()
            .setTopic(Resource.newBuilder().setName(topic))
            .setBrokerName(brokerName)
            .setPageSize(pageSize);
    ManagedChannel channel =
        NettyChannelBuilder.forTarget(admin().replicas("g0").get(0).getClientAddress())
            .usePlaintext()
            .build();
    try {
      return AdminGrpc.newBlockingStub(channel)
          .queryMessage(request.build())
          .getMessagesList()
          .stream()
          .map(each -> each.getSystemProperties().getMessageId())
          .sorted()
          .toList();
    } finally {
      channel.shutdownNow();
    }
  }

  private static void assertLag(String group, String topic, long lag, long expired) {
    eventually(() -> {
      assertHas(
          keelmq("group lag " + group + " -o json"),
          "\"lag\":" + lag + ",\"expired\":" + expired + ",");
      assertEquals(
          List.of(lag, expired), List.of(backlog(group).getLag(), backlog(group).getExpired()));
      assertEquals(topic, backlog(group).getTopic());
      assertEquals((double) lag, metric("keelmq_group_lag", group));
      assertEquals((double) lag, metric("rocketmq_consumer_lag_messages", group));
      assertEquals((double) expired, metric("keelmq_consumer_expired_messages", group));
    });
  }

  private static double metric(String name, String labelEnd) throws Exception {
    return Operator.get(KEEL.console().resolve("/metrics"))
        .lines()
        .filter(line -> line.startsWith(name + "{") && line.contains(labelEnd + "\""))
        .map(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .reduce(Double::sum)
        .orElse(-1.0);
  }

  private static Backlog backlog(String group) {
    return KEEL.client().inspector().activity(false).getBacklogsList().stream()
        .filter(each -> each.getConsumerGroup().equals(group))
        .findAny()
        .orElse(Backlog.getDefaultInstance());
  }

  private static SeekEffect seek(String group, String topic, long offset) {
    return KEEL.client()
        .inspector()
        .preview(
            SeekOffsetsRequest.newBuilder()
                .setConsumerGroup(group)
                .setTopic(topic)
                .setFrom(ReadFrom.newBuilder().setOffset(offset))
                .build());
  }

  private static PreviewTopicChangeRequest.Builder change(String topic) {
    return PreviewTopicChangeRequest.newBuilder().setTopic(topic);
  }

  private static TopicLoss loss(PreviewTopicChangeRequest.Builder change) {
    return KEEL.client().inspector().preview(change.build());
  }

  private static OutgoingMessage.Builder message(String topic) {
    return OutgoingMessage.builder(topic).body("body");
  }

  private static void send(int count, IntFunction<OutgoingMessage.Builder> message) {
    try (Producer producer = KEEL.client().producer().open()) {
      IntStream.range(0, count)
          .mapToObj(i -> producer.send(message.apply(i).build()))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  private static Consumer consumer(String group, String topic) {
    return KEEL.client().consumer().group(group).topic(topic).maxInFlight(1_000).open();
  }

  private static List<ConsumedMessage> receive(Consumer consumer, int count) {
    var all = new ArrayList<ConsumedMessage>();
    while (all.size() < count) {
      assertTrue(all.addAll(consumer.receive(count - all.size(), DEADLINE)), "no message arrived");
    }
    return all;
  }

  private static Admin admin() {
    return KEEL.client().admin().withTimeout(DEADLINE);
  }

  private static String keelmq(String line) {
    return String.join("\n", run(line).succeeded());
  }

  private static String warning(String line) {
    CommandRun run = run(line);
    run.succeeded();
    return String.join("\n", run.errors());
  }

  private static CommandRun run(String line) {
    return CommandRun.at(KEEL.endpoints(), (line + " --timeout 60s").split(" ", -1));
  }
}
