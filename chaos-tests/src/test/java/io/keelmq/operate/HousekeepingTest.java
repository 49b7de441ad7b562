package io.keelmq.operate;

import static io.keelmq.operate.Operator.DEADLINE;
import static io.keelmq.operate.Operator.assertHas;
import static io.keelmq.operate.Operator.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.ConsumedMessage;
import io.keelmq.client.Consumer;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.client.cli.CommandRun;
import io.keelmq.embedded.KeelExtension;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** An operator's chores on the command line, over two broker groups. */
@Tag("chaos")
@Tag("cluster")
class HousekeepingTest {
  @RegisterExtension static final KeelExtension KEEL = new KeelExtension();

  @BeforeAll
  static void addGroup() {
    Operator.addGroup(KEEL.client().admin().withTimeout(DEADLINE), "g1", "n1");
  }

  @Test
  void findsTheLargestTopicAndPurgesHalfOfIt() {
    keelmq("topic create large --queues 2");
    send(400, i -> message("large").queue(i % 2).body(new byte[10_000]));
    eventually(() -> assertSize(400));
    assertHas(run("topic sizes -o json").succeeded().get(0), "\"topic\":\"large\"");

    assertHas(keelmq("topic purge large --to 100 --dry-run"), "200 of the 400 messages");
    eventually(() -> assertSize(400));
    assertHas(keelmq("topic purge large --to 100"), "purged 200 of 200");

    eventually(() -> assertSize(200));
    assertEquals(List.of("100", "100"), values("messages", keelmq("topic sizes large -o json")));
    assertEquals(
        List.of("100"),
        values("offset", keelmq("read --topic large --queue 1 --from earliest --max 1 -o json")));
    assertHas(keelmq("topic purge large --to 100"), "deletes no message");
  }

  private static void assertSize(long messages) throws Exception {
    long bytes =
        values("bytes", keelmq("topic sizes large -o json")).stream()
            .mapToLong(Long::parseLong)
            .sum();
    assertEquals(messages * 10_000.0, (double) bytes, messages * 200.0);
    assertEquals(bytes, metric("keelmq_topic_bytes", "large"));
  }

  /** A purge can end inside a batch. Its other messages must stay readable. */
  @Test
  void aConsumerContinuesBehindAPurge() {
    keelmq("topic create cut --queues 1");
    send(50, i -> message("cut").body("m" + i));

    keelmq("topic purge cut --to 47");

    try (Consumer consumer = consumer("late", "cut")) {
      assertEquals(
          List.of("m47", "m48", "m49"),
          receive(consumer, 3).stream().map(ConsumedMessage::bodyText).sorted().toList());
    }
  }

  @Test
  void onlyTheGroupThatFailedGetsItsDeadLettersAgain() {
    keelmq("topic create payments --queues 2");
    keelmq("group create billing --max-attempts 1");
    send(500, i -> message("payments").queue(i % 2));
    try (Consumer billing = consumer("billing", "payments");
        Consumer mail = consumer("mail", "payments")) {
      settle(receive(mail, 500), ConsumedMessage::ack);
      settle(receive(billing, 500), each -> each.nack(Duration.ZERO, "no <b>card</b>"));
      eventually(() -> assertEquals(500, letters("billing").size()));
      assertHas(letters("billing").get(0), "\"attempts\":1", "\"last_error\":\"no <b>card</b>\"");

      assertHas(keelmq("dlq discard billing --queue 1 --offset 10..19"), "discarded 10");
      eventually(() -> assertEquals(490, letters("billing").size()));
      eventually(() ->
          assertHas(keelmq("topic sizes -o json"), "\"topic\":\"%DLQ%billing\",\"messages\":490,"));
      assertHas(keelmq("dlq redeliver billing --all"), "redelivered 490, failed 0");

      List<ConsumedMessage> again = receive(billing, 490);
      assertEquals(490, again.stream().map(ConsumedMessage::messageId).distinct().count());
      settle(again, ConsumedMessage::ack);
      eventually(() -> assertEquals(List.of(), letters("billing")));
      assertHas(keelmq("dlq redeliver billing --all"), "redelivered 0");
      assertEquals(
          List.of("250", "250"), values("messages", keelmq("topic sizes payments -o json")));
      send(1, i -> message("payments").messageId("next"));
      assertEquals("next", receive(mail, 1).get(0).messageId());
    }
  }

