package io.keelmq.broker.state.topics;

import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.AlterConsumerGroup;
import io.keelmq.v1.log.LogCommand;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The setting that lets a lease group have canaries. */
class CanaryGroupsTest {
  private static final LogCommand CREATE =
      Commands.of(
          ConsumerGroupSettings.of(ConsumptionKind.LEASE).toProto("g").toBuilder().setCanary(true));

  @Test
  void staysThroughOtherChangesAndKeepsConsumersThatPullOut() {
    var script = new StateScript().raised();
    script.topic("t", 1);
    expect(Reply.Done.class, script.apply(CREATE));
    script.apply(Commands.of(alter().setMaxAttempts(3)));
    script.apply(TestCommands.pauseConsumerGroup("g", true));
    LogCommand commit =
        TestCommands.setOffsets("g", "t", List.of(TestCommands.commit(0, 0, Commands.ANY_EPOCH)));

    assertTrue(script.view.consumerGroup("g").orElseThrow().settings().canary());
    expectRejected(Rejection.CONSUMER_GROUP_KIND_CONFLICT, script.apply(commit));
    script.apply(Commands.of(alter().setCanary(false)));
    expect(Reply.Done.class, script.apply(commit));
  }

  @Test
  void needsItsFeatureLevel() {
    var script = new StateScript().raisedTo(Feature.CANARY_GROUPS.level() - 1);
    script.apply(TestCommands.createConsumerGroup("g", ConsumerGroupSettings.ofFifo()));

    expectRejected(Rejection.FEATURE_LEVEL, script.apply(CREATE));
    expectRejected(Rejection.FEATURE_LEVEL, script.apply(Commands.of(alter().setCanary(true))));
  }

  private static AlterConsumerGroup.Builder alter() {
    return AlterConsumerGroup.newBuilder().setConsumerGroup("g").setKeepsFilterTime(true);
  }
}
