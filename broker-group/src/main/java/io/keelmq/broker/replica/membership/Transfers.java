package io.keelmq.broker.replica.membership;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.error.RaftError;
import io.keelmq.broker.Leadership;
import io.keelmq.broker.ReplicaControl.Refused;
import io.keelmq.common.Durations;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Leadership transfers whose callers wait for the result. Owned by the timer.
 *
 * <p>During an attempt, JRaft accepts no entries. It asks the target only once, and gives up after
 * an election timeout. So a named target catches up first, while the leader continues to serve, and
 * a failed attempt is repeated.
 */
public final class Transfers {

  /** With the default election timeout, a refusal arrives within a client's default timeout. */
  private static final Duration SLACK = Duration.ofSeconds(7);

  static final int MAX_WAITING = 256;

  /** The leader's side of a transfer. */
  public interface Raft {
    long committedIndex();

    /** Whether a follower answers, and has applied the log up to this index. */
    boolean hasApplied(PeerId follower, long index);

    /** Starts an attempt, with a suitable replica if none is named. */
    Status attempt(Optional<PeerId> target);
  }

  private final Raft raft;
  private final Supplier<Leadership> leadership;
  private final String self;
  private final LongSupplier nanos;
  private final long attemptNanos;
  private final Duration limit;

  /** Changed by the timer; read by any thread. */
  private final List<Transfer> waiting = new CopyOnWriteArrayList<>();

  private long nextAttemptNanos;

  public Transfers(
      Raft raft,
      Supplier<Leadership> leadership,
      String self,
      LongSupplier nanos,
      Duration electionTimeout) {
    this.raft = raft;
    this.leadership = leadership;
    this.self = self;
    this.nanos = nanos;
    this.attemptNanos = electionTimeout.toNanos();
    this.limit = electionTimeout.multipliedBy(2).plus(SLACK);
  }

  /**
   * @param done completes when another replica leads; cancel it to prevent further attempts
   */
  public void begin(Optional<PeerId> target, CompletableFuture<Leadership> done) {
    var transfer = new Transfer(target, done);
    Leadership now = leadership.get();
    if (!now.isLeader()) {
      transfer.refuse(
          "this replica does not lead; the leader is " + now.leaderNode().orElse("not known"));
    } else if (waiting.size() >= MAX_WAITING) {
      transfer.refuse(MAX_WAITING + " transfers are waiting already; try again");
    } else {
      if (waiting.isEmpty()) {
        nextAttemptNanos = nanos.getAsLong();
      }
      waiting.add(transfer);
      check();
    }
  }

  /** Whether a caller waits, so that {@link #check} has something to do. Any thread. */
  public boolean isPending() {
    return !waiting.isEmpty();
  }

  public void check() {
    waiting.stream().filter(transfer -> !transfer.done.isDone()).forEach(Transfer::advance);
    waiting.removeIf(transfer -> transfer.done.isDone());
  }

  private final class Transfer {
    private final Optional<PeerId> target;
    private final CompletableFuture<Leadership> done;
    private final long deadlineNanos = nanos.getAsLong() + limit.toNanos();
    private long roundNanos = nanos.getAsLong();
    private long roundIndex = raft.committedIndex();
    private String obstacle = "another transfer came first";

    Transfer(Optional<PeerId> target, CompletableFuture<Leadership> done) {
      this.target = target;
      this.done = done;
    }

    void advance() {
      Leadership current = leadership.get();
      long now = nanos.getAsLong();
      if (current.leaderNode().filter(leader -> !leader.equals(self)).isPresent()) {
        done.complete(current);
      } else if (now - deadlineNanos >= 0) {
        refuse(
            "no replica took over within %s: %s; try again"
                .formatted(Durations.text(limit), obstacle));
      } else if (current.isLeader()
          && now - nextAttemptNanos >= 0
          && deadlineNanos - now >= attemptNanos
          && (target.isEmpty() || hasCaughtUp(target.get(), now))) {
        attempt(now);
      }
    }

    /**
     * Under load a follower always lacks something. In each round it has to apply what was
     * committed when the round began. After a short round, the rest fits into an attempt.
     */
    private boolean hasCaughtUp(PeerId follower, long now) {
      obstacle = "the chosen replica is behind, or does not answer";
      if (!raft.hasApplied(follower, roundIndex)) {
        return false;
      }
      boolean wasShort = now - roundNanos < attemptNanos;
      roundNanos = now;
      roundIndex = raft.committedIndex();
      return wasShort;
    }

    private void attempt(long now) {
      Status status = raft.attempt(target);
      if (status.isOk()) {
        obstacle = "the chosen replica was not elected";
        // After a failed attempt, the leader serves for as long as it has paused.
        nextAttemptNanos = now + 2 * attemptNanos;
      } else if (status.getRaftError() == RaftError.EBUSY
          || status.getRaftError() == RaftError.EPERM) {
        obstacle = "the members or the leader are changing";
      } else {
        refuse("leadership was not transferred: " + status.getErrorMsg());
      }
    }

    void refuse(String why) {
      done.completeExceptionally(new Refused(Refused.Reason.PRECONDITION, why));
    }
  }
}
