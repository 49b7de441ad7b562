package io.keelmq.broker.replica.jraft;

import com.alipay.sofa.jraft.entity.PeerId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Decides when each follower gets new entries. A small entry goes at once only to the fastest
 * followers that make a majority with the leader, and to the {@link FollowersWithReaders}. The
 * others get all entries of the next {@link #DELAY_NANOS} in one request, and force them once. That
 * spares a group of three a third of its requests and forces. What counts as committed does not
 * change.
 *
 * <p>If an entry is not committed within that time, a chosen follower or the leader's disk is slow.
 * Then all followers get entries at once for a while, and the fastest are chosen again.
 *
 * <p>Thread-safe: its lock guards all fields. No replicator runs under it.
 */
final class FollowerSends {

  static final long DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** Periods without delays after an entry was late. */
  static final int CAREFUL_PERIODS = 10;

  /** The leader's side of replication. */
  interface Raft {
    long lastIndex();

    long committedIndex();

    boolean isReplicatorOf(PeerId follower, Object replicator);

    /** The last entry that a follower has confirmed; negative if it has no replicator. */
    long confirmedIndex(PeerId follower);

    boolean runsOnThisThread(Object replicator);

    /** Does not wait for the replicator. */
    void sendHeartbeat(PeerId follower);

    /** Runs a task on another thread. */
    void execute(Runnable task);

    void schedule(Runnable task, long nanos);
  }

  /** A replicator that has sent all entries up to an index. */
  private record Waiter(long id, long sentIndex, Object replicator, Runnable send) {}

  private final Raft raft;
  private final FollowerSpeeds speeds;
  private final FollowersWithReaders readers;
  private final List<Waiter> waiters = new ArrayList<>();
  private long lastId;

  /** The last entry when the period began; 0 between periods. */
  private long periodIndex;

  private List<PeerId> fastestFirst = List.of();

  /** The followers that got the latest entry at once. */
  private List<PeerId> chosen = List.of();

  private int carefulPeriods;

  FollowerSends(Raft raft, FollowerSpeeds speeds, FollowersWithReaders readers) {
    this.raft = raft;
    this.speeds = speeds;
    this.readers = readers;
  }

  /**
   * Runs {@code send} once, when there are entries for the replicator.
   *
   * @return the id for {@link #cancel}; 0 if there are some already
   */
  synchronized long await(long sentIndex, Object replicator, Runnable send) {
    if (sentIndex != raft.lastIndex()) {
      raft.execute(send);
      return 0;
    }
    waiters.add(new Waiter(++lastId, sentIndex, replicator, send));
    return lastId;
  }

  synchronized boolean cancel(long id) {
    return waiters.removeIf(waiter -> waiter.id() == id);
  }

  /**
   * Whether the replicator on this thread has to wait for an entry until it is woken. JRaft also
   * looks for new entries after each answer, so under steady load it would never wait.
   */
  synchronized boolean withholds(long index) {
    for (Waiter waiter : waiters) {
      if (index > waiter.sentIndex() && raft.runsOnThisThread(waiter.replicator())) {
        return true;
      }
    }
    return false;
  }

  /** Sends new entries to all followers, on other threads. */
  synchronized void wakeAll() {
    waiters.forEach(waiter -> raft.execute(waiter.send()));
    waiters.clear();
  }

  /** Sends new entries to enough followers on this thread, and to the others later. */
  void wakeMajority() {
    List<Waiter> due;
    synchronized (this) {
      if (waiters.isEmpty()) {
        return;
      }
      if (periodIndex == 0) {
        periodIndex = raft.lastIndex();
        fastestFirst = speeds.fastestFirst();
        raft.schedule(this::endPeriod, DELAY_NANOS);
      }
      due = chooseMajority();
      for (Waiter waiter : waiters) {
        if (readers.include(waiter.replicator(), raft) && !due.contains(waiter)) {
          due.add(waiter);
        }
      }
      waiters.removeAll(due);
    }
    due.forEach(waiter -> waiter.send().run());
  }

  /** A replicator that does not wait is behind, or cannot reach its follower. */
  private List<Waiter> chooseMajority() {
    int needed = (fastestFirst.size() + 1) / 2;
    var due = new ArrayList<Waiter>(needed);
    var followers = new ArrayList<PeerId>(needed);
    for (PeerId follower : fastestFirst) {
      for (Waiter waiter : waiters) {
        if (due.size() < needed && raft.isReplicatorOf(follower, waiter.replicator())) {
          due.add(waiter);
          followers.add(follower);
        }
      }
    }
    boolean isEnough = carefulPeriods == 0 && needed > 0 && due.size() == needed;
    chosen = isEnough ? followers : fastestFirst;
    return isEnough ? due : new ArrayList<>(waiters);
  }

  private void endPeriod() {
    List<Waiter> behind;
    List<PeerId> uninformed;
    synchronized (this) {
      long lastIndex = raft.lastIndex();
      boolean isLate = raft.committedIndex() < periodIndex;
      if (isLate && carefulPeriods == 0) {
        chosen.forEach(follower -> speeds.missed(follower, DELAY_NANOS));
      }
      carefulPeriods = isLate ? CAREFUL_PERIODS : Math.max(0, carefulPeriods - 1);
      // Followers learn of a commit with the next request. Their rows should not wait for the
      // next regular heartbeat.
      uninformed = !isLate && lastIndex == periodIndex ? chosen : List.of();
      behind = waiters.stream().filter(waiter -> waiter.sentIndex() != lastIndex).toList();
      waiters.removeAll(behind);
      periodIndex = 0;
    }
    behind.forEach(waiter -> waiter.send().run());
    uninformed.forEach(raft::sendHeartbeat);
  }
}
