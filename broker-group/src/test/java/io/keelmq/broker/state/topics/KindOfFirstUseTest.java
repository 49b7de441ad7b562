package io.keelmq.broker.state.topics;

import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A group that was created without a kind gets the kind that its first use requires. */
class KindOfFirstUseTest {

  private final StateScript script = new StateScript();

  private void create(ConsumerGroupSettings settings) {
    expect(Reply.Done.class, script.apply(TestCommands.createConsumerGroup("billing", settings)));
  }

  private Reply commit() {
    return script.apply(
        TestCommands.commitOffsets(
            "billing", "orders", 0, List.of(TestCommands.queueOffset(0, 0))));
  }

  private Reply subscribe() {
    return script.apply(TestCommands.subscribeGroup("billing", "orders"));
  }

  private ConsumerGroupSettings settings() {
    return script.view.consumerGroup("billing").orElseThrow().settings();
  }

  @Test
  void takesTheKindThatItsFirstConsumerNeeds() {
    script.raised().topic("orders", 1);
    create(ConsumerGroupSettings.of(ConsumptionKind.OFFSET));
    long id = script.view.consumerGroup("billing").orElseThrow().id();

    expect(Reply.Done.class, subscribe());

    assertEquals(ConsumerGroupSettings.of(ConsumptionKind.LEASE), settings());
    assertEquals(id, script.view.consumerGroup("billing").orElseThrow().id());
    // A script that creates its groups at each start must not fail.
    create(ConsumerGroupSettings.of(ConsumptionKind.OFFSET));
    expectRejected(Rejection.CONSUMER_GROUP_KIND_CONFLICT, commit());
  }

  @Test
  void canBeCreatedAgainAfterItsFirstConsumerHasMadeItFifo() {
    script.raised().topic("orders", 1);
    create(ConsumerGroupSettings.of(ConsumptionKind.OFFSET));
    create(ConsumerGroupSettings.ofFifo());
    expect(Reply.Done.class, subscribe());

    create(ConsumerGroupSettings.of(ConsumptionKind.OFFSET));

    assertEquals(ConsumerGroupSettings.ofFifo(), settings());
  }

  @Test
  void staysWithReadersThatHaveCommitted() {
    script.raised().topic("orders", 1);
    create(ConsumerGroupSettings.of(ConsumptionKind.OFFSET));
    expect(Reply.Done.class, commit());

    expectRejected(Rejection.CONSUMER_GROUP_KIND_CONFLICT, subscribe());

    assertEquals(ConsumptionKind.OFFSET, settings().kind());
  }

  @Test
  void aLeaseGroupWithoutLeasesServesReaders() {
    script.raised().topic("orders", 1);
    create(ConsumerGroupSettings.of(ConsumptionKind.LEASE));

    expect(Reply.Done.class, commit());

    assertEquals(ConsumptionKind.OFFSET, settings().kind());
  }

  @Test
  void settingsOfALeaseGroupAreKept() {
    script.raised().topic("orders", 1);
    var fifo = new ConsumerGroupSettings(ConsumptionKind.LEASE, true, 3, false);
    create(ConsumerGroupSettings.of(ConsumptionKind.OFFSET));

    create(fifo);

    assertEquals(fifo, settings());
    expectRejected(Rejection.CONSUMER_GROUP_KIND_CONFLICT, commit());
  }

  @Test
  void changesNothingBelowItsLevel() {
    script.topic("orders", 1);
    create(ConsumerGroupSettings.of(ConsumptionKind.OFFSET));

    expectRejected(Rejection.CONSUMER_GROUP_KIND_CONFLICT, subscribe());

    assertEquals(ConsumptionKind.OFFSET, settings().kind());
  }
}
