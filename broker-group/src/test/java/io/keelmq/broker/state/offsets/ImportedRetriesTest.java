package io.keelmq.broker.state.offsets;

import static io.keelmq.broker.state.testing.StateScript.batch;
import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static io.keelmq.broker.state.testing.StateScript.run;
import static io.keelmq.broker.state.testing.StateScript.time;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.leases.LeaseRowChecks;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.Missed.Cause;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.testing.LeaseScript;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.Trim;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** The group "g" is imported into the topic "t", which has two queues. */
class ImportedRetriesTest {
  private static final int MESSAGES = 20_000;
  private static final int RUN = MESSAGES / 5;
  private static final long MINUTE = 60_000;
  private static final long HOUR = 60 * MINUTE;

  private StateScript script = new StateScript().raised();
  private Subscription at;

  @BeforeEach
  void fill() {
    script.topic("t", 2);
    for (int i = 1; i <= 5; i++) {
      script.apply(batch("filler", i, run("t", 0, RUN), run("t", 1, 1)));
    }
    done(
        TestCommands.createConsumerGroup(
            "g", new ConsumerGroupSettings(ConsumptionKind.LEASE, false, 5, true)));
    at = new Subscription(script.view.topic("t").orElseThrow().id(), group().id(), 0);
  }

  /** Below feature level 7, a retry keeps its message. */
  private void beginAgainAtLevelSix() {
    script = new StateScript().raisedTo(6);
    fill();
  }

  @AfterEach
  void checkRows() {
    LeaseRowChecks.check(script.tables);
  }

  private void done(LogCommand command) {
    expect(Reply.Done.class, script.apply(command));
  }

  private StateRecords.ConsumerGroup group() {
    return script.view.consumerGroup("g").orElseThrow();
  }

  private static LogCommand offset(long offset) {
    return TestCommands.importOffsets("g", "t", List.of(TestCommands.queueOffset(0, offset)));
  }

  private static LogCommand retries(long from, int count, int attempts) {
    return TestCommands.importRetries(
        "g",
        "t",
        0,
        LongStream.range(from, from + count)
            .mapToObj(offset -> TestCommands.importedRetry(offset, attempts, time(5_000), 0))
            .toList());
  }

  private static LogCommand begin(ConsumptionKind kind) {
    return kind == ConsumptionKind.LEASE
        ? TestCommands.subscribeGroup("g", "t")
        : TestCommands.startOffsets("g", "t", 0);
  }

  private void passTo(long millis) {
    script.at(millis);
    while (script.view.nextDueMillis().orElse(Long.MAX_VALUE) <= time(millis)) {
      done(TestCommands.advanceTime());
    }
  }

  private List<Long> positions() {
    return script.view.progress(group(), at.topicId()).stream()
        .map(StateRecords.Progress::committedOffset)
        .toList();
  }

  /** The retries that a consumer would get, as "offset/attempts". */
  private List<String> due() {
    if (group().kind() == ConsumptionKind.LEASE) {
      return script.view.ready(at.groupId(), at.topicId(), 0, 0, MESSAGES).stream()
          .map(batch -> batch.offsets().first() + "/" + batch.attempt())
          .toList();
    }
    return script.view.topic("%RETRY%g").stream()
        .flatMap(topic -> script.view.runs(topic.id(), 0, 0, MESSAGES).stream())
        .map(run -> run.source().orElseThrow())
        .map(source -> source.offset() + "/" + source.reconsumeTimes())
        .toList();
  }

  @ParameterizedTest
  @EnumSource
  void theFirstConsumerDecidesTheKindAndEndsTheImportOfOffsets(ConsumptionKind kind) {
    List.of(3, 9, 7).forEach(next -> done(offset(next)));

    done(begin(kind));

    expectRejected(Rejection.NOT_IMPORTING, script.apply(offset(8)));
    assertEquals(kind, group().kind());
    assertEquals(List.of(7L, 0L), positions());
  }

  @Test
  void aReaderTakesTheGroupWithItsFirstCommit() {
    done(offset(7));

    done(TestCommands.commitOffsets("g", "t", 0, List.of(TestCommands.queueOffset(1, 2))));

    assertEquals(List.of(7L, 2L), positions());
  }

