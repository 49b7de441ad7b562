package io.keelmq.testing;

import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.LongStream;

/**
 * The seeds of all random tests. Thread-safe.
 *
 * <p>Each test names a fixed seed, so every build runs the same inputs. {@code -Dseed=N} replays a
 * seed, and {@code -Dseed=random} draws a new one for this JVM. The seeds in use are printed with
 * the class that asked for them.
 */
public final class Seeds {

  private static final String RANDOM = "random";
  private static final long DRAWN = new Random().nextLong(1L << 40);

  /** Grows with the number of classes, not with the number of calls. */
  private static final Set<String> PRINTED = ConcurrentHashMap.newKeySet();

  private Seeds() {}

  /** The seed of a test that uses one. */
  public static long one(long fixed) {
    long seed = choose(System.getProperty("seed", ""), fixed);
    print("-Dseed=" + seed);
    return seed;
  }

  /** A generator with the seed {@link #one}. */
  public static Random random(long fixed) {
    return new Random(one(fixed));
  }

  /**
   * Consecutive seeds for a test that runs once for each. {@code -Dseed=N} gives N alone, and
   * {@code -Dseeds=K} sets the count. The test must name the seed when it fails.
   */
  public static long[] series(long first, int count) {
    long[] seeds =
        series(System.getProperty("seed", ""), System.getProperty("seeds", ""), first, count);
    print("-Dseed=" + seeds[0] + " -Dseeds=" + seeds.length);
    return seeds;
  }

  /** How much a random test does: the second number with {@code -Plong}, otherwise the first. */
  public static int rounds(int inBuild, int inLongRun) {
    return Boolean.getBoolean("test.long") ? inLongRun : inBuild;
  }

  static long[] series(String givenSeed, String givenCount, long first, int count) {
    boolean replay = !givenSeed.isEmpty() && !givenSeed.equals(RANDOM);
    long length = replay ? 1 : count;
    if (!givenCount.isEmpty()) {
      length = number(givenCount, "-Dseeds=" + givenCount + " is not a number");
    }
    if (length < 1) {
      throw new IllegalArgumentException("a test needs at least 1 seed, not " + length);
    }
    long start = choose(givenSeed, first);
    return LongStream.range(0, length).map(i -> start + i).toArray();
  }

  static long choose(String given, long fixed) {
    return switch (given) {
      case "" -> fixed;
      case RANDOM -> DRAWN;
      default -> number(given, "-Dseed=" + given + " is neither a number nor \"random\"");
    };
  }

  private static long number(String text, String problem) {
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(problem, e);
    }
  }

  private static void print(String options) {
    String caller =
        StackWalker.getInstance()
            .walk(frames ->
                frames
                    .map(StackWalker.StackFrame::getClassName)
                    .filter(name -> !name.equals(Seeds.class.getName()))
                    .findFirst())
            .orElseThrow();
    String line = caller.substring(caller.lastIndexOf('.') + 1) + ": " + options;
    if (PRINTED.add(line)) {
      System.out.println(line);
    }
  }
}
