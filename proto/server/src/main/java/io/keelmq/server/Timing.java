package io.keelmq.server;

import io.grpc.Deadline;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * The times of a server that a test with real threads may change. It shortens intervals, so that it
 * waits less, and lengthens time limits, so that a busy machine does not look like a failure.
 *
 * @param round the interval of background work, such as polls, reports and retention
 * @param electionTimeout how long a leader may be silent before it is replaced, unless {@code
 *     raft.election.timeout} is set
 * @param leastCallLimit no call to another server has a shorter time limit
 * @param leaderWait how long a call waits for a leader before it fails
 */
public record Timing(
    Duration round, Duration electionTimeout, Duration leastCallLimit, Duration leaderWait) {

  public static final Timing DEFAULT =
      new Timing(
          Duration.ofSeconds(1), Duration.ofSeconds(1), Duration.ZERO, Duration.ofMillis(2_500));

  public Timing {
    if (round.toMillis() < 1) {
      throw new IllegalArgumentException("a round takes %s, expected 1ms or more".formatted(round));
    }
  }

  /** The interval of work that is due once in so many rounds. */
  public Duration rounds(int count) {
    return round.multipliedBy(count);
  }

  /** The time limit of a call to another server, given its limit in production. */
  public Duration callLimit(Duration usual) {
    return usual.compareTo(leastCallLimit) < 0 ? leastCallLimit : usual;
  }

  /** The deadline of such a call that begins now. */
  public Deadline callDeadline(Duration usual, Scheduler scheduler) {
    return Deadline.after(callLimit(usual).toNanos(), TimeUnit.NANOSECONDS, scheduler.ticker());
  }

  public Timing withRound(Duration interval) {
    return new Timing(interval, electionTimeout, leastCallLimit, leaderWait);
  }

  public Timing withElectionTimeout(Duration timeout) {
    return new Timing(round, timeout, leastCallLimit, leaderWait);
  }

  public Timing withLeastCallLimit(Duration limit) {
    return new Timing(round, electionTimeout, limit, leaderWait);
  }

  public Timing withLeaderWait(Duration limit) {
    return new Timing(round, electionTimeout, leastCallLimit, limit);
  }
}
