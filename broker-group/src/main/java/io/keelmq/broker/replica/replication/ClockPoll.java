package io.keelmq.broker.replica.replication;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * One reading of the voters' clocks. It finds the range in which the median clock lies, whatever
 * the missing voters would say. With the clocks 12:00 and 15:00 and one voter down, that is 12:00
 * to 15:00: a majority has reached 12:00, but only one clock says that it is later.
 *
 * <p>Owned by the thread of its {@link TimeKeeper}.
 */
final class ClockPoll {

  /** Clocks that differ by no more agree. */
  static final long AGREEMENT_MILLIS = 1_000;

  /**
   * The bounds of a time of day, both inclusive. They are given as their distance from this
   * machine's monotonic clock, so that they stay valid while time passes.
   */
  record Range(long leastMillis, long mostMillis) {

    /** Whether a majority of the clocks agrees. */
    boolean isNarrow() {
      return mostMillis - leastMillis <= AGREEMENT_MILLIS;
    }

    /** The time of day in this range that is nearest to {@code millis}. */
    long nearest(long millis, long monotonicMillis) {
      return Math.max(
          leastMillis + monotonicMillis, Math.min(mostMillis + monotonicMillis, millis));
    }
  }

  private final int voters;
  private final List<Range> clocks = new ArrayList<>();
  private int answers;
  private int failures;

  ClockPoll(int voters) {
    this.voters = voters;
  }

  /**
   * @param clockMillis empty if the voter's version does not report its clock
   * @param askedMillis the monotonic clock before the question
   * @param answeredMillis the monotonic clock after the answer
   */
  void answered(OptionalLong clockMillis, long askedMillis, long answeredMillis) {
    answers++;
    // One more on each side, because both clocks are rounded down.
    clockMillis.ifPresent(
        millis -> clocks.add(new Range(millis - answeredMillis - 1, millis - askedMillis + 1)));
  }

  void failed() {
    failures++;
  }

  /** Whether further answers cannot come, or would add nothing. */
  boolean isOver() {
    return answers + failures == voters || median().filter(Range::isNarrow).isPresent();
  }

  boolean hasReachedMajority() {
    return answers >= majority();
  }

  /** Empty if fewer than a majority have reported their clocks. */
  Optional<Range> median() {
    if (clocks.size() < majority()) {
      return Optional.empty();
    }
    return Optional.of(
        new Range(
            ofMajority(
                clocks.stream().map(Range::leastMillis).sorted(Comparator.reverseOrder()).toList()),
            ofMajority(clocks.stream().map(Range::mostMillis).sorted().toList())));
  }

  private long ofMajority(List<Long> sorted) {
    return sorted.get(majority() - 1);
  }

  private int majority() {
    return voters / 2 + 1;
  }
}