  @Test
  void aGroupThatWasDeclaredWithKindOffsetCanLease() {
    done(
        TestCommands.convertConsumerGroup(
            "g", ConsumerGroupSettings.of(ConsumptionKind.OFFSET), List.of()));
    done(offset(7));

    done(begin(ConsumptionKind.LEASE));

    assertEquals(List.of(7L, 0L), positions());
  }

  @Test
  void aUseOfAnotherTopicDecidesTheKindAndAConversionKeepsTheImport() {
    done(offset(7));
    done(retries(2, 1, 3));
    script.topic("u", 1);
    done(TestCommands.subscribeGroup("g", "u"));
    expectRejected(
        Rejection.CONSUMER_GROUP_KIND_CONFLICT, script.apply(begin(ConsumptionKind.OFFSET)));

    done(
        TestCommands.convertConsumerGroup(
            "g", ConsumerGroupSettings.of(ConsumptionKind.OFFSET), List.of("t")));

    passTo(5_000);
    assertEquals(List.of(7L, 0L), positions());
    assertEquals(List.of("2/3"), due());
  }

  @ParameterizedTest
  @EnumSource
  void retriesComeOnceAndOnTimeFromBeforeAndAfterTheBeginning(ConsumptionKind kind) {
    done(offset(7));
    List.of(2, 3, 3, 1).forEach(attempts -> done(retries(2, 1, attempts)));
    assertEquals(OptionalLong.empty(), script.view.nextDueMillis());

    Outcome begun = script.restart().outcome(Optional.empty(), begin(kind));
    assertTrue(begun.effects().contains(new Effect.DueAt(time(0))));
    passTo(1);
    done(retries(2, 2, 3));

    passTo(4_999);
    assertEquals(List.of(), due());
    passTo(5_000);
    assertEquals(List.of("2/3", "3/3"), due());
  }

  @Test
  void aLeaseGroupGetsOneMoreAttemptAndNoCopyOfAnUnreadMessage() {
    done(offset(7));
    done(retries(6, 2, 99));

    done(begin(ConsumptionKind.LEASE));
    passTo(1);
    passTo(5_000);

    assertEquals(List.of("6/4"), due());
  }

  @Test
  void aRetryLocksItsMessageGroup() {
    var story = new LeaseScript(script, true, 5);
    story.send(8, 8, 8);
    story.seek(2);
    done(
        TestCommands.importRetries(
            "billing",
            "orders",
            0,
            List.of(
                TestCommands.importedRetry(0, 2, time(50), 8),
                TestCommands.importedRetry(1, 1, 0, 8))));
    passTo(1);

    assertEquals(List.of(), story.grantTo(3));
    passTo(50);
    Reply.Lease first = story.grantReady().get(0);
    assertEquals(List.of(OffsetSet.of(0), 3), List.of(first.offsets(), first.attempt()));
    story.ack(first.id());
    assertEquals(1, story.grantReady().get(0).offsets().first());
  }

  @ParameterizedTest
  @EnumSource
  void retentionKeepsARetryUntilItsGroupHasIt(ConsumptionKind kind) {
    beginAgainAtLevelSix();
    importARetryAndExpireAll();
    passTo(HOUR);
    assertEquals(RUN, firstOffset());

    done(begin(kind));
    passTo(HOUR + 1);
    passTo(2 * HOUR);

    assertEquals(List.of(RUN + 2 + "/3"), due());
    assertEquals(kind == ConsumptionKind.LEASE ? RUN : MESSAGES, firstOffset());
  }

  @Test
  void retentionContinuesWhenALeaseGroupHasSettledItsRetry() {
    beginAgainAtLevelSix();
    var story = new LeaseScript(script, false, 5);
    story.sendPlain(3);
    story.seek(3);
    done(
        TestCommands.importRetries(
            "billing", "orders", 0, List.of(TestCommands.importedRetry(1, 1, 0, 0))));
    script.apply(TestCommands.alterTopic("orders", OptionalInt.empty(), OptionalLong.of(MINUTE)));
    passTo(HOUR);
    story.nack(story.grantReady().get(0).id(), HOUR);
    passTo(2 * HOUR);
    Reply.Lease last = story.grantReady().get(0);
    assertEquals(List.of(OffsetSet.of(1), 3), List.of(last.offsets(), last.attempt()));

    story.ack(last.id());
    passTo(2 * HOUR + MINUTE);

    assertEquals(3, script.view.bounds(story.topicId(), 0).firstOffset());
  }

