package io.keelmq.broker.replica.retention;

import static io.keelmq.broker.state.testing.LeaseScript.TOPIC;
import static io.keelmq.broker.state.testing.StateScript.expect;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.LockOwner;
import io.keelmq.broker.state.model.Placing;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.testing.LeaseScript;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: at a steady rate, nothing grows with the age of a broker. Method: run an hour of log time
 * with a retention of 5 minutes and clients that come and go, and compare its last third with the
 * one before.
 */
class SteadyHourTest {

  private static final long RETENTION_MILLIS = 300_000;
  private static final long STEP_MILLIS = 30_000;
  private static final long THIRD_MILLIS = 4 * RETENTION_MILLIS;

  @TempDir Path folder;
  private final StateScript script = new StateScript().raised();
  private final LeaseScript leases = new LeaseScript(script, false, 16);
  private long millis;

  @Test
  void rowsSegmentsAndWorkStayFlat() {
    script.apply(
        TestCommands.alterTopic(TOPIC, OptionalInt.empty(), OptionalLong.of(RETENTION_MILLIS)));
    script.apply(TestCommands.createTopic("delayed", TopicType.DELAY, 1, RETENTION_MILLIS));
    try (var replica = new LedgerStore(folder.resolve("store"), script)) {
      runAThird(replica);

      Map<String, Long> earlier = runAThird(replica);
      Map<String, Long> later = runAThird(replica);

      later.forEach((what, count) ->
          assertTrue(count <= earlier.get(what), what + ": " + earlier + ", then " + later));
    }
  }

  /** Returns the work, and the peaks of what is stored. */
  private Map<String, Long> runAThird(LedgerStore replica) {
    var counts = new TreeMap<String, Long>();
    long reads = script.tables.reads();
    long changes = script.tables.changes();
    for (long end = millis + THIRD_MILLIS; millis < end; millis += STEP_MILLIS) {
      step();
      replica.catchUp();
      for (Table table : Table.values()) {
        counts.merge("rows of " + table, (long) script.tables.rows(table), Math::max);
      }
      long entries = script.log.size() - replica.ledger.neededFrom(0).orElseThrow();
      counts.merge("needed segments", entries / replica.segmentEntries, Math::max);
      var tallies = replica.store.local().range(new byte[] {'A'}, new byte[] {'Z' + 1}, 10_000);
      counts.merge("rows of the ledger", (long) tallies.size(), Math::max);
    }
    counts.put("rows read", script.tables.reads() - reads);
    counts.put("rows written", script.tables.changes() - changes);
    return counts;
  }

  private void step() {
    String client = "client" + millis;
    leases.at(millis).advanceTime();
    long offset = leases.end();
    expect(Reply.Stored.class, script.apply(StateScript.byId(client, TOPIC, 0, "m" + millis)));
    var delayed = StateScript.held("delayed", 0, 0, Placing.at(script.nowMillis() + 30_000));
    // One streaming producer, because each is remembered for a day.
    expect(Reply.Stored.class, script.apply(StateScript.batch("p", offset + 1, delayed)));

    assertEquals(1, leases.ack(leases.grantTo(offset + 1).get(0).id(), offset));

    var lock = TestCommands.lockQueues("pulling", TOPIC, new LockOwner(client, "host"), List.of(0));
    expect(Reply.Locked.class, script.apply(lock));
    var commit = TestCommands.commit(0, offset + 1, Commands.ANY_EPOCH);
    script.apply(TestCommands.setOffsets("pulling", TOPIC, List.of(commit)));
    assertEquals(
        OptionalLong.of(offset + 1), script.view.committed("pulling", leases.topicId(), 0));
  }
}
