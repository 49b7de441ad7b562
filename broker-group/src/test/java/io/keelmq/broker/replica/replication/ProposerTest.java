package io.keelmq.broker.replica.replication;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.error.RaftError;
import io.keelmq.broker.Proposal;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.ProposalOutcome.Reason;
import io.keelmq.broker.memory.MemoryShare;
import io.keelmq.broker.state.codec.LogEntryBytes;
import io.keelmq.broker.state.codec.LogEntryBytes.Decoded;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.BodyAddress;
import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.testing.MapTables;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.server.Scheduler;
import io.keelmq.testing.Progress;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.SettleLeases;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ProposerTest {

  private static final long LIMIT = 4L * Proposer.MAX_COMMAND_BYTES;

  /** The tasks passed to Raft. They complete only when the test completes them. */
  private final List<Task> raft = Collections.synchronizedList(new ArrayList<>());

  private final List<ProposalOutcome> outcomes = Collections.synchronizedList(new ArrayList<>());
  private final Replies replies = new Replies("test", Scheduler.SYSTEM);
  private volatile boolean raftFails;
  private volatile boolean awaitsClocks;
  private Optional<String> noSpace = Optional.empty();
  private volatile long lastSentNanos;
  private MapTables tables = new MapTables();
  private Proposer proposer;

  @BeforeEach
  void begin() {
    proposer = proposer();
  }

  private Proposer proposer() {
    var clock = new LogClock(0, InstantSource.fixed(Instant.ofEpochMilli(1_000)), () -> 0);
    var made =
        new Proposer(
            "test",
            task -> {
              if (raftFails) {
                throw new IllegalStateException("broken");
              }
              lastSentNanos = System.nanoTime();
              raft.add(task);
            },
            clock,
            replies,
            new StateView(tables),
            new MemoryShare(LIMIT),
            () -> noSpace,
            () -> awaitsClocks,
            Scheduler.SYSTEM);
    made.start();
    return made;
  }

  @AfterEach
  void end() throws InterruptedException {
    proposer.stop();
    replies.stop();
  }

  @Test
  void sendsOneFullBatchAtATimeWhileAFollowerCatchesUp() {
    proposer.lead(7);
    proposer.slowDown(true);
    for (int i = 0; i < 4; i++) {
      propose(Proposer.SLOW_WINDOW_BYTES);
    }

    applied(0);

    await().during(Duration.ofMillis(200)).atMost(30, SECONDS).until(() -> raft.size() == 2);
    proposer.slowDown(false);
    awaitEntries(4);
  }

  @Test
  void commandsThatAwaitTheClocksFollowTheCommandThatSetsTheTime() throws InterruptedException {
    proposer.stop();
    tables = new StateScript().raised().tables;
    proposer = proposer();
    awaitsClocks = true;
    proposer.lead(7);
    propose(100);
    var follow = TestCommands.followClocks(0, 60_000, OptionalLong.of(1));
    proposer.propose(new Proposal(Optional.empty(), follow, List.of(), outcomes::add));

    awaitsClocks = false;
    proposer.resume();

    awaitEntries(1);
    assertEquals(2, decoded(0).commands().size());
    assertEquals(follow, decoded(0).commands().get(0).command());
  }

  @Test
  void sendsAtOnceWhenIdle() {
    proposer.lead(7);

    propose(100);

    awaitEntries(1);
    assertEquals(7, raft.get(0).getExpectedTerm());
    assertEquals(1, decoded(0).commands().size());
  }

  @Test
  void refusesBodiesAndNothingElseWhileDisksAreFull() {
    proposer.lead(7);
    noSpace = Optional.of("full");

    propose(100);
    var refused = assertInstanceOf(ProposalOutcome.NotProposed.class, outcomes.get(0));
    assertEquals(ProposalOutcome.Reason.DISK_FULL, refused.reason());
    assertEquals(1, proposer.refusedForFullDisk());
    proposer.propose(
        new Proposal(Optional.empty(), TestCommands.deleteTopic("old"), List.of(), outcomes::add));
    awaitEntries(1);
    proposeRelocation(100);
    // The disk check accepts the relocation. It fails for another reason: the group has a lower
    // feature level.
    var other = assertInstanceOf(ProposalOutcome.NotProposed.class, outcomes.get(1));
    assertEquals(ProposalOutcome.Reason.FEATURE_LEVEL, other.reason());
    assertEquals(1, proposer.refusedForFullDisk());

    noSpace = Optional.empty();
    propose(100);
    awaitEntries(2);
  }

  @Test
  void proposesNothingThatTheGroupsLevelDoesNotAllow() {
    proposer.lead(7);

    raise(3);
    var refused = assertInstanceOf(ProposalOutcome.NotProposed.class, outcomes.get(0));
    assertEquals(Reason.FEATURE_LEVEL, refused.reason());
    assertTrue(refused.message().contains("needs feature level 2, this group is at 1"));
    raise(2);

    awaitEntries(1);
    assertEquals(
        TestCommands.raiseLevel(2, "x"), decoded(0).commands().get(0).command(), "and no other");
  }

  private void raise(int level) {
    proposer.propose(
        new Proposal(
            Optional.empty(), TestCommands.raiseLevel(level, "x"), List.of(), outcomes::add));
  }

  @Test
  void gathersBehindEntriesInFlightInTheOrderOfArrival() {
    proposer.lead(7);
    fillPartialWindow();
    int gathered = 50;
    for (int i = 0; i < gathered; i++) {
      propose(100 + i);
    }

    applied(0);

    awaitEntries(PartialBatches.WINDOW + 1);
    var batch = decoded(PartialBatches.WINDOW).commands();
    assertEquals(
        IntStream.range(100, 100 + gathered).boxed().toList(),
        batch.stream().map(one -> bytesOf(one.command())).toList());
  }

  @Test
  void aFewCommandsDoNotFollowMany() {
    proposer.lead(7);
    fillPartialWindow();
    IntStream.range(0, 20).forEach(i -> propose(1));
    IntStream.range(0, PartialBatches.WINDOW).forEach(this::applied);
    awaitEntries(PartialBatches.WINDOW + 1);

    IntStream.range(0, 19).forEach(i -> propose(1));

    awaitEntries(PartialBatches.WINDOW + 2);
    assertEquals(19, decoded(PartialBatches.WINDOW + 1).commands().size());
  }

  @Test
  void sendsFullBatchesThoughPartialOnesWait() {
    proposer.lead(7);
    fillPartialWindow();

    for (int i = 0; i < 40; i++) {
      propose(4_000);
    }

    awaitEntries(PartialBatches.WINDOW + 2);
    for (int i = PartialBatches.WINDOW; i < PartialBatches.WINDOW + 2; i++) {
      assertTrue(raft.get(i).getData().remaining() <= Proposer.BATCH_BYTES + 100);
      assertTrue(decoded(i).commands().size() >= 15);
    }
  }

  @Test
  void sendsALargeCommandAlone() {
    proposer.lead(7);
    fillPartialWindow();

    propose(10);
    propose(8 << 20);
    propose(10);
    applied(0);
    applied(1);
    applied(2);

    awaitEntries(PartialBatches.WINDOW + 3);
    assertEquals(1, decoded(PartialBatches.WINDOW + 1).commands().size());
    assertTrue(raft.get(PartialBatches.WINDOW + 1).getData().remaining() > 8 << 20);
  }

  @Test
  void putsNothingIntoAnotherTermThanItWasDecidedIn() {
    proposer.lead(7);
    fillPartialWindow();
    proposeInTerm(7);
    proposeInTerm(6);
    assertEquals(
        ProposalOutcome.Reason.NOT_LEADER,
        ((ProposalOutcome.NotProposed) outcomes.get(0)).reason(),
        "it comes too late");

    proposer.follow();
    proposer.lead(8);
    applied(0);

    Progress.untilEquals(3, outcomes::size);
    assertTrue(
        outcomes.stream()
            .anyMatch(outcome ->
                outcome instanceof ProposalOutcome.NotProposed refused
                    && refused.message().contains("lead")),
        "it waited while another term began");
    assertEquals(PartialBatches.WINDOW, raft.size());
  }

  private void proposeInTerm(long term) {
    proposer.propose(
        new Proposal(
            Optional.empty(),
            TestCommands.advanceTime(),
            List.of(),
            outcomes::add,
            OptionalLong.of(term)));
  }

  @Test
  void continuesAfterAnEntryThatCannotBeSent() {
    proposer.lead(7);
    raftFails = true;
    propose(10);
    Progress.untilEquals(1, outcomes::size);
    assertInstanceOf(ProposalOutcome.Unknown.class, outcomes.get(0));

    raftFails = false;
    propose(10);

    awaitEntries(1);
  }

  @Test
  void notifiesTheOthersOfAnEntryWhenOneCallerFails() {
    var done = new ArrayList<PendingCommand>();
    for (int i = 0; i < 2; i++) {
      boolean fails = i == 0;
      done.add(
          new PendingCommand(
              new Proposal(
                  Optional.empty(),
                  TestCommands.advanceTime(),
                  List.of(),
                  outcome -> {
                    if (fails) {
                      throw new IllegalStateException("broken");
                    }
                    outcomes.add(outcome);
                  })));
    }

    new EntryInFlight(done, 0, (entry, report) -> report.run())
        .applied(1, List.of(new Reply.Done(), new Reply.Done()));

    assertEquals(List.of(new ProposalOutcome.Applied(1, new Reply.Done())), outcomes);
  }

  @Test
  void refusesACommandThatNoEntryCanHold() {
    proposer.lead(7);

    propose(Proposer.MAX_COMMAND_BYTES);

    assertEquals(Reason.TOO_LARGE, refused(0));
    assertEquals(0, proposer.bytesInFlight());
  }

  @Test
  void refusesMoreThanMayBeInFlightAndRecovers() {
    proposer.lead(7);
    int size = 8 << 20;
    int fit = (int) (LIMIT / size);
    for (int i = 0; i < fit; i++) {
      propose(size);
    }

    propose(size);

    assertEquals(Reason.OVERLOADED, refused(0));
    assertEquals(1, proposer.overloads());
    awaitEntries(fit);
    applied(0);
    // The reply thread releases the bytes after it has delivered the answer.
    Progress.until(() -> proposer.bytesInFlight() + size, found -> found <= LIMIT);
    propose(size);
    awaitEntries(fit + 1);
  }

  @Test
  void endsQueuedCommandsAsNotProposedWhenLeadershipIsLost() {
    proposer.lead(7);
    fillPartialWindow();
    propose(1);
    propose(2);

    proposer.follow();
    fail(0, new Status(RaftError.EPERM, "Leader stepped down"));

    awaitOutcomes(3);
    assertInstanceOf(ProposalOutcome.Unknown.class, outcomes.get(0));
    assertEquals(Reason.NOT_LEADER, refused(1));
    assertEquals(Reason.NOT_LEADER, refused(2));
  }

  @Test
  void endsWhatRaftNeverAnsweredAsUnknown() throws Exception {
    proposer.lead(7);
    fillPartialWindow();
    propose(1);

    proposer.stop();
    proposer.abandon();

    awaitOutcomes(PartialBatches.WINDOW + 1);
    assertEquals(
        PartialBatches.WINDOW,
        outcomes.stream().filter(ProposalOutcome.Unknown.class::isInstance).count());
    propose(1);
    awaitOutcomes(PartialBatches.WINDOW + 2);
    assertEquals(Reason.SHUTTING_DOWN, refused(PartialBatches.WINDOW + 1));
  }

  @Test
  void notifiesEachCallerOnce() {
    proposer.lead(7);
    propose(1);
    awaitEntries(1);

    applied(0);
    fail(0, new Status(RaftError.EPERM, "Leader stepped down"));
    proposer.abandon();

    awaitOutcomes(1);
    assertInstanceOf(ProposalOutcome.Applied.class, outcomes.get(0));
    Progress.untilEquals(0, proposer::bytesInFlight);
    assertEquals(1, outcomes.size());
  }

  @Test
  void refusesRecordsThatAreNotThoseOfTheRuns() {
    proposer.lead(7);

    assertThrows(
        IllegalArgumentException.class,
        () ->
            proposer.propose(
                new Proposal(
                    Optional.empty(), send(10), List.of(ByteBuffer.allocate(9)), o -> {})));
  }

  @Test
  void sendsALargeSettlementAloneOnlyAfterWaitingForAnotherCommand() {
    proposer.lead(7);
    long began = System.nanoTime();

    proposer.propose(settlement(PendingCommand.LARGE_SETTLEMENT));

    awaitEntries(1);
    assertTrue(lastSentNanos - began >= Proposer.SHARING_NANOS);
    assertTrue(decoded(0).commands().get(0).command().hasSettleLeases());
  }

  @Test
  void aSmallSettlementWaitsForOtherCommandsOnlyIfItsCallerAllowsIt() {
    var allowed =
        new Proposal(
            Optional.empty(),
            settlement(1).command(),
            List.of(),
            outcomes::add,
            OptionalLong.empty(),
            /* mayWait= */ true);

    assertTrue(new PendingCommand(allowed).mayWait());
    assertTrue(new PendingCommand(settlement(PendingCommand.LARGE_SETTLEMENT)).mayWait());
    assertFalse(new PendingCommand(settlement(PendingCommand.LARGE_SETTLEMENT - 1)).mayWait());
  }

  @Test
  void commandsThatAreProposedTogetherShareAnEntry() {
    proposer.lead(7);

    proposer.proposeAll(Collections.nCopies(500, settlement(1)));

    awaitEntries(1);
    assertEquals(500, decoded(0).commands().size());
  }

  private Proposal settlement(int messages) {
    var offsets = new OffsetSet.Builder();
    offsets.add(0, messages);
    var ack = TestCommands.settlement(SettleLeases.Kind.ACK, new LeaseId(1, 0), offsets.build(), 0);
    return new Proposal(
        Optional.empty(),
        TestCommands.settleLeases("g", "t", 0, 0, List.of(ack)),
        List.of(),
        outcomes::add);
  }

  private void fillPartialWindow() {
    for (int i = 0; i < PartialBatches.WINDOW; i++) {
      propose(1);
      // Waits, so that each command gets its own entry.
      awaitEntries(i + 1);
    }
  }

  private void propose(int bytes) {
    proposer.propose(
        new Proposal(
            Optional.empty(), send(bytes), List.of(ByteBuffer.allocate(bytes)), outcomes::add));
  }

  private void proposeRelocation(int bytes) {
    var body =
        TestCommands.body(
            new BodyAddress(1, 0), bytes, List.of(TestCommands.runKey(1, 0, 0)), List.of());
    proposer.propose(
        new Proposal(
            Optional.empty(),
            TestCommands.relocateBodies(List.of(body)),
            List.of(ByteBuffer.allocate(bytes)),
            outcomes::add));
  }

  private static LogCommand send(int bytes) {
    return TestCommands.sendMessages(
        TestCommands.producerSequence("p", 1, 1),
        List.of(TestCommands.run("t", 0, 1, 0, bytes, List.of())));
  }

  private static int bytesOf(LogCommand command) {
    return command.getSendMessages().getRuns(0).getRecordBytes();
  }

  private Decoded decoded(int entry) {
    return LogEntryBytes.decode(1, raft.get(entry).getData());
  }

  private void awaitEntries(int count) {
    Progress.until(raft::size, found -> found >= count);
  }

  private void awaitOutcomes(int count) {
    Progress.until(outcomes::size, found -> found >= count);
  }

  private Reason refused(int outcome) {
    return assertInstanceOf(ProposalOutcome.NotProposed.class, outcomes.get(outcome)).reason();
  }

  private void applied(int entry) {
    awaitEntries(entry + 1);
    var inFlight = (EntryInFlight) raft.get(entry).getDone();
    inFlight.applied(entry + 1, Collections.nCopies(inFlight.commands().size(), new Reply.Done()));
  }

  private void fail(int entry, Status status) {
    raft.get(entry).getDone().run(status);
  }
}
