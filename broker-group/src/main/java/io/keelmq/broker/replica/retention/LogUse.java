package io.keelmq.broker.replica.retention;

import io.keelmq.raftlog.SegmentSummary;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;

/** The live bytes of each sealed segment: those that a row refers to. Immutable. */
final class LogUse {

  private static final int HEADER_BYTES_OF_COPY = 48;

  private final List<SegmentSummary> segments;
  private final long[] liveBytes;
  private final long totalLiveBytes;
  private final long bodies;

  /**
   * @param segments sealed, oldest first
   * @param liveBytes of each of them
   * @param totalLiveBytes of the whole log
   * @param bodies the number of live runs
   */
  LogUse(List<SegmentSummary> segments, long[] liveBytes, long totalLiveBytes, long bodies) {
    this.segments = List.copyOf(segments);
    this.liveBytes = liveBytes.clone();
    this.totalLiveBytes = totalLiveBytes;
    this.bodies = bodies;
  }

  /**
   * @param bodies see {@link RowLedger#bodies}
   */
  static LogUse of(List<SegmentSummary> segments, List<Tally> bodies) {
    long[] live = new long[segments.size()];
    int segment = 0;
    for (Tally tally : bodies) {
      while (segment < live.length && segments.get(segment).lastIndex() < tally.low()) {
        segment++;
      }
      if (segment < live.length) {
        live[segment] += tally.bytes();
      }
    }
    return new LogUse(
        segments,
        live,
        bodies.stream().mapToLong(Tally::bytes).sum(),
        bodies.stream().mapToLong(Tally::rows).sum());
  }

  /** The dead bytes that copies of all bodies would have, in the headers of their entries. */
  long headerBytes() {
    return bodies * HEADER_BYTES_OF_COPY;
  }

  long totalLiveBytes() {
    return totalLiveBytes;
  }

  /**
   * Dead bytes in segments that end before {@code index}, without the oldest segments that can be
   * freed as they are.
   */
  long deadBytesBefore(long index) {
    long dead = 0;
    for (int i = oldestLive(); i < segments.size() && segments.get(i).lastIndex() < index; i++) {
      dead += Math.max(0, segments.get(i).bytes() - liveBytes[i]);
    }
    return dead;
  }

  /**
   * Whether the active segment should be sealed: it is mostly dead, and once it is sealed, it can
   * be freed or {@link #relocateUpTo} selects it.
   *
   * @param activeBytes its size
   */
  boolean isWorthSealing(long activeBytes, long slackBytes) {
    long activeLive = totalLiveBytes - Arrays.stream(liveBytes).sum();
    long activeDead = activeBytes - activeLive;
    return activeDead >= Math.max(slackBytes, activeLive)
        && activeDead + deadBytesBefore(Long.MAX_VALUE) > totalLiveBytes + slackBytes;
  }

  /** Whether the oldest segment has live bytes. */
  boolean isOldestLive() {
    return liveBytes.length > 0 && liveBytes[0] > 0;
  }

  /**
   * The last index of the oldest segments that together have this many bytes, or of all sealed
   * segments if they have fewer. Empty if these segments have no live bytes, and so will be freed
   * anyway.
   */
  OptionalLong trimUpTo(long bytes) {
    long capacity = 0;
    boolean live = false;
    OptionalLong last = OptionalLong.empty();
    for (int i = 0; i < segments.size() && capacity < bytes; i++) {
      capacity += segments.get(i).bytes();
      live |= liveBytes[i] > 0;
      last = OptionalLong.of(segments.get(i).lastIndex());
    }
    return live ? last : OptionalLong.empty();
  }

  private int oldestLive() {
    int i = 0;
    while (i < liveBytes.length && liveBytes[i] == 0) {
      i++;
    }
    return i;
  }

  /**
   * The last index up to which bodies should be relocated, so that the segments up to there can be
   * freed. Selects as few of the oldest segments as possible. Together they must be at least half
   * dead, and the remaining dead bytes must not exceed the live bytes plus {@code slackBytes}.
   *
   * <p>Empty if that limit is not exceeded, because earlier relocation would copy long-lived
   * messages again and again. So the log stays below twice the live bytes, and each byte that is
   * sent causes at most one copied byte.
   *
   * @param beforeIndex segments that do not end before it cannot be freed
   * @param pressed disk space is needed even if the limit is not exceeded, but relocation must free
   *     more than it copies
   * @param mostBytes that may be copied
   */
  OptionalLong relocateUpTo(long beforeIndex, long slackBytes, boolean pressed, long mostBytes) {
    long tooMuch = deadBytesBefore(beforeIndex) - totalLiveBytes - slackBytes;
    if (!pressed && tooMuch <= 0) {
      return OptionalLong.empty();
    }
    long copied = 0;
    long cost = 0;
    long freed = 0;
    long gained = 0;
    OptionalLong upTo = OptionalLong.empty();
    for (int i = oldestLive();
        i < segments.size() && segments.get(i).lastIndex() < beforeIndex;
        i++) {
      copied += liveBytes[i];
      cost += liveBytes[i];
      freed += segments.get(i).bytes();
      if (copied > mostBytes) {
        break;
      }
      if (cost <= freed / 2) {
        upTo = OptionalLong.of(segments.get(i).lastIndex());
        gained += freed - cost;
        if (pressed || gained >= tooMuch) {
          break;
        }
        // The following segments must be worth copying by themselves.
        cost = 0;
        freed = 0;
      }
    }
    return upTo;
  }
}
