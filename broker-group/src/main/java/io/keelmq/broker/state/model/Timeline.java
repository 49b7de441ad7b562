package io.keelmq.broker.state.model;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.LongPredicate;

/**
 * How the log time of a group relates to the time of day, and how much of it counts as age. Every
 * deletion by age asks {@link #expiryMillis}, and every time of day that a client gives or gets is
 * translated here. Immutable.
 *
 * <p>Log time never goes back, but the brokers' clocks can move in both directions. Each move is a
 * {@link Shift} of one of two kinds:
 *
 * <ul>
 *   <li>A <em>jump</em>: the group was down, so log time skips forward to the clocks. No broker can
 *       know whether that time has really passed. If it is more than an hour, or if the group was
 *       restored, it counts as age only after a day or after a confirmation.
 *   <li>A <em>step</em>: the clocks were set, so only their offset from log time changes. Nothing
 *       gets older, and pending messages keep the time that they have left.
 * </ul>
 *
 * <p>If the clocks return within a day, the move was an error, and its shift is undone.
 *
 * @param version the number of moves so far
 * @param offsetMillis the time of day minus log time
 * @param restored whether the rows come from a backup or a recovery, and no move has followed
 * @param shifts the oldest first
 */
public record Timeline(long version, long offsetMillis, boolean restored, List<Shift> shifts) {

  /** Log time is the time of day. This is all that a group has below the feature level. */
  public static final Timeline PLAIN = new Timeline(0, 0, false, List.of());

  /** A longer jump needs a confirmation. */
  public static final long LONG_JUMP_MILLIS = 3_600_000;

  /** How long a jump waits for its confirmation, and how long a shift can be undone. */
  public static final long DOUBT_MILLIS = 86_400_000;

  /** A running group follows a smaller move of the clocks gradually, without a shift. */
  public static final long LEAST_STEP_MILLIS = 5_000;

  /** A deletion that waits only for a confirmation is checked this often. */
  public static final long RECHECK_MILLIS = 10_000;

  /** Over a million years. It keeps sums of times from overflowing. */
  public static final long MAX_MILLIS = 1L << 55;

  private static final int MAX_SHIFTS = 16;

  /** The times 0 and 1 stand for "unknown" and "before all messages", and are not translated. */
  private static final long LAST_MARKER = 1;

  /**
   * A move of the clocks.
   *
   * @param sinceMillis the last log time before the move
   * @param toMillis the log time at which the group followed it. Entries between the two were
   *     written after the move, while the group did not know the time yet
   * @param skippedMillis the log time that a jump has skipped; 0 for a step
   * @param stepMillis the change of the offset. A jump has a negative one if it is undone
   * @param countsMillis the log time from which the skipped time counts as age
   */
  public record Shift(
      long sinceMillis, long toMillis, long skippedMillis, long stepMillis, long countsMillis) {

    /** How far the clocks have moved, without what they have taken back. */
    long movedMillis() {
      return skippedMillis + stepMillis;
    }

    /** The skipped time that never counts. */
    long undoneMillis() {
      return Math.max(0, Math.min(skippedMillis, -stepMillis));
    }

    /** The skipped time that does not count yet. */
    long unconfirmedMillis(long nowMillis) {
      return nowMillis < countsMillis ? skippedMillis - undoneMillis() : 0;
    }

    boolean canBeUndone(long nowMillis) {
      return nowMillis < Math.max(countsMillis, toMillis + DOUBT_MILLIS);
    }

    Shift stepped(long millis) {
      return new Shift(sinceMillis, toMillis, skippedMillis, stepMillis + millis, countsMillis);
    }

    Shift countingFrom(long millis) {
      return new Shift(sinceMillis, toMillis, skippedMillis, stepMillis, millis);
    }
  }

  public Timeline {
    shifts = List.copyOf(shifts);
  }

  /**
   * When to delete something by its age.
   *
   * @param sinceMillis the log time from which its age counts
   * @return at most {@code nowMillis} if it is {@code keepMillis} old; otherwise the log time at
   *     which to ask again
   */
  public long expiryMillis(long sinceMillis, long keepMillis, long nowMillis) {
    long expiry = lifted(sinceMillis) + keepMillis + undoneAfter(sinceMillis);
    long unconfirmed = 0;
    for (Shift shift : shifts) {
      unconfirmed += sinceMillis <= shift.sinceMillis() ? shift.unconfirmedMillis(nowMillis) : 0;
    }
    return expiry > nowMillis ? expiry : Math.min(expiry + unconfirmed, nowMillis + RECHECK_MILLIS);
  }

