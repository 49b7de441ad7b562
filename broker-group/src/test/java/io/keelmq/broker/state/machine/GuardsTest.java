package io.keelmq.broker.state.machine;

import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.LogCommand;
import org.junit.jupiter.api.Test;

class GuardsTest {
  private static final LogCommand DELETE_TOPIC = TestCommands.deleteTopic("orders");
  private static final LogCommand DELETE_GROUP = TestCommands.deleteConsumerGroup("billing");
  private static final LogCommand CREATE_GROUP =
      TestCommands.createConsumerGroup("billing", ConsumptionKind.LEASE);

  private final StateScript script = new StateScript();

  @Test
  void changesWhatExistedAtThePreviewWhateverWasCreatedSince() {
    script.raised().topic("orders", 1);
    var guard = TestCommands.guard(script.view.nextId(), "orders", "");
    script.topic("other", 1);

    expect(Reply.Done.class, script.apply(TestCommands.guarded(guard, DELETE_TOPIC)));

    assertTrue(script.view.topic("orders").isEmpty());
  }

  @Test
  void keepsATopicThatWasCreatedAgain() {
    script.raised().topic("orders", 1);
    var guard = TestCommands.guard(script.view.nextId(), "orders", "");
    script.apply(DELETE_TOPIC);
    script.restart().topic("orders", 1);

    expectRejected(
        Rejection.NEWER_THAN_PREVIEW, script.apply(TestCommands.guarded(guard, DELETE_TOPIC)));

    assertTrue(script.view.topic("orders").isPresent());
  }

  @Test
  void keepsAConsumerGroupThatWasCreatedAgain() {
    script.raised().apply(CREATE_GROUP);
    var guard = TestCommands.guard(script.view.nextId(), "", "billing");
    script.apply(DELETE_GROUP);
    script.apply(CREATE_GROUP);

    expectRejected(
        Rejection.NEWER_THAN_PREVIEW, script.apply(TestCommands.guarded(guard, DELETE_GROUP)));

    assertTrue(script.view.consumerGroup("billing").isPresent());
  }

  @Test
  void isRejectedBelowItsLevel() {
    script.raisedTo(6).topic("orders", 1);
    var guard = TestCommands.guard(script.view.nextId(), "orders", "");

    expectRejected(
        Rejection.FEATURE_LEVEL, script.apply(TestCommands.guarded(guard, DELETE_TOPIC)));
  }
}
