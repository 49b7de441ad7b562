package io.keelmq.broker.state.testing;

import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.DeadLetterSettings;
import io.keelmq.broker.state.model.Deduplication;
import io.keelmq.broker.state.model.LockOwner;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.v1.log.LogCommand;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/** Commands that need feature level 5. */
public final class LevelFive {
  private static final int BATCH_BYTES = 2;

  /** A broker group at that level accepts them in this order, if it has a topic "t". */
  public static final List<LogCommand> COMMANDS =
      List.of(
          TestCommands.startSubscription("g", "t", 0),
          TestCommands.startSubscription("g", "t", 1_234),
          TestCommands.subscriptionAnnounced(1, 2),
          TestCommands.inheritSubscription(1, "g", ConsumptionKind.LEASE, 1, 1_234),
          TestCommands.subscriptionsInherited(1, 1),
          TestCommands.endSubscription("g", "t"),
          TestCommands.putDeadLetterSettings(new DeadLetterSettings("%DLQ%g", 5_000, 1)),
          TestCommands.createTopic("a|b", TopicType.NORMAL, 1, 0),
          TestCommands.createTopic("%DLQ%" + "g".repeat(255), TopicType.NORMAL, 1, 0),
          Spreads.place("c|d", new Spread(0, List.of("g0"), List.of(0), List.of(0), 0), 0),
          TestCommands.createTopic("chosen", TopicType.NORMAL, 1, 0, 0, true),
          TestCommands.alterTopic(
              "chosen",
              OptionalInt.empty(),
              OptionalLong.empty(),
              OptionalLong.empty(),
              Optional.of(false),
              Optional.empty(),
              Optional.empty()),
          TestCommands.placeTopic(
              "placed",
              TopicType.NORMAL,
              0,
              0,
              new Spread(0, List.of("g0"), List.of(0), List.of(0), 0),
              OptionalLong.of(0),
              true,
              Deduplication.DEFAULT,
              List.of()),
          TestCommands.createConsumerGroup("g".repeat(121), ConsumptionKind.LEASE),
          TestCommands.subscribeGroup("a|b", "t"),
          TestCommands.commitOffsets(
              "g".repeat(255), "t", 0, List.of(TestCommands.queueOffset(0, 0))),
          TestCommands.sendMessages(
              TestCommands.clientMessageIds("c"),
              List.of(TestCommands.run("t", 0, 2, 0, BATCH_BYTES, List.of("batch")))),
          TestCommands.setOffsets("r", "t", List.of(TestCommands.commit(0, 1, 0))),
          TestCommands.lockQueues("r", "t", new LockOwner("c", "10.0.0.1"), List.of(0)),
          TestCommands.unlockQueues("r", "t", new LockOwner("c", "10.0.0.1"), List.of(0)),
          TestCommands.openGroupTopic("r", false),
          TestCommands.sendBack("r", "t", 0, 0, 1, OptionalLong.empty()),
          TestCommands.finishDeadLetters(
              "r", 0, List.of(Commands.candidates(0, OffsetSet.of(0))), false),
          TestCommands.pauseConsumerGroup("r", true),
          TestCommands.trimQueues(List.of(TestCommands.trim(1, 0, 1, TestCommands.byPurge()))),
          TestCommands.convertConsumerGroup(
              "r", ConsumerGroupSettings.of(ConsumptionKind.LEASE), List.of("t")));

  private LevelFive() {}

  /** The payload of one of the commands: empty messages for a send. */
  public static ByteBuffer[] records(LogCommand command) {
    return command.hasSendMessages()
        ? new ByteBuffer[] {ByteBuffer.allocate(BATCH_BYTES)}
        : new ByteBuffer[0];
  }
}
