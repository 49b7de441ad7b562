package io.keelmq.broker.state.machine;

import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Guard;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.testing.StateScript;
import org.junit.jupiter.api.Test;

class GuardsTest {
  private static final Command DELETE_TOPIC = new Command.DeleteTopic("orders");
  private static final Command DELETE_GROUP = new Command.DeleteConsumerGroup("billing");
  private static final Command CREATE_GROUP =
      new Command.CreateConsumerGroup("billing", ConsumptionKind.LEASE);

  private final StateScript script = new StateScript();

  @Test
  void changesWhatExistedAtThePreviewWhateverWasCreatedSince() {
    script.raised().topic("orders", 1);
    var guard = new Guard(script.view.nextId(), "orders", "");
    script.topic("other", 1);

    expect(Reply.Done.class, script.apply(new Command.Guarded(guard, DELETE_TOPIC)));

    assertTrue(script.view.topic("orders").isEmpty());
  }

  @Test
  void keepsATopicThatWasCreatedAgain() {
    script.raised().topic("orders", 1);
    var guard = new Guard(script.view.nextId(), "orders", "");
    script.apply(DELETE_TOPIC);
    script.restart().topic("orders", 1);

    expectRejected(
        Rejection.NEWER_THAN_PREVIEW, script.apply(new Command.Guarded(guard, DELETE_TOPIC)));

    assertTrue(script.view.topic("orders").isPresent());
  }

  @Test
  void keepsAConsumerGroupThatWasCreatedAgain() {
    script.raised().apply(CREATE_GROUP);
    var guard = new Guard(script.view.nextId(), "", "billing");
    script.apply(DELETE_GROUP);
    script.apply(CREATE_GROUP);

    expectRejected(
        Rejection.NEWER_THAN_PREVIEW, script.apply(new Command.Guarded(guard, DELETE_GROUP)));

    assertTrue(script.view.consumerGroup("billing").isPresent());
  }

  @Test
  void isRejectedBelowItsLevel() {
    script.raisedTo(6).topic("orders", 1);
    var guard = new Guard(script.view.nextId(), "orders", "");

    expectRejected(Rejection.FEATURE_LEVEL, script.apply(new Command.Guarded(guard, DELETE_TOPIC)));
  }
}
