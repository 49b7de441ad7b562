package io.keelmq.broker.state.sends;

import static io.keelmq.broker.state.testing.StateScript.byId;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static io.keelmq.broker.state.testing.StateScript.offsets;
import static io.keelmq.broker.state.testing.StateScript.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.state.model.PlacedCommand;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.SendId;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class BatchIdsTest {

  private final StateScript script = new StateScript().raised();

  @BeforeEach
  void createTopic() {
    script.topic("t", 2);
  }

  @Test
  void eachIdKeepsThePlaceOfItsMessage() {
    script.apply(batch(id(0, 0, "a", "m"), id(0, 2, "", "n"), id(1, 1, "b", "m")));
    script.restart();

    assertEquals(
        new Reply.Stored(List.of(0), List.of(2L), true), script.apply(byId("a", "t", 1, "n")));
    assertEquals(
        new Reply.Stored(List.of(1), List.of(1L), true), script.apply(byId("b", "t", 0, "m")));
    assertEquals(List.of(3L), offsets(script.apply(byId("b", "t", 0, "n"))));
  }

  @Test
  void aRepeatedBatchGetsItsReceipt() {
    PlacedCommand batch = batch(id(0, 0, "a", "m"));
    script.apply(batch);

    assertEquals(new Reply.Stored(List.of(0, 1), List.of(0L, 0L), true), script.apply(batch));
  }

  @Test
  void aRepeatedSendRejectsItsBatchWithoutATrace() {
    script.apply(byId("a", "t", 0, "stored"));

    expectRejected(
        Rejection.REPEAT_IN_BATCH,
        script.apply(batch(id(0, 0, "a", "new"), id(1, 0, "", "stored"))));
    expectRejected(
        Rejection.REPEAT_IN_BATCH, script.apply(batch(id(0, 0, "a", "new"), id(1, 0, "", "new"))));

    assertEquals(List.of(1L, 0L), offsets(script.apply(batch(id(0, 0, "a", "new")))));
  }

  @Test
  void rejectsTheIdOfAnotherVersionOfTheTopic() {
    expectRejected(
        Rejection.TOPIC_CHANGED, script.apply(batch(id(0, 0, "a", "m").setTopicVersion(1))));
  }

  @Test
  void rejectsIdsWithoutAMessageOrAName() {
    for (var wrong :
        List.of(
            id(2, 0, "a", "m"),
            id(-1, 0, "a", "m"),
            id(0, 3, "a", "m"),
            id(0, -1, "a", "m"),
            id(0, 0, "", "m"),
            id(0, 0, "a", ""))) {
      expectRejected(Rejection.INVALID, script.apply(batch(wrong)));
    }
  }

  private static SendId.Builder id(int run, int skipped, String client, String message) {
    return SendId.newBuilder()
        .setRun(run)
        .setSkipped(skipped)
        .setClientId(client)
        .setMessageId(message);
  }

  /** Has three messages for queue 0, and two for queue 1. */
  private static PlacedCommand batch(SendId.Builder... ids) {
    var send = TestCommands.producerSequence("broker", 0, 1).toBuilder();
    List.of(ids).forEach(send::addIds);
    return TestCommands.placedSend(send.build(), List.of(run("t", 0, 3), run("t", 1, 2)));
  }
}