  /** Whether something that exists since that log time is {@code keepMillis} old. */
  public boolean isExpired(long sinceMillis, long keepMillis, long nowMillis) {
    return expiryMillis(sinceMillis, Math.min(keepMillis, MAX_MILLIS), nowMillis) <= nowMillis;
  }

  /**
   * The log time at which a timer is really due. It is later than planned if log time has jumped
   * since the timer was set, and the clocks have returned.
   */
  public long dueMillis(long setMillis, long plannedMillis) {
    return plannedMillis + undoneAfter(setMillis);
  }

  /**
   * The log time at which a timer counts as set after {@link #dueMillis} has postponed it. Only
   * later jumps can postpone it again.
   */
  public long postponedMillis() {
    return shifts.stream()
        .filter(shift -> shift.undoneMillis() > 0)
        .mapToLong(shift -> shift.sinceMillis() + 1)
        .max()
        .orElse(0);
  }

  /** The log time at which the clocks will show this time, or showed it if they have not moved. */
  public long logMillisOfDue(long clockMillis) {
    return offsetMillis == 0 ? clockMillis : Math.min(clockMillis, MAX_MILLIS) - offsetMillis;
  }

  /**
   * The time of day at a log time. It never decreases, so what was stored before the clocks went
   * back has at most the time to which they went.
   */
  public long clockMillis(long logMillis) {
    if (logMillis <= LAST_MARKER) {
      return logMillis;
    }
    long offset = offsetMillis;
    long latest = Long.MAX_VALUE;
    for (int i = shifts.size() - 1; i >= 0 && logMillis <= shifts.get(i).sinceMillis(); i--) {
      Shift shift = shifts.get(i);
      latest = Math.min(latest, shift.sinceMillis() + shift.skippedMillis() + offset);
      offset -= shift.stepMillis();
    }
    return Math.max(LAST_MARKER, Math.min(lifted(logMillis) + offset, latest));
  }

  /** The first log time whose {@link #clockMillis} is this one or later. */
  public long logMillis(long clockMillis) {
    return shifts.isEmpty() || clockMillis <= LAST_MARKER
        ? clockMillis
        : first(millis -> clockMillis(millis) >= clockMillis);
  }

  /** The first log time that is not {@code keepMillis} old. */
  public long keptFromMillis(long keepMillis, long nowMillis) {
    return first(millis -> !isExpired(millis, keepMillis, nowMillis));
  }

  /** The skipped time that waits for a confirmation. */
  public long unconfirmedMillis(long nowMillis) {
    return shifts.stream().mapToLong(shift -> shift.unconfirmedMillis(nowMillis)).sum();
  }

  /** The log time at which the first of it counts without a confirmation. */
  public OptionalLong countsMillis(long nowMillis) {
    return shifts.stream()
        .filter(shift -> shift.unconfirmedMillis(nowMillis) > 0)
        .mapToLong(Shift::countsMillis)
        .min();
  }

  /** The log time that the last shift has reached; 0 without one. */
  public long reachedMillis() {
    return shifts.isEmpty() ? 0 : shifts.getLast().toMillis();
  }

  public Timeline afterRestore() {
    return new Timeline(version, offsetMillis, true, shifts);
  }

  /** All skipped time counts from now on, unless it is undone. */
  public Timeline confirmed(long nowMillis) {
    return new Timeline(
        version,
        offsetMillis,
        restored,
        shifts.stream()
            .map(shift -> shift.countingFrom(Math.min(shift.countsMillis(), nowMillis)))
            .toList());
  }

