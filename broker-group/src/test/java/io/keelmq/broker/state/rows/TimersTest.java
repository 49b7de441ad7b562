package io.keelmq.broker.state.rows;

import static io.keelmq.broker.state.testing.StateScript.batch;
import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.held;
import static io.keelmq.broker.state.testing.StateScript.run;
import static io.keelmq.broker.state.testing.StateScript.time;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.HeldId;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.Placing;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Run;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.testing.MapTables;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.testing.Seeds;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TimersTest {

  private final StateScript script = new StateScript();
  private long sequence;

  @Test
  void aFloodOfOneTopicDelaysOtherTimersAndRetriesByOneStep() {
    topics(6, "flood", "other");
    flood(3_000);
    delay("other", 1_500);
    script.apply(batch("p", ++sequence, run("other", 0, 1)));
    script.apply(TestCommands.sendBack("g", "other", 0, 0, 1, OptionalLong.of(1_500)));

    advance(1_499);
    assertEquals(1, end("other"));
    advance(1_500);

    assertEquals(List.of(2L, 1L), List.of(end("other"), end("%RETRY%g")));
    assertTrue(end("flood") <= 2 * Limits.DEADLINES_PER_STEP);
    drain(1_500);
    assertEquals(3_000, end("flood"));
    assertEquals(0, script.tables.rows(Table.DEADLINES));
  }

  @Test
  void aStepCostsTheSameAtAnyPointOfAFlood() {
    topics(6, "flood");
    flood(3_000);
    advance(2_000);
    var costs = new ArrayList<Integer>();

    for (int step = 1; step < 9; step++) {
      int before = work();
      advance(2_000 + step);
      costs.add(work() - before);
    }

    assertEquals(2_700, end("flood"));
    assertEquals(1, costs.stream().distinct().count(), costs::toString);
  }

  @Test
  void theRetentionOfManyQueuesDelaysNoTimer() {
    topics(6, "other");
    script.topic("wide", 1_000, 1_000);
    script.apply(
        batch(
            "p",
            ++sequence,
            IntStream.range(0, 1_000)
                .mapToObj(queue -> run("wide", queue, 1))
                .toArray(Run[]::new)));
    delay("other", 600_000);

    advance(600_000);

    assertEquals(1, end("other"));
    drain(600_000);
    assertEquals(1, script.tables.rows(Table.RUNS));
  }

  /** Timers from both sides of the raise, some recalled, fire once, in order and never early. */
  @Test
  void timersFromBeforeTheLevelKeepTheirPlace() {
    record Sent(long millis, HeldId id) {}
    Random random = Seeds.random(43);
    var sent = new ArrayList<Sent>();
    topics(5, "t");
    for (int i = 0; i < 1_500; i++) {
      if (i == 900) {
        script.raised();
      }
      long millis = 1L + random.nextInt(200);
      sent.add(new Sent(millis, delay("t", millis)));
      if (random.nextInt(10) == 0) {
        HeldId recalled = sent.remove(random.nextInt(sent.size())).id();
        expect(Reply.Done.class, script.apply(TestCommands.recallMessage("t", recalled)));
      }
    }

    for (long now : new long[] {3, 20, 170, 200}) {
      drain(now);
      assertEquals(sent.stream().filter(each -> each.millis() <= now).count(), end("t"));
    }

    sent.sort(Comparator.comparingLong(Sent::millis));
    assertEquals(
        sent.stream().map(each -> each.id().logIndex()).toList(),
        script.view.runs(id("t"), 0, 0, sent.size()).stream().map(run -> run.logIndex()).toList());
    assertEquals(0, script.tables.rows(Table.DEADLINES));
    var restarted = new MapTables();
    script.replay(restarted, 0, () -> true);
    assertEquals(script.tables.dump(), restarted.dump());
  }

  @Test
  void aDeletedTopicLeavesNoTimer() {
    topics(6, "flood");
    flood(1_000);

    script.at(500).apply(TestCommands.deleteTopic("flood"));
    drain(500);

    assertEquals(0, script.tables.rows(Table.DEADLINES) + script.tables.rows(Table.HELD));
  }

  private void topics(int level, String... names) {
    script.raisedTo(level);
    for (String name : names) {
      script.topic(name, 1, TopicType.MIXED);
    }
  }

  /** All are due in the first second. */
  private void flood(int timers) {
    for (int i = 0; i < timers; i++) {
      delay("flood", 1 + i % 1_000);
    }
  }

  private HeldId delay(String topic, long millis) {
    Reply reply = script.apply(batch("p", ++sequence, held(topic, 0, 0, Placing.at(time(millis)))));
    return expect(Reply.Stored.class, reply).held().get(0).orElseThrow();
  }

  private void advance(long millis) {
    script.at(millis).apply(TestCommands.advanceTime());
  }

  private void drain(long millis) {
    for (int steps = 0;
        script.view.nextDueMillis().orElse(Long.MAX_VALUE) <= time(millis);
        steps++) {
      assertTrue(steps < 100);
      advance(millis);
    }
  }

  private int work() {
    return script.tables.reads() + script.tables.changes() + script.tables.deletedRowsWalked();
  }

  private long end(String topic) {
    return script.view.bounds(id(topic), 0).endOffset();
  }

  private long id(String topic) {
    return script.view.topic(topic).orElseThrow().id();
  }
}
