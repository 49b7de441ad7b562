package io.keelmq.broker.simulation.world;

import io.grpc.Deadline;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/** The clock, the events and the chance of one run. Nothing else may decide what happens next. */
public final class World {

  private static final long START_MILLIS = 1_800_000_000_000L;

  private record Event(long nanos, long number, Runnable task) {}

  private final PriorityQueue<Event> events =
      new PriorityQueue<>(Comparator.comparingLong(Event::nanos).thenComparingLong(Event::number));
  private final Deadline.Ticker ticker =
      new Deadline.Ticker() {
        @Override
        public long nanoTime() {
          return nowNanos;
        }
      };
  private final Trace trace = new Trace();
  private final SplittableRandom random;
  private FaultRates rates = FaultRates.NONE;
  private long nowNanos;
  private long scheduled;
  private long steps;
  private long slownessNanos;

  public World(long seed) {
    this.random = new SplittableRandom(seed);
  }

  public long nowNanos() {
    return nowNanos;
  }

  public Instant wallClock() {
    return Instant.ofEpochMilli(START_MILLIS).plusNanos(nowNanos);
  }

  /** The clock for the deadlines of calls. */
  public Deadline.Ticker ticker() {
    return ticker;
  }

  /** Tasks for the same time run in the order in which they were scheduled. */
  public void after(long delayNanos, Runnable task) {
    events.add(new Event(nowNanos + Math.max(0, delayNanos), scheduled++, task));
  }

  /**
   * Runs the events of a span of time, one after the other.
   *
   * @param maxSteps the limit for the whole run, which ends a loop in which no time passes
   */
  public void pass(Duration span, long maxSteps) {
    long endNanos = nowNanos + span.toNanos();
    while (!events.isEmpty() && events.peek().nanos() <= endNanos) {
      if (++steps > maxSteps) {
        throw new IllegalStateException("the run takes more than " + maxSteps + " steps");
      }
      Event next = events.remove();
      nowNanos = next.nanos();
      next.task().run();
    }
    nowNanos = endNanos;
  }

  public long steps() {
    return steps;
  }

  public SplittableRandom random() {
    return random;
  }

  public boolean chance(double probability) {
    return random.nextDouble() < probability;
  }

  /** Both bounds are included. */
  public int between(int least, int most) {
    return random.nextInt(least, most + 1);
  }

  public <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** A random time in nanoseconds. */
  public long upToMillis(long millis) {
    return random.nextLong(TimeUnit.MILLISECONDS.toNanos(millis));
  }

  /**
   * How long a disk or a network takes, in nanoseconds: a millisecond, unless a fault delays it.
   */
  public long latency() {
    return slownessNanos
        + (chance(rates.delay()) ? upToMillis(chance(0.2) ? 3_000 : 200) : upToMillis(2));
  }

  /** Adds this time to each latency, as on machines that are always busy. */
  public void slowDown(Duration time) {
    slownessNanos = time.toNanos();
  }

  public FaultRates rates() {
    return rates;
  }

  public void setRates(FaultRates newRates) {
    rates = newRates;
    note("world", rates);
  }

  /**
   * Adds a line to the trace.
   *
   * @param what immutable, because it becomes text later
   */
  public void note(String who, Object what) {
    trace.add(nowNanos, who, what);
  }

  public Trace trace() {
    return trace;
  }
}
