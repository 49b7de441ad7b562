package io.keelmq.broker.state.offsets;

import static io.keelmq.broker.state.testing.StateScript.batch;
import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static io.keelmq.broker.state.testing.StateScript.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.state.machine.BodyAddresses;
import io.keelmq.broker.state.machine.QueueLag;
import io.keelmq.broker.state.model.BodyAddress;
import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.Command.Commit;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.model.StateRecords.Source;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.testing.Spreads;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.StateScript.FedCommand;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The topic "t" has one run of five messages. */
class RetriesTest {
  private static final String RETRIES = "%RETRY%g";

  private final StateScript script = new StateScript().raised();
  private StoredRun original;

  @BeforeEach
  void send() {
    script.topic("t", 1);
    script.apply(batch("p", 1, run("t", 0, 5)));
    original = runs("t").get(0);
  }

  private static Command retry(String topic, long offset, int times) {
    return new Command.SendBack("g", topic, 0, offset, times, OptionalLong.of(1_000));
  }

  private void done(Command command) {
    expect(Reply.Done.class, script.apply(command));
  }

  private void passTo(long millis) {
    script.at(millis).apply(new Command.AdvanceTime());
  }

  private void commit(long offset) {
    done(new Command.SetOffsets("g", RETRIES, List.of(new Commit(0, offset, Commit.ANY_EPOCH))));
  }

  private long id(String topic) {
    return script.view.topic(topic).orElseThrow().id();
  }

  private List<StoredRun> runs(String topic) {
    return script.view.runs(id(topic), 0, 0, 100);
  }

  private void assertPointsTo(int offset, int times, StoredRun run) {
    assertEquals(original.address(), run.address());
    assertEquals(List.of(offset, 1), List.of(run.skip(), run.count()));
    assertEquals(Optional.of(new Source(id("t"), 0, offset, times)), run.source());
  }

  @Test
  void everyRetryAndTheDeadLetterPointToTheOriginal() {
    done(retry("t", 3, 1));
    passTo(999);
    assertEquals(List.of(), runs(RETRIES));
    passTo(1_000);
    done(retry(RETRIES, 0, 2));
    script.restart();
    passTo(2_000);
    done(new Command.SendBack("g", RETRIES, 0, 1, 3, OptionalLong.empty()));

    assertPointsTo(3, 1, runs(RETRIES).get(0));
    assertPointsTo(3, 2, runs(RETRIES).get(1));
    assertPointsTo(3, 3, runs("%DLQ%g").get(0));
    assertEquals(
        2, QueueLag.of(script.view, script.view.consumerGroup("g").orElseThrow()).get(0).lag());
  }

  @Test
  void storesARepeatOnceAndAFailureAfterAResetAgain() {
    script.entry(
        List.of(1, 2, 1).stream()
            .map(offset -> new FedCommand(Optional.empty(), retry("t", offset, 1)))
            .toList());
    assertEquals(2, script.view.heldCounts().waiting());

    script.apply(new Command.SeekOffsets("g", "t", List.of(new Command.QueueOffset(0, 0))));
    done(retry("t", 1, 1));

    passTo(1_000);
    assertEquals(List.of(1, 2, 1), runs(RETRIES).stream().map(StoredRun::skip).toList());
  }

  @Test
  void trimsToTheCommittedOffsetAndNoFurther() {
    done(retry("t", 0, 1));
    done(retry("t", 1, 1));
    passTo(1_000);
    done(retry(RETRIES, 0, 2));
    commit(1);
    passTo(10_000);
    commit(0);
    passTo(20_000);

    assertEquals(new StateRecords.QueueBounds(1, 3), script.view.bounds(id(RETRIES), 0));
    assertEquals(OptionalLong.of(1), script.view.committed("g", id(RETRIES), 0));
    assertEquals(OptionalLong.empty(), script.view.nextDueMillis());
    // The repeat of a message that is trimmed.
    done(retry(RETRIES, 0, 2));
    assertEquals(0, script.view.heldCounts().waiting());
  }

  @Test
  void retentionSeesThePendingRowAndRelocationMovesIt() {
    done(retry("t", 2, 1));
    var row = script.tables.range(Table.HELD, new byte[0], new byte[] {1}, 1).get(0);
    var held = BodyAddresses.held(row.key(), row.value());
    assertEquals(original.address(), held.address());

    done(
        new Command.RelocateBodies(
            List.of(
                new Command.Body(
                    held.address(), 700, held.bytes(), List.of(), List.of(held.key())))));
    var copy = new BodyAddress(script.state().applied().index(), 700);
    script.apply(new Command.DeleteTopic("t"));
    passTo(1_000);

    assertEquals(copy, runs(RETRIES).get(0).address());
    assertEquals(2, runs(RETRIES).get(0).skip());
  }

  @Test
  void deletesTheRetriesWithTheirGroup() {
    int rows = script.tables.rows(Table.CATALOG);
    done(retry("t", 0, 1));
    passTo(1_000);
    done(retry("t", 1, 1));

    done(new Command.DeleteConsumerGroup("g"));
    passTo(1_001);

    assertEquals(rows, script.tables.rows(Table.CATALOG));
    assertEquals(
        List.of(1, 0, 0),
        List.of(Table.RUNS, Table.HELD, Table.DEADLINES).stream()
            .map(script.tables::rows)
            .toList());
  }

  @Test
  void leavesAnOrdinaryTopicOfThatNameAlone() {
    script.topic(RETRIES, 1);
    script.apply(batch("p", 2, run(RETRIES, 0, 1)));

    expectRejected(Rejection.TOPIC_EXISTS, script.apply(retry("t", 0, 1)));
    commit(1);
    passTo(20_000);
    done(new Command.DeleteConsumerGroup("g"));

    assertEquals(1, runs(RETRIES).size());
  }

  @Test
  void anOpenedPartTakesDelayedCopiesAndNoSettings() {
    StateScript third = Spreads.group(2);
    expect(Reply.Done.class, third.apply(new Command.OpenGroupTopic("g", false)));

    assertEquals(List.of(2), third.view.topic(RETRIES).orElseThrow().ownQueues());
    expect(
        Reply.Stored.class,
        third.apply(
            batch(
                "p",
                1,
                StateScript.held(RETRIES, 2, 100, Command.Placing.at(StateScript.time(5))))));
    expectRejected(
        Rejection.INVALID,
        third.apply(new Command.AlterTopic(RETRIES, OptionalInt.empty(), OptionalLong.of(1))));
  }

  @Test
  void dropsWhatFailsInADeadLetterTopic() {
    done(new Command.SendBack("g", "t", 0, 0, 0, OptionalLong.empty()));
    done(retry("%DLQ%g", 0, 1));
    passTo(1_000);

    done(new Command.SendBack("g", RETRIES, 0, 0, 2, OptionalLong.empty()));

    assertEquals(1, runs("%DLQ%g").size());
    assertEquals(1, script.view.deadLettersDropped());
  }

  @Test
  void aRejectedRetryCreatesNothing() {
    long digest = script.state().applied().digest();

    expectRejected(Rejection.OFFSET_OUT_OF_RANGE, script.apply(retry("t", 5, 1)));
    expectRejected(Rejection.OFFSET_OUT_OF_RANGE, script.apply(retry("t", -1, 1)));
    expectRejected(Rejection.INVALID, script.apply(retry("t", 0, -1)));

    assertEquals(digest, script.state().applied().digest());
  }
}
