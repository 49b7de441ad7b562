package io.keelmq.broker.serve.api.testing;

import io.keelmq.broker.Leadership;
import io.keelmq.broker.Leadership.Role;
import io.keelmq.broker.Proposal;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.ReadPoint;
import io.keelmq.broker.state.machine.BrokerState;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.testing.MapTables;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Replicas that share one log and one state, and behave towards their edges as a Raft group does:
 * leadership moves, proposals are refused, and after a leader steps down some of its proposals are
 * stored and others are not, without a report of which.
 *
 * <p>One thread applies entries. The group's lock guards leadership and the queue of proposals.
 */
public final class FakeGroup implements AutoCloseable {

  private final Map<Integer, Throwable> departures = new ConcurrentHashMap<>();

  private record Taken(int node, long term, Proposal proposal) {}

  private record Waiting(Consumer<ReadPoint> done) {}

  private final MapTables tables = new MapTables();
  private final BrokerState state = new BrokerState(tables);
  private final StateView view = new StateView(tables);
  private final Map<Long, ByteBuffer> entries = new ConcurrentHashMap<>();
  // A thread of a stopped server may still finish its task, and call the closed group.
  private final ScheduledExecutorService apply =
      new ScheduledThreadPoolExecutor(1, new ThreadPoolExecutor.DiscardPolicy());
  private final List<Consumer<List<Effect>>> listeners = new CopyOnWriteArrayList<>();
  private final ArrayDeque<Taken> queue = new ArrayDeque<>();
  private final List<Waiting> waiting = new ArrayList<>();
  private final List<String> addresses = new CopyOnWriteArrayList<>();
  private final SplittableRandom random;
  private int leader = -1;
  private long term;
  private long index;
  private final AtomicLong timeMillis = new AtomicLong(1_000_000);
  private final AtomicInteger missesLeft = new AtomicInteger();
  private volatile Runnable atLastMiss = () -> {};
  private int mostQueued;
  private boolean uninitialized;
  private volatile int overloadedPercent;
  private volatile boolean overloaded;
  private volatile boolean applyPaused;
  private volatile boolean readPointsPaused;
  private volatile boolean entriesAreMissing;
  private volatile boolean diskIsFull;
  private volatile boolean showsTime;

  public FakeGroup(long seed, int nodes) {
    this.random = new SplittableRandom(seed);
    for (int node = 0; node < nodes; node++) {
      addresses.add("");
    }
  }

  void left(int node, Throwable why) {
    departures.put(node, why);
  }

  /** The replicas that were asked to leave, with the reason. */
  public Map<Integer, Throwable> departures() {
    return Map.copyOf(departures);
  }

  public FakeReplica replica(int node) {
    return new FakeReplica(this, node);
  }

  public void serves(int node, String address) {
    addresses.set(node, address);
  }

  public synchronized void uninitialize() {
    uninitialized = true;
  }

  public void overloadPercent(int percent) {
    overloadedPercent = percent;
  }

  public void overload(boolean on) {
    overloaded = on;
  }

  public void fillDisk(boolean full) {
    diskIsFull = full;
  }

  public void hideEntries(boolean hidden) {
    entriesAreMissing = hidden;
  }

  /** Lets the next lookups of entries find nothing. */
  public void missEntries(int lookups) {
    missEntries(lookups, () -> {});
  }

  /**
   * @param then run by the last of these lookups, before it returns
   */
  public void missEntries(int lookups, Runnable then) {
    atLastMiss = then;
    missesLeft.set(lookups);
  }

  /** While paused, proposals are accepted but neither applied nor answered. */
  public void pauseApply(boolean pause) {
    applyPaused = pause;
    apply.execute(this::drain);
  }

  /** While paused, requested read points are not reached and do not time out. */
  public void pauseReadPoints(boolean pause) {
    readPointsPaused = pause;
    apply.execute(this::answerWaiting);
  }

  /** The number of proposals that are accepted and not applied yet. */
  public synchronized int queued() {
    return queue.size();
  }

  /** The same for sends only. */
  public synchronized long queuedSends() {
    return queue.stream()
        .filter(it -> it.proposal().command() instanceof Command.SendMessages)
        .count();
  }

