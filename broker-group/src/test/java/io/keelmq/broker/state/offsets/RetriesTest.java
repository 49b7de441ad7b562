package io.keelmq.broker.state.offsets;

import static io.keelmq.broker.state.testing.StateScript.batch;
import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static io.keelmq.broker.state.testing.StateScript.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.state.machine.BodyAddresses;
import io.keelmq.broker.state.machine.QueueLag;
import io.keelmq.broker.state.machine.RetryView;
import io.keelmq.broker.state.machine.RetryView.Stage;
import io.keelmq.broker.state.model.BodyAddress;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.DeadLetterReason;
import io.keelmq.broker.state.model.FilterText;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Placing;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.model.StateRecords.Failure;
import io.keelmq.broker.state.model.StateRecords.Source;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.testing.Spreads;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.StateScript.FedCommand;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.LogCommand;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

  private static LogCommand retry(String topic, long offset, int times) {
    return TestCommands.sendBack("g", topic, 0, offset, times, OptionalLong.of(1_000));
  }

  private void done(LogCommand command) {
    expect(Reply.Done.class, script.apply(command));
  }

  private void passTo(long millis) {
    script.at(millis).apply(TestCommands.advanceTime());
  }

  private void commit(long offset) {
    done(
        TestCommands.setOffsets(
            "g", RETRIES, List.of(TestCommands.commit(0, offset, Commands.ANY_EPOCH))));
  }

  private void commitOriginals(long offset) {
    done(
        TestCommands.setOffsets(
            "g", "t", List.of(TestCommands.commit(0, offset, Commands.ANY_EPOCH))));
  }

  private QueueLag queue(String topic) {
    return QueueLag.of(
            script.view,
            script.view.consumerGroup("g").orElseThrow(),
            script.view.topic(topic).orElseThrow())
        .get(0);
  }

  private long lag(String topic) {
    return queue(topic).lag();
  }

  private Optional<Stage> stage(long offset) {
    return script.view.retries("g").of(id("t"), 0, offset).map(RetryView.Standing::stage);
  }

  private long id(String topic) {
    return script.view.topic(topic).orElseThrow().id();
  }

  private List<StoredRun> runs(String topic) {
    return script.view.runs(id(topic), 0, 0, 100);
  }

  private void assertPointsTo(int offset, int times, StoredRun run) {
    assertPointsTo(new Source(id("t"), 0, offset, times), run);
  }

  private void assertPointsTo(Source source, StoredRun run) {
    assertEquals(original.address(), run.address());
    assertEquals(List.of((int) source.offset(), 1), List.of(run.skip(), run.count()));
    assertEquals(Optional.of(source), run.source());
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
    done(TestCommands.sendBack("g", RETRIES, 0, 1, 3, OptionalLong.empty()));

    assertPointsTo(3, 1, runs(RETRIES).get(0));
    assertPointsTo(3, 2, runs(RETRIES).get(1));
    var failure = new Failure(DeadLetterReason.RETRIES_USED_UP, 0, "");
    assertPointsTo(new Source(id("t"), 0, 3, 3, failure), runs("%DLQ%g").get(0));
    assertEquals(0, lag(RETRIES));
  }

  @Test
  void storesARepeatOnceAndAFailureAfterAResetAgain() {
    script.entry(
        List.of(1, 2, 1).stream()
            .map(offset -> new FedCommand(Optional.empty(), retry("t", offset, 1)))
            .toList());
    assertEquals(2, script.view.heldCounts().waiting());

    script.apply(TestCommands.seekOffsets("g", "t", List.of(TestCommands.queueOffset(0, 0))));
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
    assertEquals(original.address(), held.run().address());

    expect(
        Reply.Done.class,
        script.apply(
            TestCommands.placedRelocation(
                List.of(
                    TestCommands.copy(
                        held.run().address(),
                        700,
                        held.run().storedBytes(),
                        List.of(),
                        List.of(held.key()))))));
    var copy = new BodyAddress(script.state().applied().index(), 700);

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

    done(TestCommands.deleteConsumerGroup("g"));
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
    done(TestCommands.deleteConsumerGroup("g"));

    assertEquals(1, runs(RETRIES).size());
  }

  @Test
  void anOpenedPartTakesDelayedCopiesAndNoSettings() {
    StateScript third = Spreads.group(2);
    expect(Reply.Done.class, third.apply(TestCommands.openGroupTopic("g", false)));

    assertEquals(List.of(2), third.view.topic(RETRIES).orElseThrow().ownQueues());
    expect(
        Reply.Stored.class,
        third.apply(
            batch("p", 1, StateScript.held(RETRIES, 2, 100, Placing.at(StateScript.time(5))))));
    expectRejected(
        Rejection.INVALID,
        third.apply(TestCommands.alterTopic(RETRIES, OptionalInt.empty(), OptionalLong.of(1))));
  }

  @Test
  void dropsWhatFailsInADeadLetterTopic() {
    done(TestCommands.sendBack("g", "t", 0, 0, 0, OptionalLong.empty()));
    done(retry("%DLQ%g", 0, 1));
    passTo(1_000);

    done(TestCommands.sendBack("g", RETRIES, 0, 0, 2, OptionalLong.empty()));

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

  @Test
  void aFailedMessageCountsOnceAtEachStageAndLeavesNoRow() {
    commitOriginals(0);
    done(TestCommands.openGroupTopic("g", false));
    done(retry("t", 3, 1));
    assertEquals(5, lag("t"));
    commitOriginals(5);
    assertEquals(List.of(1L, 0L), List.of(lag("t"), lag(RETRIES)));
    assertEquals(OptionalLong.of(original.timeMillis()), queue("t").oldestRetryMillis());
    assertEquals(
        List.of(Optional.empty(), Optional.of(Stage.WAITING)), List.of(stage(2), stage(3)));

    passTo(1_000);
    assertEquals(List.of(0L, 1L), List.of(lag("t"), lag(RETRIES)));
    assertEquals(Optional.of(Stage.DUE), stage(3));
    assertEquals(
        List.of(0L, 1L), List.of(queue("t").retriesBefore(3), queue("t").retriesBefore(4)));

    done(TestCommands.sendBack("g", RETRIES, 0, 0, 2, OptionalLong.empty()));
    assertEquals(Optional.of(Stage.DEAD_LETTER), stage(3));

    done(
        TestCommands.finishDeadLetters(
            "g", 0, List.of(Commands.candidates(0, OffsetSet.of(0))), false));
    commit(1);
    passTo(20_000);
    for (String topic : List.of(RETRIES, "%DLQ%g")) {
      assertEquals(
          List.of(),
          script.tables.range(
              Table.CATALOG,
              Keys.ofRetries(id(topic), 'A').done(),
              Keys.ofRetries(id(topic), 'Z').done(),
              1));
    }
  }

  @ParameterizedTest
  @CsvSource({"purge,1", "reset,0", "unsubscribe,0", "delete,0", "retention,3"})
  void anOperatorDropsWaitingAndDueRetriesOfOneTopic(String action, int left) {
    script.topic("other", 1);
    script.apply(batch("p", 2, run("other", 0, 1)));
    commitOriginals(5);
    done(retry("t", 0, 1));
    passTo(1_000);
    List.of(retry("t", 1, 1), retry("t", 2, 1), retry("other", 0, 1)).forEach(this::done);

    script.apply(
        switch (action) {
          case "purge" ->
              TestCommands.trimQueues(
                  List.of(TestCommands.trim(id("t"), 0, 2, TestCommands.byPurge())));
          case "reset" ->
              TestCommands.seekOffsets("g", "t", List.of(TestCommands.queueOffset(0, 5)));
          case "unsubscribe" -> TestCommands.endSubscription("g", "t");
          case "delete" -> TestCommands.deleteTopic("t");
          default ->
              TestCommands.trimQueues(
                  List.of(TestCommands.trim(id("t"), 0, 5, TestCommands.byDisk(0))));
        });
    passTo(2_000);

    assertEquals(left + 1, lag(RETRIES));
    assertEquals(0, queue(RETRIES).expired());
    assertEquals(0, script.view.heldCounts().waiting());
  }

  @Test
  void manyRetriesAreDroppedInStepsThatSpareALaterOne() {
    script.apply(batch("p", 2, run("t", 0, 300)));
    IntStream.range(0, 300).forEach(offset -> done(retry("t", offset, 1)));
    script.apply(TestCommands.seekOffsets("g", "t", List.of(TestCommands.queueOffset(0, 300))));
    done(retry("t", 299, 1));

    passTo(1);
    assertEquals(201, script.view.heldCounts().waiting());
    script.restart();
    IntStream.range(0, 5).forEach(step -> passTo(1_000));

    assertEquals(1, runs(RETRIES).size());
    assertEquals(Optional.of(Stage.DUE), stage(299));
    assertEquals(OptionalLong.empty(), script.view.nextDueMillis());
  }

  @Test
  void noCommitPassesAReservedRetryUntilItIsConsumedOrMoved() {
    IntStream.range(0, 3).forEach(offset -> done(retry("t", offset, 1)));
    passTo(1_000);
    done(TestCommands.markRetries("g", List.of(1L, 2L, 9L, -1L), false));

    commit(3);
    assertEquals(OptionalLong.of(1), script.view.committed("g", id(RETRIES), 0));
    done(TestCommands.markRetries("g", List.of(1L), true));
    commit(3);
    assertEquals(OptionalLong.of(2), script.view.committed("g", id(RETRIES), 0));

    passTo(16 * 60_000);
    commit(3);
    assertEquals(OptionalLong.of(3), script.view.committed("g", id(RETRIES), 0));
    assertPointsTo(2, 1, script.view.runs(id(RETRIES), 0, 3, 1).get(0));
  }

  private LogCommand handOver(String topic, String obstacle, Long... offsets) {
    return TestCommands.handOver("g", id(topic), 0, List.of(offsets), obstacle);
  }

  private static LogCommand filters(String... tags) {
    return TestCommands.setMemberFilters(
        "g", "t", Stream.of(tags).map(tag -> new FilterText(FilterText.Kind.TAG, tag)).toList());
  }

  private List<String> storedFilters() {
    long groupId = script.view.consumerGroup("g").orElseThrow().id();
    return script.view.memberFilters(id("t"), groupId).stream()
        .map(FilterText::expression)
        .toList();
  }

  @Test
  void aMessageThatIsHandedOverIsDueAtOnceAndOnlyOnce() {
    done(handOver("t", "", 3L, 3L, 1L, 9L, -1L));
    done(handOver("t", "", 1L, 3L));

    assertEquals(2, runs(RETRIES).size());
    var waits = new Failure(DeadLetterReason.NOT_HANDED_OVER, 0, "");
    assertPointsTo(new Source(id("t"), 0, 1, 0, waits), runs(RETRIES).get(0));
    assertPointsTo(new Source(id("t"), 0, 3, 0, waits), runs(RETRIES).get(1));
    assertEquals(Optional.of(Stage.DUE), stage(3));
  }

  @Test
  void aMessageThatCannotBeHandedOverBecomesOneDeadLetterThatSaysWhy() {
    done(handOver("t", "", 1L));
    for (int repeat = 0; repeat < 2; repeat++) {
      done(handOver(RETRIES, "it has left", 0L));
      done(handOver("t", "it has left", 2L));
    }

    var failure = new Failure(DeadLetterReason.NOT_HANDED_OVER, 0, "it has left");
    assertEquals(2, runs("%DLQ%g").size());
    assertPointsTo(new Source(id("t"), 0, 1, 0, failure), runs("%DLQ%g").get(0));
    assertEquals(Optional.of(Stage.DEAD_LETTER), stage(1));
    assertEquals(0, lag(RETRIES));
  }

  @Test
  void filtersAreStoredWhileTheyDifferAndForTenMinutesAfterTheirLastMember() {
    commitOriginals(0);
    done(filters("a"));
    assertEquals(List.of(), storedFilters());

    done(filters("a", "b"));
    done(filters("b"));
    passTo(9 * 60_000);
    script.restart();
    done(filters("b"));
    assertEquals(List.of("a", "b"), storedFilters());

    passTo(10 * 60_000);
    done(filters("b"));
    assertEquals(List.of(), storedFilters());
  }

  @Test
  void filtersAndHandOversAreBounded() {
    commitOriginals(0);
    String[] many = IntStream.range(0, 65).mapToObj(Integer::toString).toArray(String[]::new);
    Long[] offsets = LongStream.range(0, 257).boxed().toArray(Long[]::new);

    expectRejected(Rejection.TOO_MANY, script.apply(filters(many)));
    expectRejected(Rejection.TOO_MANY, script.apply(filters("a", "b".repeat(16_385))));
    expectRejected(Rejection.INVALID, script.apply(handOver("t", "", offsets)));
    expectRejected(Rejection.INVALID, script.apply(handOver("t", "x".repeat(201), 0L)));
  }

  @Test
  void filtersEndWithTheSubscription() {
    commitOriginals(0);
    done(filters("a", "b"));

    done(TestCommands.endSubscription("g", "t"));
    done(filters("a", "b"));

    assertEquals(List.of(), storedFilters());
  }

  @Test
  void levelSixHandsNothingOver() {
    var old = new StateScript().raisedTo(6);

    expectRejected(Rejection.FEATURE_LEVEL, old.apply(filters("a", "b")));
    expectRejected(Rejection.FEATURE_LEVEL, old.apply(handOver("t", "", 0L)));
  }

  @Test
  void aClientsDelayedCopyIsLagOfTheRetryTopic() {
    done(TestCommands.openGroupTopic("g", false));
    script.apply(batch("p", 2, StateScript.held(RETRIES, 0, 100, Placing.at(StateScript.time(5)))));

    assertEquals(1, queue(RETRIES).retrying());
    passTo(5);
    assertEquals(List.of(0L, 1L), List.of(queue(RETRIES).retrying(), lag(RETRIES)));
  }

  @Test
  void levelFiveKeepsNoIndexAndItsRetriesSurviveTheUpgrade() {
    var old = new StateScript().raisedTo(5);
    old.topic("t", 1);
    old.apply(batch("p", 1, run("t", 0, 1)));
    long topicId = old.view.topic("t").orElseThrow().id();
    old.apply(retry("t", 0, 1));
    old.apply(TestCommands.seekOffsets("g", "t", List.of(TestCommands.queueOffset(0, 1))));
    expectRejected(
        Rejection.FEATURE_LEVEL, old.apply(TestCommands.markRetries("g", List.of(0L), true)));
    assertEquals(Optional.empty(), old.view.retries("g").of(topicId, 0, 0));

    old.raised().at(1_000).apply(TestCommands.advanceTime());

    assertEquals(Stage.DUE, old.view.retries("g").of(topicId, 0, 0).orElseThrow().stage());
  }
}
