package io.keelmq.broker.state.testing;

import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.DeadLetterSettings;
import io.keelmq.broker.state.model.Deduplication;
import io.keelmq.broker.state.model.LockOwner;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.model.TopicType;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/** Commands that need feature level 5. */
public final class LevelFive {
  private static final int BATCH_BYTES = 2;

  /** A broker group at that level accepts them in this order, if it has a topic "t". */
  public static final List<Command> COMMANDS =
      List.of(
          new Command.StartSubscription("g", "t", 0),
          new Command.StartSubscription("g", "t", 1_234),
          new Command.SubscriptionAnnounced(1, 2),
          new Command.InheritSubscription(1, "g", ConsumptionKind.LEASE, 1, 1_234),
          new Command.SubscriptionsInherited(1, 1),
          new Command.EndSubscription("g", "t"),
          new Command.PutDeadLetterSettings(new DeadLetterSettings("%DLQ%g", 5_000, 1)),
          new Command.CreateTopic("a|b", TopicType.NORMAL, 1, 0),
          new Command.CreateTopic("%DLQ%" + "g".repeat(255), TopicType.NORMAL, 1, 0),
          Spreads.place("c|d", new Spread(0, List.of("g0"), List.of(0), List.of(0), 0), 0),
          new Command.CreateTopic("chosen", TopicType.NORMAL, 1, 0, 0, true),
          new Command.AlterTopic(
              "chosen",
              OptionalInt.empty(),
              OptionalLong.empty(),
              OptionalLong.empty(),
              Optional.of(false),
              Optional.empty(),
              Optional.empty()),
          new Command.PlaceTopic(
              "placed",
              TopicType.NORMAL,
              0,
              0,
              new Spread(0, List.of("g0"), List.of(0), List.of(0), 0),
              OptionalLong.of(0),
              true,
              Deduplication.DEFAULT,
              List.of()),
          new Command.CreateConsumerGroup("g".repeat(121), ConsumptionKind.LEASE),
          new Command.SubscribeGroup("a|b", "t"),
          new Command.CommitOffsets(
              "g".repeat(255), "t", 0, List.of(new Command.QueueOffset(0, 0))),
          new Command.SendMessages(
              new Command.ClientMessageIds("c"),
              List.of(new Command.Run("t", 0, 2, 0, BATCH_BYTES, List.of("batch")))),
          new Command.SetOffsets("r", "t", List.of(new Command.Commit(0, 1, 0))),
          new Command.LockQueues("r", "t", new LockOwner("c", "10.0.0.1"), List.of(0)),
          new Command.UnlockQueues("r", "t", new LockOwner("c", "10.0.0.1"), List.of(0)),
          new Command.OpenGroupTopic("r", false),
          new Command.SendBack("r", "t", 0, 0, 1, OptionalLong.empty()),
          new Command.FinishDeadLetters(
              "r", 0, List.of(new Command.Candidates(0, OffsetSet.of(0))), false),
          new Command.PauseConsumerGroup("r", true),
          new Command.TrimQueues(List.of(new Command.Trim(1, 0, 1, new Command.ByPurge()))),
          new Command.ConvertConsumerGroup(
              "r", ConsumerGroupSettings.of(ConsumptionKind.LEASE), List.of("t")));

  private LevelFive() {}

  /** The payload of one of the commands: empty messages for a send. */
  public static ByteBuffer[] records(Command command) {
    return command instanceof Command.SendMessages
        ? new ByteBuffer[] {ByteBuffer.allocate(BATCH_BYTES)}
        : new ByteBuffer[0];
  }
}
