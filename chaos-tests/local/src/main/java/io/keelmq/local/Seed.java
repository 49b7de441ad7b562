package io.keelmq.local;

import java.util.Random;

/**
 * The seed of all random choices of a tool or a chaos run: the same seed gives the same choices.
 * Immutable. All random generators are created here.
 */
public record Seed(long value) {

  /** A different seed each time. */
  public static Seed fresh() {
    return new Seed(System.nanoTime() & 0xffff_ffffL);
  }

  public Random random() {
    return new Random(value);
  }

  /** A generator that is independent of those with other numbers, for the threads of a run. */
  public Random random(int number) {
    return new Random(value * 1_000_003 + number);
  }
}
