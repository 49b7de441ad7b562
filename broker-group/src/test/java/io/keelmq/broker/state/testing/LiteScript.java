package io.keelmq.broker.state.testing;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.machine.LiteView;
import io.keelmq.broker.state.machine.QueueLag;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Deduplication;
import io.keelmq.broker.state.model.LiteBinding;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.v1.LiteStart;
import io.keelmq.v1.log.GrantLeases;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.SettleLeases;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * A short notation for tests with the lite topic "chat" and a consumer group that is bound to it.
 */
public record LiteScript(StateScript script, String group) {

  public static final String TOPIC = "chat";
  public static final long INVISIBLE_MILLIS = 30_000;

  /** A state with the topic. */
  public static StateScript withTopic(long retentionMillis, long expiryMillis) {
    var script = new StateScript().raised();
    StateScript.expect(
        Reply.TopicSettings.class, script.apply(createTopic(retentionMillis, expiryMillis)));
    return script;
  }

  public static LogCommand createTopic(long retentionMillis, long expiryMillis) {
    return TestCommands.createTopic(
        TOPIC, TopicType.LITE, 1, retentionMillis, 0, false, Deduplication.DEFAULT, expiryMillis);
  }

  public static LogCommand alterExpiry(long millis) {
    return TestCommands.alterTopic(
        TOPIC,
        OptionalInt.empty(),
        OptionalLong.empty(),
        OptionalLong.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        OptionalLong.of(millis));
  }

  public static LogCommand createGroup(String group, LiteBinding binding, int attempts) {
    return TestCommands.createConsumerGroup(
        group,
        new ConsumerGroupSettings(ConsumptionKind.LEASE, true, attempts, false).boundTo(binding));
  }

  public static LogCommand rebind(String group, LiteBinding binding) {
    return TestCommands.alterConsumerGroup(
        group, OptionalLong.empty(), OptionalInt.empty(), Optional.empty(), Optional.of(binding));
  }

  public static LiteScript bound(
      StateScript script, String group, LiteBinding binding, int attempts) {
    StateScript.expect(Reply.Done.class, script.apply(createGroup(group, binding, attempts)));
    script.apply(TestCommands.subscribeGroup(group, TOPIC));
    return new LiteScript(script, group);
  }

  /** Sends one message for each name. */
  public Reply send(String... names) {
    return script.apply(
        StateScript.batch(
            "p" + script.log.size(),
            1,
            TestCommands.withLiteNames(StateScript.run(TOPIC, 0, names.length), List.of(names))));
  }

  public Outcome add(String client, String... names) {
    return change(client, List.of(names), List.of(), false, LiteStart.getDefaultInstance());
  }

  public Outcome change(
      String client, List<String> added, List<String> removed, boolean restores, LiteStart start) {
    return script.outcome(
        Optional.empty(),
        TestCommands.subscribeNames(group, TOPIC, client, added, removed, restores, start));
  }

  /** Asks for the next messages of a name, as a planner does. */
  public Optional<Reply.Lease> grant(String client, String name, int messages) {
    return view()
        .next(groupId(), name, messages)
        .flatMap(next -> grant(client, TestCommands.fromNames(List.of(next))));
  }

  public Optional<Reply.Lease> grant(String client, GrantLeases.Grant grant) {
    return StateScript.expect(
            Reply.Leased.class,
            script.apply(
                TestCommands.grantLeases(
                    group, TOPIC, 0, generation(), client, "", INVISIBLE_MILLIS, List.of(grant))))
        .leases()
        .stream()
        .findFirst();
  }

  /** Returns the number of settled messages. */
  public int settle(SettleLeases.Kind kind, Reply.Lease lease, long millis, long... offsets) {
    var settlement = TestCommands.settlement(kind, lease.id(), OffsetSet.of(offsets), millis);
    return StateScript.expect(
            Reply.Settled.class,
            script.apply(
                TestCommands.settleLeases(group, TOPIC, 0, generation(), List.of(settlement))))
        .parts()
        .get(0)
        .messages();
  }

  public void reset(long offset) {
    StateScript.expect(
        Reply.Epoch.class,
        script.apply(
            TestCommands.seekOffsets(group, TOPIC, List.of(TestCommands.queueOffset(0, offset)))));
  }

  public void purge(long toOffset) {
    script.apply(
        TestCommands.trimQueues(
            List.of(TestCommands.trim(topicId(), 0, toOffset, TestCommands.byPurge()))));
  }

  /** Lets time pass, and does all that is due then. */
  public void pass(long millis) {
    script.at(script.nowMillis() - StateScript.time(0) + millis);
    for (int steps = 0;
        script.view.nextDueMillis().orElse(Long.MAX_VALUE) <= script.nowMillis();
        steps++) {
      assertTrue(steps < 1_000, "the deadlines do not end");
      script.apply(TestCommands.advanceTime());
    }
  }

  public QueueLag lag() {
    return QueueLag.of(script.view, script.view.consumerGroup(group).orElseThrow()).get(0);
  }

  public LiteView view() {
    return script.view.lite(topicId());
  }

  public long topicId() {
    return script.view.topic(TOPIC).orElseThrow().id();
  }

  public long groupId() {
    return script.view.consumerGroup(group).orElseThrow().id();
  }

  public int generation() {
    return script.view.cursor(groupId(), topicId(), 0).orElseThrow().generation();
  }
}
