package io.keelmq.broker.state.rows;

import static io.keelmq.broker.state.testing.StateScript.batch;
import static io.keelmq.broker.state.testing.StateScript.byId;
import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static io.keelmq.broker.state.testing.StateScript.held;
import static io.keelmq.broker.state.testing.StateScript.run;
import static io.keelmq.broker.state.testing.StateScript.time;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.machine.CapacityUse;
import io.keelmq.broker.state.model.Capacity;
import io.keelmq.broker.state.model.CommandOrigin;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Placing;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Run;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.LogCommand;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class CapacitiesTest {

  private static final LogCommand TOPIC = TestCommands.createTopic("new", TopicType.NORMAL, 1, 0);
  private static final LogCommand GROUP =
      TestCommands.createConsumerGroup("new", ConsumptionKind.LEASE);

  private final StateScript script = new StateScript();
  private final Counters counters = new Counters(script.tables);

  @Test
  void theLimitsAndTheirStoredTextsAreFixedBelowTheLevel() {
    script.raisedTo(5);
    counters.add(Counters.TOPICS, 10_000);
    counters.add(Counters.CONSUMER_GROUPS, 10_000);

    expectRejected(Rejection.FEATURE_LEVEL, set("topics", 20_000));
    assertEquals(
        new Reply.Rejected(Rejection.TOO_MANY, "there are 10000 topics: delete one first"),
        script.apply(TOPIC));
    assertEquals(
        new Reply.Rejected(Rejection.TOO_MANY, "there are 10000 consumer groups: delete one first"),
        script.apply(GROUP));
  }

  @Test
  void theDefaultsTakeFiftyThousandTopicsAndGroupsWithTheirOwnTopics() {
    script.raised();
    counters.add(Counters.TOPICS, 150_000);
    counters.add(Counters.CONSUMER_GROUPS, 50_000);

    expect(Reply.TopicSettings.class, script.apply(TOPIC));
    expect(Reply.Done.class, script.apply(GROUP));
  }

  @Test
  void aFailingConsumerUsesUpOnlyItsOwnTimers() {
    script.raised().topic("t", 1, TopicType.MIXED);
    set("pending-per-topic", 2);
    set("topics", 1);
    script.apply(batch("p", 1, run("t", 0, 3)));
    fail("bad", 0);
    fail("bad", 1);

    assertReached("pending-per-topic", fail("bad", 2));
    assertEquals(new CapacityUse(2, "%RETRY%bad"), use(Capacity.PENDING_PER_TOPIC));
    expect(Reply.Done.class, fail("good", 2));
    Run delayed = held("t", 0, 0, Placing.at(time(50)));
    assertReached("pending-per-topic", script.apply(batch("p", 2, delayed, delayed, delayed)));
    expect(Reply.Stored.class, script.apply(batch("p", 2, delayed)));
    set("pending", 4);
    assertReached("pending", fail("good", 1));
    script.at(50).apply(TestCommands.advanceTime());
    expect(Reply.Done.class, fail("bad", 2));
  }

  @Test
  void rejectsUnknownNamesAndValuesOutOfRange() {
    script.raised();

    for (Reply reply :
        List.of(
            set("tropics", 5),
            set("topics", 0),
            set("topics", Long.MAX_VALUE),
            set("pending", 1_000))) {
      expectRejected(Rejection.INVALID, reply);
    }
  }

  @Test
  void aNewLimitOfMessageIdsHoldsAtOnce() {
    script.raised().topic("t", 1);
    counters.add(Counters.MESSAGE_IDS, 10_000);
    script.restart();

    set("message-ids", 10_000);

    expectRejected(Rejection.TOO_MANY, script.apply(byId("c", "t", 0, "a")));
  }

  @Test
  void aRepeatedSendPassesTheLimitOfMessageIdsFromTheLevelOn() {
    script.raisedTo(5).topic("t", 1);
    script.apply(byId("c", "t", 0, "a"));
    counters.add(Counters.MESSAGE_IDS, Capacity.MESSAGE_IDS.most());
    script.restart();
    expectRejected(Rejection.TOO_MANY, script.apply(byId("c", "t", 0, "a")));

    script.raised();

    Reply repeated = script.apply(byId("c", "t", 0, "a"));
    assertEquals(List.of(0L), expect(Reply.Stored.class, repeated).firstOffsets());
    expectRejected(Rejection.TOO_MANY, script.apply(byId("c", "t", 0, "b")));
  }

  @Test
  void whatMayBeReplacedIsNotInUse() {
    script.raised().topic("t", 1);
    script.apply(byId("c", "t", 0, "a"));
    script.apply(batch("p", 1, run("t", 0, 1)));
    script.apply(new CommandOrigin(1, 1), GROUP);

    for (Capacity each :
        List.of(Capacity.MESSAGE_IDS, Capacity.PRODUCERS, Capacity.RECENT_CHANGES)) {
      script.at(59_000);
      assertEquals(1, use(each).used(), each.label());
      script.at(120_000);
      assertEquals(0, use(each).used(), each.label());
    }
  }

  private Reply set(String name, long value) {
    return script.apply(TestCommands.setLimits(name, value));
  }

  private Reply fail(String group, long offset) {
    return script.apply(TestCommands.sendBack(group, "t", 0, offset, 1, OptionalLong.of(50)));
  }

  private CapacityUse use(Capacity capacity) {
    return script.view.use(capacity, script.nowMillis());
  }

  private static void assertReached(String name, Reply reply) {
    expectRejected(Rejection.LIMIT_REACHED, reply);
    assertTrue(
        ((Reply.Rejected) reply).message().startsWith("limit " + name + " ("), reply::toString);
  }
}