  @Test
  void findsMessagesByTheirContent() {
    keelmq("topic create orders --queues 2");
    send(
        300,
        i ->
            message("orders")
                .queue(i % 2)
                .messageId("o" + i)
                .property("cents", "" + i)
                .body(i % 100 == 42 ? "a größe anchor" : "a rope"));

    eventually(() -> assertEquals(List.of("o142", "o242", "o42"), sortedIds("--text größe")));
    assertEquals(List.of("o298", "o299"), sortedIds("--sql cents>297"));
    assertEquals(List.of("o242"), sortedIds("--text anchor --sql cents>200"));
    assertEquals(2, run("message query orders --sql cents>").exitCode());

    for (String direction : List.of("", " --newest-first")) {
      var ids = new ArrayList<String>();
      for (String next = ""; ids.size() <= 297; ) {
        String page =
            keelmq("message query orders --text rope --max 70 -o json" + direction + next);
        ids.addAll(values("message_id", page));
        if (values("continue", page).isEmpty()) {
          break;
        }
        next = " --continue " + values("continue", page).get(0);
      }
      assertEquals(297, ids.size(), direction);
      assertEquals(297, ids.stream().distinct().count(), direction);
    }
  }

  private static List<String> sortedIds(String terms) {
    return values("message_id", keelmq("message query orders -o json " + terms)).stream()
        .sorted()
        .toList();
  }

  @Test
  void aPausedGroupGetsNothingUntilItIsResumed() {
    keelmq("topic create mail --queues 2");
    try (Consumer consumer = consumer("sender", "mail");
        Consumer other = consumer("archive", "mail")) {
      keelmq("group pause sender");
      send(10, i -> message("mail").queue(i % 2));

      settle(receive(other, 10), ConsumedMessage::ack);
      eventually(() ->
          assertHas(keelmq("group trend sender -o json"), "\"trend\":\"paused\"", "\"lag\":10,"));
      eventually(() -> assertHas(keelmq("group trend archive -o json"), "\"trend\":\"caught_up\""));
      assertEquals(List.of(), consumer.receive(10, Duration.ZERO));

      keelmq("group resume sender");
      receive(consumer, 10);
      assertFalse(keelmq("group describe sender -o json").contains("paused"));
      eventually(() ->
          assertNotEquals(
              List.of(), values("lag", keelmq("group trend sender --history -o json"))));
    }
  }

  @Test
  void listsWhatABrokerKnowsAboutItself() {
    keelmq("topic create audited --queues 1");
    try (Producer producer = KEEL.client().producer().open()) {
      producer.send(message("audited").build()).join();

      assertHas(
          keelmq("broker connections --producers -o json"),
          "\"protocol\":\"keelmq\"",
          "\"produces\":true");
    }
    assertTrue(Long.parseLong(values("heap_bytes", keelmq("broker list -o json")).get(0)) > 0);
    assertHas(keelmq("broker settings --all"), "problem.age");
    eventually(
        () -> assertHas(keelmq("broker audit"), "\"node\":\"n1\"", "CreateTopic", "audited"));
    assertNotEquals(0, run("broker list --node n9").exitCode());
  }

  private static List<String> letters(String group) {
    return run("dlq list " + group + " --max 1000 -o json").succeeded();
  }

  /** The values of a JSON field, in all lines. */
  private static List<String> values(String field, String json) {
    return Pattern.compile("\"" + field + "\":(\"[^\"]*|[^,}]*)")
        .matcher(json)
        .results()
        .map(each -> each.group(1).replace("\"", ""))
        .toList();
  }

  private static long metric(String name, String label) throws Exception {
    return Operator.get(KEEL.console().resolve("/metrics"))
        .lines()
        .filter(line -> line.startsWith(name + "{") && line.contains(label + "\""))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .sum();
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

  private static void settle(
      List<ConsumedMessage> messages, Function<ConsumedMessage, CompletableFuture<Void>> how) {
    messages.stream().map(how).toList().forEach(CompletableFuture::join);
  }

  private static String keelmq(String line) {
    return String.join("\n", run(line).succeeded());
  }

  private static CommandRun run(String line) {
    return CommandRun.at(KEEL.endpoints(), (line + " --timeout 60s").split(" ", -1));
  }
}
