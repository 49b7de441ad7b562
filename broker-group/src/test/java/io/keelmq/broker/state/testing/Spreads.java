package io.keelmq.broker.state.testing;

import static io.keelmq.broker.state.testing.StateScript.expect;

import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.v1.log.LogCommand;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.IntStream;

/** Topics that are spread over the broker groups g0, g1 and g2. */
public final class Spreads {

  public static final List<String> GROUPS = List.of("g0", "g1", "g2");

  private Spreads() {}

  /** A group at the newest level that knows the list of broker groups. */
  public static StateScript group(int number) {
    var script = new StateScript().raised();
    expect(Reply.Done.class, script.apply(TestCommands.putBrokerGroups(GROUPS, number)));
    return script;
  }

  /** Each queue is in the next group, and all of them take new messages. */
  public static Spread even(int self, long version, int queues) {
    List<Integer> all = IntStream.range(0, queues).boxed().toList();
    return new Spread(version, GROUPS, all.stream().map(queue -> queue % 3).toList(), all, self);
  }

  public static LogCommand place(String topic, Spread spread, long replaces) {
    return TestCommands.placeTopic(
        topic, TopicType.NORMAL, 0, 0, spread, OptionalLong.of(replaces));
  }

  public static LogCommand copy(String topic, Spread spread) {
    return TestCommands.placeTopic(topic, TopicType.NORMAL, 0, 0, spread, OptionalLong.empty());
  }

  public static Topic placed(Reply reply) {
    return expect(Reply.TopicSettings.class, reply).topic();
  }

  /** At the target of a move, which subscribes a lease group just after its conversion. */
  public static List<LogCommand> conversionDuringAMove(String name) {
    var opening = new Spread.Moves(List.of(-1, 0), List.of(1), 1, false);
    return List.of(
        TestCommands.putBrokerGroups(GROUPS, 0),
        place(name, new Spread(0, List.of("g1", "g0"), List.of(0, 1), List.of(-1), 1, opening), 0),
        TestCommands.createConsumerGroup(name, ConsumerGroupSettings.of(ConsumptionKind.LEASE)),
        TestCommands.convertConsumerGroup(
            name, ConsumerGroupSettings.of(ConsumptionKind.OFFSET), List.of(name)),
        TestCommands.subscribeGroup(name, name));
  }
}