  /**
   * Follows a move of the clocks. Log time has to continue from {@link #reachedMillis}.
   *
   * @param millis how far the clocks are ahead of the time of day that this timeline gives
   * @param downSinceMillis the last log time before the group was down; empty if it has kept
   *     running
   */
  public Timeline moved(long millis, OptionalLong downSinceMillis, long nowMillis) {
    var next = new ArrayList<>(shifts);
    long undone =
        millis < 0 ? -undoForward(next, -millis, nowMillis) : undoBack(next, millis, nowMillis);
    long rest = millis - undone;
    // Clocks that were far behind have hidden for how long the group was down.
    boolean jumps = rest > 0 && (downSinceMillis.isPresent() || undone > 0);
    if (jumps) {
      jump(next, rest, downSinceMillis.orElse(0), nowMillis);
    } else if (rest != 0) {
      next.add(new Shift(nowMillis, nowMillis, 0, rest, nowMillis));
    }
    if (next.size() > MAX_SHIFTS) {
      next.remove(leastImportant(next.subList(0, MAX_SHIFTS), nowMillis));
    }
    return new Timeline(version + 1, offsetMillis + (jumps ? undone : millis), false, next);
  }

  /**
   * Takes back recent moves forward, and returns how much they had. The newest comes first, because
   * its time has aged most messages.
   */
  private static long undoForward(List<Shift> shifts, long mostMillis, long nowMillis) {
    long undone = 0;
    for (int i = shifts.size() - 1; i >= 0; i--) {
      Shift shift = shifts.get(i);
      if (shift.movedMillis() > 0 && shift.canBeUndone(nowMillis)) {
        long part = Math.min(shift.movedMillis(), mostMillis - undone);
        shifts.set(i, shift.stepped(-part));
        undone += part;
      }
    }
    return undone;
  }

  /**
   * Takes back the recent steps back that this move covers. A smaller move is time that has passed.
   * Returns how much they had.
   */
  private static long undoBack(List<Shift> shifts, long mostMillis, long nowMillis) {
    long undone = 0;
    for (int i = shifts.size() - 1; i >= 0; i--) {
      Shift shift = shifts.get(i);
      long back = -shift.movedMillis();
      long left = mostMillis - undone;
      if (back > LEAST_STEP_MILLIS
          && back <= left + LEAST_STEP_MILLIS
          && shift.canBeUndone(nowMillis)) {
        shifts.set(i, shift.stepped(Math.min(back, left)));
        undone += Math.min(back, left);
      }
    }
    return undone;
  }

  private void jump(List<Shift> shifts, long millis, long downSinceMillis, long nowMillis) {
    // The day of an earlier jump is one in which the group runs.
    shifts.replaceAll(shift ->
        nowMillis < shift.countsMillis()
            ? shift.countingFrom(shift.countsMillis() + millis)
            : shift);
    long earliest = shifts.isEmpty() ? 0 : shifts.getLast().sinceMillis();
    long since = Math.min(nowMillis, Math.max(downSinceMillis, earliest));
    long to = nowMillis + millis;
    // While the clocks disagree, a group follows one outage in several jumps.
    boolean continuesDoubted =
        shifts.stream()
            .anyMatch(shift ->
                downSinceMillis <= shift.sinceMillis() && nowMillis < shift.countsMillis());
    boolean doubted = restored || millis > LONG_JUMP_MILLIS || continuesDoubted;
    shifts.add(new Shift(since, to, millis, 0, doubted ? to + DOUBT_MILLIS : to));
  }

  private static Shift leastImportant(List<Shift> shifts, long nowMillis) {
    return shifts.stream()
        .min(
            Comparator.comparingLong(
                shift -> Math.abs(shift.stepMillis()) + shift.unconfirmedMillis(nowMillis)))
        .orElseThrow();
  }

  /** The first log time that meets a condition which all later ones meet too. */
  private static long first(LongPredicate condition) {
    long low = 0;
    long high = MAX_MILLIS;
    while (low < high) {
      long middle = (low + high) >>> 1;
      if (condition.test(middle)) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  /** An entry that was written while a jump was still to come belongs after that jump. */
  private long lifted(long logMillis) {
    long millis = logMillis;
    for (Shift shift : shifts) {
      if (shift.sinceMillis() < logMillis && millis < shift.toMillis()) {
        millis = Math.min(millis + shift.skippedMillis(), shift.toMillis());
      }
    }
    return millis;
  }

  private long undoneAfter(long logMillis) {
    long undone = 0;
    for (Shift shift : shifts) {
      undone += logMillis <= shift.sinceMillis() ? shift.undoneMillis() : 0;
    }
    return undone;
  }
}