  /** The number of requested read points that are not reached yet. */
  public synchronized int waitingReadPoints() {
    return waiting.size();
  }

  public void passTime(long millis) {
    timeMillis.addAndGet(millis);
  }

  /** Log time of the last entry; the next one is later. */
  public long timeMillis() {
    return timeMillis.get();
  }

  /** Lets other groups compare their clocks with this one, which moves only in steps. */
  public void showTime() {
    showsTime = true;
  }

  long shownTimeMillis() {
    return showsTime ? timeMillis() : 0;
  }

  public StateView state() {
    return view;
  }

  /** The highest number of proposals that waited to be applied together. */
  public synchronized int mostQueued() {
    return mostQueued;
  }

  /** The number of applied entries. */
  public long applied() {
    return view.applied().index();
  }

  public synchronized int leader() {
    return leader;
  }

  /**
   * Ends the term. Stores a random number of the leader's queued proposals, the oldest first, and
   * reports all of them as unknown. Returns when the next leader is elected, after the stored
   * proposals are applied.
   *
   * @param next the next leader; -1 for none
   */
  public void elect(int next) {
    List<Taken> cutOff = new ArrayList<>();
    var done = new CompletableFuture<Void>();
    synchronized (this) {
      term++;
      leader = -1;
      cutOff.addAll(queue);
      queue.clear();
    }
    apply.execute(
        () -> {
          int stored;
          synchronized (this) {
            stored = random.nextInt(cutOff.size() + 1);
          }
          for (int i = 0; i < cutOff.size(); i++) {
            if (i < stored) {
              applyOne(cutOff.get(i));
            }
          }
          synchronized (this) {
            leader = next;
          }
          for (Taken taken : cutOff) {
            taken.proposal().done().accept(new ProposalOutcome.Unknown("the leader was deposed"));
          }
          listeners.forEach(listener -> listener.accept(List.of()));
          answerWaiting();
          done.complete(null);
        });
    done.orTimeout(20, TimeUnit.SECONDS).join();
  }

  /**
   * Makes a node lead in the current term; -1: none. A leader does not lead for a while if it tries
   * to transfer its leadership and fails.
   */
  public void lead(int node) {
    synchronized (this) {
      leader = node;
    }
    apply.execute(() -> listeners.forEach(listener -> listener.accept(List.of())));
  }

  private void answerWaiting() {
    List<Waiting> now = new ArrayList<>();
    synchronized (this) {
      if (leader >= 0 && !readPointsPaused) {
        now.addAll(waiting);
        waiting.clear();
      }
    }
    now.forEach(one -> one.done().accept(new ReadPoint.Reached(index)));
  }

  /** The node with the given name; without a name, any node but {@code not}. */
  Optional<Integer> nodeNamed(Optional<String> name, int not) {
    for (int node = 0; node < addresses.size(); node++) {
      if (name.isPresent() ? name.get().equals("n" + node) : node != not) {
        return Optional.of(node);
      }
    }
    return Optional.empty();
  }

  void propose(int node, Proposal proposal) {
    Optional<ProposalOutcome.Reason> refused = Optional.empty();
    boolean later;
    synchronized (this) {
      later = random.nextBoolean();
      if (node != leader || proposal.isOfAnotherTerm(term)) {
        refused = Optional.of(ProposalOutcome.Reason.NOT_LEADER);
      } else if (overloaded || random.nextInt(100) < overloadedPercent) {
        refused = Optional.of(ProposalOutcome.Reason.OVERLOADED);
      } else if (diskIsFull && proposal.command() instanceof Command.SendMessages) {
        refused = Optional.of(ProposalOutcome.Reason.DISK_FULL);
      } else {
        queue.add(new Taken(node, term, proposal));
        mostQueued = Math.max(mostQueued, queue.size());
      }
    }
    if (refused.isEmpty()) {
      apply.execute(this::drain);
      return;
    }
    var outcome = new ProposalOutcome.NotProposed(refused.get(), "by the fake group");
    if (later) {
      apply.execute(() -> proposal.done().accept(outcome));
    } else {
      proposal.done().accept(outcome);
    }
  }