  @ParameterizedTest
  @MethodSource("dropsOfRetries")
  void retentionContinuesWhenTheRetriesAreDropped(List<LogCommand> commands) {
    beginAgainAtLevelSix();
    importARetryAndExpireAll();
    passTo(HOUR);

    for (LogCommand command : commands) {
      assertEquals(RUN, firstOffset());
      script.apply(command);
      passTo(HOUR);
    }
    passTo(HOUR + MINUTE);

    assertEquals(MESSAGES, firstOffset());
    byte[] kept = Keys.keptMessages(at.topicId(), 0);
    assertEquals(List.of(), script.tables.range(Table.CATALOG, kept, Keys.after(kept), 1));
  }

  static List<List<LogCommand>> dropsOfRetries() {
    LogCommand lease = begin(ConsumptionKind.LEASE);
    return List.of(
        List.of(TestCommands.endSubscription("g", "t")),
        List.of(TestCommands.deleteConsumerGroup("g")),
        List.of(lease, TestCommands.endSubscription("g", "t")),
        List.of(lease, TestCommands.deleteConsumerGroup("g")),
        List.of(
            lease, TestCommands.seekOffsets("g", "t", List.of(TestCommands.queueOffset(0, RUN)))));
  }

  @Test
  void aSizeLimitKeepsARetryAndAPurgeDoesNot() {
    beginAgainAtLevelSix();
    done(offset(MESSAGES));
    done(retries(RUN + 2, 1, 3));
    script.apply(
        TestCommands.alterTopic(
            "t", OptionalInt.empty(), OptionalLong.empty(), OptionalLong.of(1)));

    trim(3 * RUN, TestCommands.bySize(1));
    assertEquals(RUN, firstOffset());
    trim(2 * RUN, TestCommands.byPurge());
    trim(3 * RUN, TestCommands.bySize(1));
    assertEquals(3 * RUN, firstOffset());
  }

  @Test
  void aRetryOfAGroupThatNeverStartsExpiresAndIsCounted() {
    importARetryAndExpireAll();
    done(retries(0, 100, 1));

    passTo(HOUR);
    passTo(HOUR + MINUTE);

    assertEquals(MESSAGES, firstOffset());
    assertEquals(0, script.view.importedRetries(at));
    assertEquals(101 + 5, missed(Cause.RETENTION), "the retries, and the unread queue 1");
  }

  @ParameterizedTest
  @EnumSource
  void aSizeLimitDeletesTheMessageOfARetryWhichCountsOnce(ConsumptionKind kind) {
    done(offset(RUN + 1));
    done(retries(RUN, 2, 3));
    script.apply(
        TestCommands.alterTopic(
            "t", OptionalInt.empty(), OptionalLong.empty(), OptionalLong.of(1)));

    trim(2 * RUN, TestCommands.bySize(1));
    done(begin(kind));
    passTo(1);
    passTo(MINUTE);

    assertEquals(2 * RUN, firstOffset());
    assertEquals(List.of(), due());
    assertEquals(RUN, missed(Cause.SIZE));
  }

  @ParameterizedTest
  @EnumSource
  void aRetryThatItsGroupHasGotHoldsNoOtherMessage(ConsumptionKind kind) {
    importARetryAndExpireAll();
    done(begin(kind));
    passTo(1);

    passTo(HOUR);
    passTo(HOUR + MINUTE);

    assertEquals(MESSAGES, firstOffset());
    // A retry topic keeps the message by itself, and a lease group refers to the queue.
    boolean isKept = kind == ConsumptionKind.OFFSET;
    assertEquals(isKept ? List.of(RUN + 2 + "/3") : List.of(), due());
    assertEquals(5 + (isKept ? 0 : 1), missed(Cause.RETENTION));
  }

