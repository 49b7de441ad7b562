package io.keelmq.client.cli.base;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.cli.BusyConsumerGroups;
import io.keelmq.client.cli.CommandLineRun;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.InspectGrpc;
import io.keelmq.v1.SeekEffect;
import io.keelmq.v1.TopicLoss;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Commands that destroy or repeat messages say how many, and ask on a terminal. */
class PreviewsTest {

  @RegisterExtension final CommandLineRun keelmq = new CommandLineRun();

  @BeforeEach
  void createTopic() {
    keelmq.broker.createTopic("orders");
    keelmq.broker.createTopic("other");
    keelmq.broker.admin().createConsumerGroup("billing", ConsumerGroupKind.OFFSET);
    keelmq.broker.admin().createConsumerGroup("shipping", ConsumerGroupKind.LEASE);
    BusyConsumerGroups.plantIn(keelmq.broker.proxy);
    lose(TopicLoss.newBuilder().setMessages(1_200).setRetained(5_000).putUnconsumed("billing", 7));
  }

  @Test
  void keepsTheTopicIfTheUserSaysNo() {
    keelmq.answering("n");

    assertEquals(1, run("topic delete orders"));

    assertSaid(
        "This deletes 1,200 messages of topic orders; not consumed: 7 by billing. Continue?");
    assertTrue(keelmq.broker.topic("orders").isPresent());
  }

  @Test
  void deletesTheTopicIfTheUserAgrees() {
    keelmq.answering("y");

    assertEquals(0, run("topic delete orders"));

    assertFalse(keelmq.broker.topic("orders").isPresent());
  }

  @Test
  void warnsAScriptAndContinues() {
    assertEquals(0, run("topic delete orders"));

    assertSaid("warning: this deletes 1,200 messages");
    assertEquals(List.of("deleted orders"), keelmq.outLines());
  }

  @Test
  void asksOnlyForALowerRetention() {
    keelmq.answering("n");

    assertEquals(1, run("topic alter orders --retention 1h"));
    assertSaid("This deletes 1,200 of the 5,000 messages of topic orders");
    assertEquals(0, run("topic alter orders --retention 2d"));
    assertEquals(List.of(), keelmq.errLines());
  }

  @Test
  void saysThatACountOfPendingMessagesIsIncomplete() {
    lose(TopicLoss.newBuilder().setMessages(5).setPending(10_000).setIncomplete(true));

    assertEquals(0, run("topic delete orders"));

    assertSaid("deletes at least 5 messages of topic orders, and 10,000 delayed or half");
  }

  @Test
  void asksWithoutANumberIfTheBrokersCannotCount() {
    keelmq.broker.proxy.omit(InspectGrpc.getPreviewTopicChangeMethod());
    keelmq.answering("n");

    assertEquals(1, run("topic delete orders"));

    assertSaid("This deletes all messages of topic orders");
  }

  @Test
  void saysWhatAResetRepeatsAndSkips() {
    keelmq.broker.proxy.answer(
        InspectGrpc.getPreviewSeekMethod(),
        seek -> SeekEffect.newBuilder().setRepeatedMessages(3).setSkippedMessages(1).build());
    keelmq.answering("n");

    assertEquals(1, run("group reset billing --topic orders --to 0"));
    assertSaid("This repeats 3 messages and skips 1 message of topic orders");
    assertEquals(0, run("group reset billing --topic orders --to 0 --yes"));
    assertEquals(List.of(), keelmq.errLines());
  }

  @Test
  void refusesToDeleteAGroupWithMembersOnATerminal() {
    keelmq.answering("y");

    assertEquals(5, run("group delete shipping --yes"));
    assertSaid("consumer group shipping has members (c1, c2)");
    assertEquals(0, run("group delete shipping --force"));
    assertSaid("in 2 topics, with a lag of 17 messages");
  }

  @Test
  void aScriptDeletesAGroupWithMembersAfterAWarning() {
    assertEquals(0, run("group delete shipping"));
    assertSaid("warning: consumer group shipping has members (c1, c2)");
    assertEquals(5, run("group delete shipping --if-unused"));
  }

  @Test
  void doesNotAskWhenTheOutputIsCaptured() {
    keelmq.outIsCaptured = true;

    assertRunsAsAScript("");
  }

  @Test
  void doesNotAskWhenTheOutputIsJson() {
    assertRunsAsAScript(" -o json");
  }

  @Test
  void doesNotAskWhenTheVariableIsSet() {
    keelmq.variables.put("KEELMQ_YES", "0");
    keelmq.answering("n");
    assertEquals(1, run("topic delete orders"));

    keelmq.variables.put("KEELMQ_YES", "1");

    assertRunsAsAScript("");
  }

  private void assertRunsAsAScript(String options) {
    keelmq.answering("n");
    assertEquals(0, run("group delete shipping" + options));
    assertSaid("warning: consumer group shipping has members");
    assertEquals(0, run("topic delete orders" + options));
    assertSaid("warning: this deletes 1,200 messages");
  }

  private void lose(TopicLoss.Builder loss) {
    keelmq.broker.proxy.answer(InspectGrpc.getPreviewTopicChangeMethod(), change -> loss.build());
  }

  private int run(String line) {
    return keelmq.run(line.split(" ", -1));
  }

  private void assertSaid(String text) {
    String said = String.join(" ", keelmq.errLines());
    assertTrue(said.contains(text), said);
  }
}
