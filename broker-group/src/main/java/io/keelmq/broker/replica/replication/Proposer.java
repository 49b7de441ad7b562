package io.keelmq.broker.replica.replication;

import com.alipay.sofa.jraft.entity.Task;
import io.keelmq.broker.Proposal;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.ProposalOutcome.NotProposed;
import io.keelmq.broker.ProposalOutcome.Reason;
import io.keelmq.broker.memory.MemoryShare;
import io.keelmq.broker.state.codec.LogEntryBytes;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.CommandLevels;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.common.Sizes;
import io.keelmq.server.Scheduler;
import io.keelmq.v1.log.LogCommand;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Group commit: batches commands into entries and passes them to Raft, in the order in which they
 * arrive.
 *
 * <p>An idle proposer sends a command at once. Otherwise commands are collected, and a batch is
 * sent when it is full or when {@link PartialBatches} allows it. One dedicated thread encodes
 * entries and calls Raft; it may wait for the lock of the Raft node. Any thread may propose. The
 * lock guards the queue and the counts; no callback runs under it.
 */
public final class Proposer {

  private static final Logger LOG = LoggerFactory.getLogger(Proposer.class);

  /** A batch is sent when it has this many bytes. */
  static final int BATCH_BYTES = 64 << 10;

  /** The maximum size of a command: the largest request, and space for its header. */
  static final int MAX_COMMAND_BYTES = (8 << 20) + (1 << 20);

  /** Entries in flight at which full batches wait too; JRaft queues twice as many. */
  static final int FULL_WINDOW = 1_024;

  /**
   * Bytes in flight at which all batches wait while a follower catches up. That follower gets
   * several requests at a time.
   */
  static final int SLOW_WINDOW_BYTES = 240 << 10;

  /** How long commands that {@link PendingCommand#mayWait} wait for one that may not. */
  static final long SHARING_NANOS = TimeUnit.MILLISECONDS.toNanos(3);

  private static final long CLOSE_MILLIS = 5_000;

  private final Consumer<Task> raft;
  private final LogClock clock;
  private final Replies replies;
  private final StateView state;
  private final MemoryShare memory;
  private final Supplier<Optional<String>> diskFull;
  private final BooleanSupplier awaitsClocks;
  private final PartialBatches partial = new PartialBatches();
  private final Thread thread;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition work = lock.newCondition();
  private final Deque<PendingCommand> queue = new ArrayDeque<>();
  private long queuedBytes;
  private int queuedWeight;
  private long sentBytes;
  private boolean slow;
  private boolean closing;

  /** The term in which commands are accepted; 0 while this replica does not lead. */
  private volatile long term;

  private final Set<EntryInFlight> inFlight = ConcurrentHashMap.newKeySet();
  private final LongAdder commandsSent = new LongAdder();
  private final LongAdder entriesSent = new LongAdder();
  private final LongAdder bytesSent = new LongAdder();
  private final LongAdder overloads = new LongAdder();
  private final LongAdder refusedForFullDisk = new LongAdder();

  /**
   * @param name of the replica, for the thread
   * @param raft appends an entry, or fails it
   * @param memory for commands that were accepted and not yet answered
   * @param diskFull why no message bodies may be stored at the moment; empty if they may
   * @param awaitsClocks see {@link TimeKeeper#isWaiting}; {@link #resume} must follow its end
   */
  public Proposer(
      String name,
      Consumer<Task> raft,
      LogClock clock,
      Replies replies,
      StateView state,
      MemoryShare memory,
      Supplier<Optional<String>> diskFull,
      BooleanSupplier awaitsClocks,
      Scheduler scheduler) {
    this.raft = raft;
    this.clock = clock;
    this.replies = replies;
    this.state = state;
    this.memory = memory;
    this.diskFull = diskFull;
    this.awaitsClocks = awaitsClocks;
    this.thread = scheduler.thread("raft-proposer-" + name, this::run);
  }

  public void start() {
    thread.start();
  }

  /** See {@link io.keelmq.broker.Replica#propose}. */
  public void propose(Proposal proposal) {
    proposeAll(List.of(proposal));
  }

  /** See {@link io.keelmq.broker.Replica#proposeAll}. */
  public void proposeAll(List<Proposal> proposals) {
    var admitted = new ArrayList<PendingCommand>(proposals.size());
    try {
      for (Proposal proposal : proposals) {
        admit(proposal, admitted);
      }
    } finally {
      // Also if a later proposal throws: these own memory, and their callers wait.
      if (!enqueue(admitted)) {
        for (PendingCommand command : admitted) {
          memory.release(command.bytes());
          command.complete(new NotProposed(Reason.SHUTTING_DOWN, "this replica is shutting down"));
        }
      }
    }
  }