  private void drain() {
    while (!applyPaused) {
      Taken taken;
      synchronized (this) {
        taken = queue.poll();
      }
      if (taken == null) {
        return;
      }
      Reply reply = applyOne(taken);
      taken.proposal().done().accept(new ProposalOutcome.Applied(index, reply));
    }
  }

  /** Applies a proposal as a separate entry and reports its effects immediately. */
  private Reply applyOne(Taken taken) {
    index++;
    Proposal proposal = taken.proposal();
    FakeEntry entry = FakeEntry.of(proposal);
    entries.put(index, entry.bytes());
    var info = new LogEntryInfo(index, taken.term(), timeMillis.incrementAndGet());
    Outcome outcome = state.apply(info, proposal.origin(), entry.command());
    state.finish(info);
    if (!outcome.effects().isEmpty()) {
      listeners.forEach(listener -> listener.accept(outcome.effects()));
    }
    return outcome.reply();
  }

  void readPoint(long timeoutMillis, Consumer<ReadPoint> done) {
    var one = new Waiting(done);
    boolean paused = readPointsPaused;
    synchronized (this) {
      waiting.add(one);
    }
    apply.execute(this::answerWaiting);
    if (paused) {
      return;
    }
    apply.schedule(
        () -> {
          boolean late;
          synchronized (this) {
            late = waiting.remove(one);
          }
          if (late) {
            done.accept(new ReadPoint.NotReached("no leader within " + timeoutMillis + " ms"));
          }
        },
        timeoutMillis,
        TimeUnit.MILLISECONDS);
  }

  synchronized Leadership leadership(int node) {
    if (uninitialized) {
      return Leadership.UNINITIALIZED;
    }
    Role role = node == leader ? Role.LEADER : Role.FOLLOWER;
    return leader < 0
        ? new Leadership(role, term, Optional.empty(), Optional.empty())
        : new Leadership(role, term, Optional.of("n" + leader), Optional.of(addresses.get(leader)));
  }

  Optional<ByteBuffer> entry(long at) {
    int left = missesLeft.getAndUpdate(misses -> Math.max(0, misses - 1));
    if (left == 1) {
      atLastMiss.run();
    }
    return left > 0 || entriesAreMissing
        ? Optional.empty()
        : Optional.ofNullable(entries.get(at)).map(ByteBuffer::duplicate);
  }

  /** Copies the bytes of a stored or pending run to the end of the log and frees the old ones. */
  public void relocate(StoredRun run, List<Command.RunKey> runs, List<Command.HeldKey> held) {
    ByteBuffer records = entries.get(run.logIndex()).slice(run.position(), run.bytes());
    var body = new Command.Body(run.address(), 0, run.bytes(), runs, held);
    apply(new Command.RaiseLevel(Feature.RELOCATED_BODIES.level(), "test"));
    apply(new Command.RelocateBodies(List.of(body)), records);
    dropEntry(run.logIndex());
  }

  /** Deletes the bytes of an entry, as retention does when it deletes a segment. */
  public void dropEntry(long at) {
    entries.remove(at);
  }

  void onApplied(Consumer<List<Effect>> listener) {
    listeners.add(listener);
  }

  /** Raises the group to the newest feature level. */
  public FakeGroup raised() {
    return raisedTo(LevelRange.NEWEST);
  }

  public FakeGroup raisedTo(int highest) {
    for (int level = LevelRange.FIRST + 1; level <= highest; level++) {
      apply(new Command.RaiseLevel(level, "test"));
    }
    return this;
  }

  /** Proposes a command to the current leader and waits for the reply. */
  public Reply apply(Command command, ByteBuffer... records) {
    var done = new CompletableFuture<ProposalOutcome>();
    propose(leader(), new Proposal(Optional.empty(), command, List.of(records), done::complete));
    return ((ProposalOutcome.Applied) done.orTimeout(20, TimeUnit.SECONDS).join()).reply();
  }

  @Override
  public void close() {
    apply.shutdownNow();
  }
}
