package io.keelmq.client.cli.messages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.keelmq.client.DeadLetterCopies;
import io.keelmq.client.Imports;
import io.keelmq.client.QueueChoice;
import io.keelmq.client.ReadMessage;
import io.keelmq.client.cli.CommandLineRun;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.Message;
import io.keelmq.v1.TopicType;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class DlqCommandTest {

  @RegisterExtension final CommandLineRun keelmq = new CommandLineRun();

  @BeforeEach
  void makeTopic() {
    keelmq.broker.createTopic("orders");
  }

  private void deadLetter(String id) {
    keelmq.broker.deadLetter(
        "billing",
        "orders",
        Message.newBuilder()
            .setMessageId(id)
            .setTag("t")
            .setMessageGroup("g")
            .setBody(ByteString.copyFromUtf8("body of " + id))
            .build());
  }

  private List<Message> copies() {
    return keelmq.broker.stored("orders").stream()
        .map(ReadMessage::message)
        .filter(message -> message.containsProperties(DeadLetterCopies.ORIGINAL_ID))
        .toList();
  }

  @Test
  void resendsToAnotherTopicInTheQueueThatTheProducerChooses() {
    keelmq.broker.admin().createTopic("repairs", TopicType.MIXED, 8, Duration.ofDays(1));
    for (String key : List.of("a", "b", "c")) {
      keelmq.broker.deadLetter("billing", "orders", Message.newBuilder().addKeys(key).build());
    }

    assertEquals(0, keelmq.run("dlq resend billing --all --to repairs".split(" ")));

    List<ReadMessage> copies = keelmq.broker.stored("repairs");
    assertEquals(3, copies.size());
    for (ReadMessage copy : copies) {
      assertEquals(QueueChoice.queueOf(copy.message().getKeys(0), 8), copy.queue());
    }
  }

  @Test
  void listsAndResendsAnImportedLetterBeforeTheFirstConsumer() {
    keelmq.broker.admin().createConsumerGroup("billing", ConsumerGroupKind.LEASE);
    Imports imports = keelmq.broker.admin().imports();
    imports.setOffsets("billing", "orders", Map.of());
    Message letter = Message.newBuilder().setMessageId("a").setFlag(7).build();

    imports.addDeadLetter("billing", "orders", 17, letter, "broker-a/0@0");
    imports.addDeadLetter("billing", "orders", 17, letter, "broker-a/0@0");

    assertEquals(0, keelmq.run("dlq list billing".split(" ")));
    assertEquals(2, keelmq.outLines().size());
    assertTrue(keelmq.outLines().get(1).matches(".* orders +17 .*"), keelmq::out);
    assertEquals(0, keelmq.run("dlq resend billing --all".split(" ")));
    assertEquals(List.of(7), copies().stream().map(Message::getFlag).toList());
    assertEquals(0, keelmq.run("group lag billing -o json".split(" ")));
    assertTrue(keelmq.out().contains("\"lag\":1,"), keelmq::out);
  }

  @Test
  void showsWhatAnImportedGroupLosesBeforeItsFirstConsumer() {
    keelmq.broker.admin().createConsumerGroup("billing", ConsumerGroupKind.LEASE);
    assertEquals(0, keelmq.run("send --topic orders --queue 0 a".split(" ")));
    Imports imports = keelmq.broker.admin().imports();
    imports.setOffsets("billing", "orders", Map.of(0, 1L));
    imports.addRetries("billing", "orders", 0, List.of(new Imports.Retry(0, 1, Instant.EPOCH)));

    assertEquals(
        0,
        keelmq.run("topic purge orders --to latest --yes".split(" ")),
        () -> keelmq.errLines().toString());

    assertEquals(0, keelmq.run("group lag billing".split(" ")));
    assertTrue(keelmq.out().contains("from orders before the group consumed them"), keelmq::out);
    assertEquals(0, keelmq.run("group delete billing".split(" ")));
    assertTrue(
        keelmq.errLines().toString().contains("deletes the offsets of consumer group billing"),
        () -> keelmq.errLines().toString());
  }

  @Test
  void listsAtMostSoMany() {
    deadLetter("a");
    deadLetter("b");
    deadLetter("c");

    assertEquals(0, keelmq.run("dlq list billing --max 2".split(" ")));

    assertEquals(3, keelmq.outLines().size());
    assertTrue(keelmq.outLines().get(1).contains("orders/0@0"), keelmq::out);
    assertTrue(keelmq.outLines().get(2).contains("orders/0@1"), keelmq::out);
  }

  @Test
  void saysHowManyAndAsksOnATerminal() {
    List.of("a", "b", "c").forEach(id -> deadLetter(id));

    assertEquals(1, keelmq.answering("n").run("dlq resend billing --offset 1..99".split(" ")));
    assertTrue(
        keelmq.errLines().get(0).startsWith("This resends 2 dead letters of billing"),
        keelmq.errLines()::toString);
    assertEquals(0, copies().size());

    assertEquals(0, keelmq.answering("y").run("dlq resend billing --offset 1..99".split(" ")));
    assertEquals(2, copies().size());
  }

  @Test
  void isEmptyWhereNothingDied() {
    keelmq.broker.admin().createConsumerGroup("billing", ConsumerGroupKind.LEASE);

    assertEquals(0, keelmq.run("dlq list billing".split(" ")));
    assertEquals("", keelmq.out());
    assertEquals(3, keelmq.run("dlq list nobody".split(" ")));
  }

  @Test
  void sendsAgainUnderAnIdThatARepeatHasToo() {
    deadLetter("a");
    deadLetter("b");

    assertEquals(0, keelmq.run("dlq resend billing --all -o json".split(" ")));
    assertEquals(
        "{\"consumer_group\":\"billing\",\"read\":2,\"resent\":2,\"duplicates\":0,\"failed\":0}\n",
        keelmq.out());
    assertEquals(0, keelmq.run("dlq resend billing --all -o json".split(" ")));
    assertEquals(
        "{\"consumer_group\":\"billing\",\"read\":2,\"resent\":0,\"duplicates\":2,\"failed\":0}\n",
        keelmq.out());

    assertEquals(2, copies().size());
    Message first = copies().get(0);
    assertTrue(first.getMessageId().startsWith("dlq-billing-0-"), first.getMessageId());
    assertEquals("a", first.getPropertiesOrThrow(DeadLetterCopies.ORIGINAL_ID));
    assertEquals("t", first.getTag());
    assertEquals("g", first.getMessageGroup());
    assertEquals("body of a", first.getBody().toStringUtf8());
  }

  @Test
  void keepsTheFirstIdOfWhatDiesTwice() {
    keelmq.broker.deadLetter(
        "billing",
        "orders",
        Message.newBuilder()
            .setMessageId("dlq-x-1")
            .putProperties(DeadLetterCopies.ORIGINAL_ID, "born")
            .build());

    keelmq.run("dlq resend billing --all".split(" "));

    Message sent = copies().get(1);
    assertEquals("born", sent.getPropertiesOrThrow(DeadLetterCopies.ORIGINAL_ID));
  }

  @Test
  void sendsARangeWithItsEnd() {
    for (String id : List.of("a", "b", "c", "d")) {
      deadLetter(id);
    }

    assertEquals(0, keelmq.run("dlq resend billing --offset 1..2".split(" ")));

    assertEquals("read 2, resent 2, duplicates 0, failed 0\n", keelmq.out());
    assertEquals(
        List.of("b", "c"),
        copies().stream()
            .map(sent -> sent.getPropertiesOrThrow(DeadLetterCopies.ORIGINAL_ID))
            .toList());
  }

  @Test
  void refusesARangeThatBeginsOutsideTheQueue() {
    List.of("a", "b", "c").forEach(id -> deadLetter(id));
    keelmq.broker.admin().purgeQueue("%DLQ%billing", 0, 2);

    for (String range : List.of("4", "7..9", "1", "1..2")) {
      assertEquals(
          5, keelmq.run("dlq", "resend", "billing", "--offset", range, "-o", "json"), range);
      assertTrue(
          keelmq.errLines().get(1).contains("OFFSET_OUT_OF_RANGE"), keelmq.errLines()::toString);
    }
    assertEquals(0, copies().size());

    assertEquals(0, keelmq.run("dlq resend billing --all --queue 0".split(" ")));
    assertEquals(1, copies().size());
  }

  @Test
  void reportsWhatHasNoPlaceToGoTo() {
    keelmq.broker.createTopic("gone");
    keelmq.broker.deadLetter("billing", "gone", Message.getDefaultInstance());
    keelmq.broker.admin().deleteTopic("gone");
    deadLetter("b");

    assertEquals(5, keelmq.run("dlq resend billing --all --yes -o json".split(" ")));

    assertTrue(keelmq.out().contains("\"resent\":1,\"duplicates\":0,\"failed\":1"), keelmq::out);
    assertTrue(
        keelmq.errLines().get(0).contains("at offset 0"), () -> keelmq.errLines().toString());
    assertEquals(0, keelmq.run("dlq resend billing --all --to orders".split(" ")));
  }

  @Test
  void shortensTheIdOfAGroupWithALongName() {
    String group = "g".repeat(120);
    keelmq.broker.deadLetter(group, "orders", Message.getDefaultInstance());

    assertEquals(0, keelmq.run("dlq", "resend", group, "--all"));

    String id = copies().get(0).getMessageId();
    assertTrue(id.length() <= 128, id);
    assertFalse(id.contains("ggg"), id);
  }
}
