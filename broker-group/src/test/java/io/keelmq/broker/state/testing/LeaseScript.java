package io.keelmq.broker.state.testing;

import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.PlacedCommand;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.v1.log.Candidates;
import io.keelmq.v1.log.GrantLeases;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.SettleLeases;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A short notation for tests with one queue ("orders", 0) and one consumer group ("billing"): the
 * grants of a planner and the settlements of consumers.
 */
public final class LeaseScript {

  public static final String TOPIC = "orders";
  public static final String GROUP = "billing";
  public static final long INVISIBLE_MILLIS = 30_000;

  /** Those that every feature level has. */
  public static final List<SettleLeases.Kind> FIRST_SETTLEMENTS =
      List.copyOf(EnumSet.range(SettleLeases.Kind.ACK, SettleLeases.Kind.DISOWN));

  public final StateScript script;
  private final Map<Long, Long> messageGroups = new HashMap<>();
  private long sequence;
  private Outcome last;

  public LeaseScript(boolean fifo, int maxAttempts) {
    this(new StateScript(), fifo, maxAttempts);
  }

  public LeaseScript(StateScript script, boolean fifo, int maxAttempts) {
    this.script = script;
    script.topic(TOPIC, 1);
    apply(
        TestCommands.createConsumerGroup(
            GROUP, new ConsumerGroupSettings(ConsumptionKind.LEASE, fifo, maxAttempts, false)));
    apply(TestCommands.subscribeGroup(GROUP, TOPIC));
  }

  public LeaseScript at(long millis) {
    script.at(millis);
    return this;
  }

  public Reply apply(LogCommand command) {
    return apply(new PlacedCommand(command));
  }

  private Reply apply(PlacedCommand command) {
    last = script.outcome(Optional.empty(), command);
    return last.reply();
  }

  /** The outcome of the last command. */
  public Outcome outcome() {
    return last;
  }

  /** Stores one message for each given message group (0: none). */
  public void send(long... groups) {
    long first = end();
    apply(StateScript.batch("p", ++sequence, StateScript.run(TOPIC, 0, groups.length)));
    for (int i = 0; i < groups.length; i++) {
      messageGroups.put(first + i, groups[i]);
    }
  }

  /** Stores messages without a message group, in one run. */
  public void sendPlain(int count) {
    send(new long[count]);
  }

  /** Grants all messages from the cursor to {@code toOffset}. */
  public List<Reply.Lease> grantTo(long toOffset) {
    return grantFrom(cursor().nextOffset(), toOffset);
  }

  public List<Reply.Lease> grantFrom(long fromOffset, long toOffset) {
    return grant(
        TestCommands.fromCursor(
            fromOffset,
            toOffset,
            fromOffset < toOffset
                ? candidates(OffsetSet.range(fromOffset, (int) (toOffset - fromOffset)))
                : List.of()));
  }

  /** Grants all messages that are ready for redelivery. */
  public List<Reply.Lease> grantReady() {
    var grants = new ArrayList<GrantLeases.Grant>();
    for (StateRecords.Batch batch : ready()) {
      grants.add(TestCommands.fromReady(batch.id(), candidates(batch.offsets()), OffsetSet.EMPTY));
    }
    return grant(grants.toArray(new GrantLeases.Grant[0]));
  }

  public List<Reply.Lease> grant(GrantLeases.Grant... grants) {
    return StateScript.expect(
            Reply.Leased.class,
            apply(
                TestCommands.grantLeases(
                    GROUP,
                    TOPIC,
                    0,
                    cursor().generation(),
                    "client",
                    "",
                    INVISIBLE_MILLIS,
                    List.of(grants))))
        .leases();
  }

  /** Offsets by message group, in the order in which the groups first occur. */
  public List<Candidates> candidates(OffsetSet offsets) {
    var byGroup = new LinkedHashMap<Long, OffsetSet>();
    offsets.forEach(offset ->
        byGroup.merge(
            messageGroups.getOrDefault(offset, 0L), OffsetSet.of(offset), OffsetSet::plus));
    return byGroup.entrySet().stream()
        .map(entry -> Commands.candidates(entry.getKey(), entry.getValue()))
        .toList();
  }

  /** Returns the number of acknowledged messages. */
  public int ack(LeaseId lease, long... offsets) {
    return settle(SettleLeases.Kind.ACK, lease, 0, offsets).messages();
  }

  public int nack(LeaseId lease, long millis, long... offsets) {
    return settle(SettleLeases.Kind.NACK, lease, millis, offsets).messages();
  }

  public int release(LeaseId lease, long... offsets) {
    return settle(SettleLeases.Kind.RELEASE, lease, 0, offsets).messages();
  }

  public int deadLetter(LeaseId lease, long... offsets) {
    return settle(SettleLeases.Kind.DEAD_LETTER, lease, 0, offsets).messages();
  }

  public Reply.SettledPart extend(LeaseId lease, long millis, long... offsets) {
    return settle(SettleLeases.Kind.EXTEND, lease, millis, offsets);
  }

  public Reply.SettledPart settle(
      SettleLeases.Kind kind, LeaseId lease, long millis, long... offsets) {
    return StateScript.expect(
            Reply.Settled.class,
            apply(
                TestCommands.settleLeases(
                    GROUP,
                    TOPIC,
                    0,
                    cursor().generation(),
                    List.of(TestCommands.settlement(kind, lease, OffsetSet.of(offsets), millis)))))
        .parts()
        .get(0);
  }

  public void advanceTime() {
    apply(TestCommands.advanceTime());
  }

  public void seek(long offset) {
    apply(TestCommands.seekOffsets(GROUP, TOPIC, List.of(TestCommands.queueOffset(0, offset))));
  }

  public long topicId() {
    return script.view.topic(TOPIC).orElseThrow().id();
  }

  public long groupId() {
    return script.view.consumerGroup(GROUP).orElseThrow().id();
  }

  public StateRecords.Cursor cursor() {
    return script.view.cursor(groupId(), topicId(), 0).orElseThrow();
  }

  public List<StateRecords.Batch> ready() {
    return script.view.ready(groupId(), topicId(), 0, 0, 1_000);
  }

  public List<StateRecords.Batch> leased() {
    return script.view.leased(groupId(), topicId(), 0, Optional.empty(), 1_000);
  }

  public long lowestOutstanding() {
    return script.view.lowestOutstanding(groupId(), topicId(), 0);
  }

  public long end() {
    return script.view.bounds(topicId(), 0).endOffset();
  }

  /** The end offset of the dead letter queue; 0 if there is none. */
  public long deadLetters() {
    return script
        .view
        .topic("%DLQ%" + GROUP)
        .map(topic -> script.view.bounds(topic.id(), 0).endOffset())
        .orElse(0L);
  }
}