  @Test
  void theUpgradeEndsTheWaitOfRetention() {
    beginAgainAtLevelSix();
    importARetryAndExpireAll();
    passTo(HOUR);

    script.raised();
    passTo(2 * HOUR);
    passTo(2 * HOUR + MINUTE);

    assertEquals(MESSAGES, firstOffset());
    assertEquals(1, missed(Cause.RETENTION));
  }

  private long missed(Cause cause) {
    return script.view.missed(at.groupId(), at.topicId()).of(cause);
  }

  private void importARetryAndExpireAll() {
    done(offset(MESSAGES));
    done(retries(RUN + 2, 1, 3));
    script.apply(TestCommands.alterTopic("t", OptionalInt.empty(), OptionalLong.of(MINUTE)));
  }

  private void trim(long toOffset, Trim reason) {
    done(TestCommands.trimQueues(List.of(TestCommands.trim(at.topicId(), 0, toOffset, reason))));
  }

  private long firstOffset() {
    return script.view.bounds(at.topicId(), 0).firstOffset();
  }

  @Test
  void retriesBeyondALimitAreRefusedOrWait() {
    done(TestCommands.setLimits("pending-per-topic", 150));
    done(offset(MESSAGES));
    done(retries(0, 100, 1));
    done(retries(50, 100, 1));
    expectRejected(Rejection.LIMIT_REACHED, script.apply(retries(150, 1, 1)));
    done(begin(ConsumptionKind.OFFSET));
    passTo(1);

    done(retries(150, 1, 1));
    passTo(2);

    assertEquals(1, script.view.importedRetries(at));
    passTo(5_000);
    passTo(20_000);
    assertEquals(151, due().size());
  }

  @Test
  void retriesLeaveHalfOfTheBatchesToNewMessages() {
    done(offset(MESSAGES));
    int half = Limits.MAX_BATCHES_PER_QUEUE / 2;
    for (int from = 0; from <= half; from += 100) {
      done(retries(from, 100, 1));
    }

    done(begin(ConsumptionKind.LEASE));
    passTo(5_000);

    assertEquals(100, script.view.importedRetries(at));
    done(TestCommands.endSubscription("g", "t"));
    assertNothingIsLeftBut(1);
  }

  @Test
  void refusesWhatItCannotDeliver() {
    expectRejected(Rejection.NOT_IMPORTING, script.apply(retries(0, 1, 1)));
    expectRejected(Rejection.OFFSET_OUT_OF_RANGE, script.apply(offset(MESSAGES + 1)));
    done(offset(7));
    long digest = script.state().applied().digest();

    expectRejected(Rejection.OFFSET_OUT_OF_RANGE, script.apply(retries(MESSAGES - 1, 2, 1)));
    expectRejected(Rejection.OFFSET_OUT_OF_RANGE, script.apply(retries(-1, 2, 1)));
    expectRejected(Rejection.INVALID, script.apply(retries(0, 1, 0)));
    expectRejected(Rejection.INVALID, script.apply(retries(0, 101, 1)));
    expectRejected(Rejection.FEATURE_LEVEL, new StateScript().raisedTo(5).apply(offset(0)));
    assertEquals(digest, script.state().applied().digest());
  }

  @ParameterizedTest
  @MethodSource("removals")
  void aRemovalLeavesNoRowAndNoUse(LogCommand removal) {
    done(offset(7));
    done(retries(0, 100, 1));
    done(retries(100, 100, 1));

    done(removal);

    assertNothingIsLeftBut(0);
    assertEquals(Optional.empty(), script.view.refusesOffsets("g"));
  }

  static List<LogCommand> removals() {
    return List.of(
        TestCommands.endSubscription("g", "t"),
        TestCommands.deleteConsumerGroup("g"),
        TestCommands.deleteTopic("t"));
  }

  private void assertNothingIsLeftBut(int rows) {
    passTo(60_000);
    assertEquals(rows, script.tables.range(Table.LEASES, new byte[0], new byte[] {-1}, 10).size());
  }
}