  /** Refuses a proposal, or acquires its memory and adds it to the list. */
  private void admit(Proposal proposal, List<PendingCommand> admitted) {
    long now = term;
    if (now == 0 || proposal.isOfAnotherTerm(now)) {
      proposal.done().accept(notLeader());
      return;
    }
    if (!proposal.records().isEmpty() && !proposal.command().hasRelocateBodies()) {
      // Only new bodies are refused. Commands that settle or delete messages need little space and
      // may free some. Relocations are proposed only if they free space.
      Optional<String> full = diskFull.get();
      if (full.isPresent()) {
        refusedForFullDisk.increment();
        proposal.done().accept(new NotProposed(Reason.DISK_FULL, full.get()));
        return;
      }
    }
    int level = CommandLevels.needed(proposal.command());
    if (level > LevelRange.FIRST && !state.features().reaches(level)) {
      // Replicas that cannot read the command would stop.
      proposal.done().accept(levelTooLow(level, state.features().level()));
      return;
    }
    var command = new PendingCommand(proposal);
    if (command.bytes() > MAX_COMMAND_BYTES) {
      command.complete(
          new NotProposed(
              Reason.TOO_LARGE,
              "the command takes %s in the log, at most %s are allowed: send fewer messages at once"
                  .formatted(
                      Sizes.beyond(command.bytes(), MAX_COMMAND_BYTES),
                      Sizes.text(MAX_COMMAND_BYTES))));
      return;
    }
    if (!memory.tryAcquire(command.bytes())) {
      overloads.increment();
      command.complete(
          new NotProposed(
              Reason.OVERLOADED,
              "%s are being stored already: try again when some are answered"
                  .formatted(Sizes.text(memory.usedBytes()))));
      return;
    }
    admitted.add(command);
  }

  private boolean enqueue(List<PendingCommand> commands) {
    lock.lock();
    try {
      if (closing) {
        return false;
      }
      for (PendingCommand command : commands) {
        if (command.proposal().command().hasFollowClocks()) {
          // The commands that wait get the new time.
          queue.addFirst(command);
        } else {
          queue.add(command);
        }
        queuedBytes += command.bytes();
        queuedWeight += command.weight();
      }
      if (maySend()) {
        work.signal();
      }
      return true;
    } finally {
      lock.unlock();
    }
  }

  /** Guarded by the lock. */
  private boolean maySend() {
    return !queue.isEmpty()
        && !(term != 0 && awaitsClocks.getAsBoolean())
        && !(slow && sentBytes >= SLOW_WINDOW_BYTES)
        && (partial.mayFollow(queuedWeight)
            || (queuedBytes >= BATCH_BYTES && partial.entriesInFlight() < FULL_WINDOW));
  }

  /** Called when this replica may serve as leader of {@code newTerm}. */
  public void lead(long newTerm) {
    clock.lead();
    term = newTerm;
  }

  /** Called when this replica loses leadership. Queued commands end as not proposed. */
  public void follow() {
    term = 0;
    clock.follow();
    resume();
  }

  /** Sends the commands that have no reason to wait any longer. */
  public void resume() {
    lock.lock();
    try {
      if (maySend()) {
        work.signal();
      }
    } finally {
      lock.unlock();
    }
  }

  /** See {@link FollowerLag}. Sends still wait only for the majority. */
  public void slowDown(boolean wanted) {
    lock.lock();
    try {
      slow = wanted;
      resume();
    } finally {
      lock.unlock();
    }
  }

  private void run() {
    for (List<PendingCommand> batch = take(); !batch.isEmpty(); batch = take()) {
      send(batch);
    }
  }

  /** Waits for a batch; empty when closing. */
  private List<PendingCommand> take() {
    lock.lock();
    try {
      while (!maySend() && !closing) {
        work.awaitUninterruptibly();
      }
      awaitMoreCommands();
      var batch = new ArrayList<PendingCommand>();
      if (closing) {
        return batch;
      }
      long bytes = 0;
      while (!queue.isEmpty() && (batch.isEmpty() || bytes + queue.peek().bytes() <= BATCH_BYTES)) {
        PendingCommand command = queue.remove();
        bytes += command.bytes();
        batch.add(command);
      }
      queuedBytes -= bytes;
      int weight = PendingCommand.weightOf(batch);
      queuedWeight -= weight;
      partial.sent(weight);
      sentBytes += bytes;
      return batch;
    } finally {
      lock.unlock();
    }
  }

