package io.keelmq.broker.simulation.world;

import io.grpc.Context;
import io.grpc.Deadline;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The clock, the events and the chance of one run. Nothing else may decide what happens next. */
public final class World {

  private static final long START_MILLIS = 1_800_000_000_000L;

  /** What a disk, a network or a pool takes in a steady world. */
  private static final long HOP_NANOS = 1_000;

  /** In a steady world, a random time up to this bound is one hop. */
  private static final long HOP_UP_TO_MILLIS = 20;

  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long MAX_STEPS_OF_A_WAIT = 5_000_000;
  private static final int PRINTED_LINES = 60;
  private static final int PRINTED_COLUMNS = 300;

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
  private final List<Supplier<String>> states = new ArrayList<>();
  private final Trace trace;
  private final boolean steady;
  private final SplittableRandom random;
  private FaultRates rates = FaultRates.NONE;
  private long nowNanos;
  private long scheduled;
  private long steps;
  private long slownessNanos;

  public World(long seed) {
    this(seed, false);
  }

  private World(long seed, boolean steady) {
    this.random = new SplittableRandom(seed);
    this.steady = steady;
    this.trace = new Trace(steady ? PRINTED_LINES : Integer.MAX_VALUE);
  }

  /** A world for a test with a script: delays are short and equal, so nothing overtakes. */
  public static World steady(long seed) {
    return new World(seed, true);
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
        throw new IllegalStateException(
            "the run takes more than " + maxSteps + " steps\n" + describe());
      }
      Event next = events.remove();
      nowNanos = next.nanos();
      Context.ROOT.run(next.task());
    }
    // A task may have waited beyond the end.
    nowNanos = Math.max(nowNanos, endNanos);
  }

  /** Lets time pass, and then settles. */
  public void advance(Duration span) {
    pass(span, steps + MAX_STEPS_OF_A_WAIT);
    settle();
  }

  /** Runs a steady world until all that is left waits for a timer or for the test. */
  public void settle() {
    long maxSteps = steps + MAX_STEPS_OF_A_WAIT;
    while (nanosToNextEvent() <= HOP_NANOS) {
      pass(Duration.ofNanos(HOP_NANOS), maxSteps);
    }
  }

  /**
   * Runs a steady world until it has settled in a state that meets the condition.
   *
   * @throws AssertionError with the state and the last steps, after two minutes of virtual time
   */
  public void runUntil(BooleanSupplier condition) {
    long endNanos = nowNanos + PATIENCE.toNanos();
    settle();
    while (!condition.getAsBoolean()) {
      if (nowNanos >= endNanos) {
        throw new AssertionError(
            "still waiting after %d s of virtual time%n%s"
                .formatted(PATIENCE.toSeconds(), describe()));
      }
      advance(Duration.ofNanos(Math.min(POLL_NANOS, nanosToNextEvent())));
    }
  }

  private long nanosToNextEvent() {
    return events.isEmpty() ? Long.MAX_VALUE : events.peek().nanos() - nowNanos;
  }

  /** Adds a line to what a failed wait prints. */
  public void showOnFailure(Supplier<String> state) {
    states.add(state);
  }

  private String describe() {
    return Stream.concat(
            states.stream().map(Supplier::get),
            trace.last(PRINTED_LINES).stream()
                .map(line -> line.substring(0, Math.min(line.length(), PRINTED_COLUMNS))))
        .collect(Collectors.joining("\n"));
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

  /** A time in nanoseconds, which is random unless the world is steady. */
  public long upToMillis(long millis) {
    long nanos = TimeUnit.MILLISECONDS.toNanos(millis);
    if (steady) {
      return millis <= HOP_UP_TO_MILLIS ? HOP_NANOS : nanos / 2;
    }
    return random.nextLong(nanos);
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