  /** Guarded by the lock. */
  private void awaitMoreCommands() {
    try {
      long left = SHARING_NANOS;
      while (left > 0 && !closing && allMayWait()) {
        left = work.awaitNanos(left);
      }
    } catch (InterruptedException e) {
      // Only stop() ends this thread. The batch is sent early.
      LOG.debug("the proposer was interrupted", e);
    }
  }

  /** Guarded by the lock. */
  private boolean allMayWait() {
    for (PendingCommand command : queue) {
      if (!command.mayWait()) {
        return false;
      }
    }
    return true;
  }

  private void send(List<PendingCommand> batch) {
    long expectedTerm = term;
    boolean leads = expectedTerm != 0;
    long bytes = 0;
    for (PendingCommand command : batch) {
      bytes += command.bytes();
      leads &= !command.proposal().isOfAnotherTerm(expectedTerm);
    }
    var entry = new EntryInFlight(batch, bytes, this::ended);
    inFlight.add(entry);
    if (!leads) {
      // The whole batch fails: its callers know how to retry, and terms change rarely.
      entry.fail(notLeader());
      return;
    }
    try {
      ByteBuffer data = encode(batch);
      entriesSent.increment();
      commandsSent.add(batch.size());
      bytesSent.add(data.remaining());
      // Without the term an entry could be appended in a later leadership of this replica, after
      // entries of other leaders that its sender has never seen.
      raft.accept(new Task(data, entry, expectedTerm));
    } catch (RuntimeException e) {
      // No exception may end this thread: the group would not elect another leader because of it.
      LOG.error("an entry of {} commands was not passed to Raft", batch.size(), e);
      entry.fail(new ProposalOutcome.Unknown("Raft did not take the entry: " + e.getMessage()));
    }
  }

  private ByteBuffer encode(List<PendingCommand> batch) {
    var commands = new ArrayList<LogCommand>(batch.size());
    var records = new ArrayList<ByteBuffer>(batch.size());
    for (PendingCommand command : batch) {
      commands.add(command.encoded());
      records.addAll(command.proposal().records());
    }
    return LogEntryBytes.encode(clock.stamp(), commands, records);
  }

  /** An entry was applied or failed: notifies its callers and releases its place in the window. */
  private void ended(EntryInFlight entry, Runnable completion) {
    inFlight.remove(entry);
    // Queued before the next entry can be sent, so that no later outcome overtakes this one.
    replies.dispatch(() -> {
      try {
        completion.run();
      } finally {
        // Released last: answers that were not delivered yet count against the limit too.
        memory.release(entry.bytes());
      }
    });
    lock.lock();
    try {
      partial.ended(PendingCommand.weightOf(entry.commands()));
      sentBytes -= entry.bytes();
      if (maySend()) {
        work.signal();
      }
    } finally {
      lock.unlock();
    }
  }

  private static ProposalOutcome levelTooLow(int needed, int level) {
    return new NotProposed(
        Reason.FEATURE_LEVEL,
        "it needs feature level %d, this group is at %d: `keelmq cluster status` shows the reason"
            .formatted(needed, level));
  }

  private static ProposalOutcome notLeader() {
    return new NotProposed(Reason.NOT_LEADER, "this replica does not lead its group");
  }

  public long commandsSent() {
    return commandsSent.sum();
  }

  public long entriesSent() {
    return entriesSent.sum();
  }

  public long bytesSent() {
    return bytesSent.sum();
  }

  public long overloads() {
    return overloads.sum();
  }

  /** Sends refused because of full disks. */
  public long refusedForFullDisk() {
    return refusedForFullDisk.sum();
  }

  public long bytesInFlight() {
    return memory.usedBytes();
  }

  /** Accepts no more commands; those that were not passed to Raft end as not proposed. */
  public void stop() throws InterruptedException {
    List<PendingCommand> left;
    lock.lock();
    try {
      closing = true;
      left = List.copyOf(queue);
      queue.clear();
      queuedBytes = 0;
      queuedWeight = 0;
      work.signal();
    } finally {
      lock.unlock();
    }
    var refused = new NotProposed(Reason.SHUTTING_DOWN, "this replica is shutting down");
    for (PendingCommand command : left) {
      replies.dispatch(() -> command.complete(refused));
      memory.release(command.bytes());
    }
    if (thread.isAlive()) {
      thread.join(CLOSE_MILLIS);
    }
  }

  /** Call this when Raft has ended: entries without an outcome may or may not be in the log. */
  public void abandon() {
    for (EntryInFlight entry : List.copyOf(inFlight)) {
      entry.fail(new ProposalOutcome.Unknown("this replica stopped before the entry was applied"));
    }
  }
}
