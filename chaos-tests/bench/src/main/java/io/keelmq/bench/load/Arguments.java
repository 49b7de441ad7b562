package io.keelmq.bench.load;

import io.keelmq.local.ClusterFailure;

/** Checks the command line of a benchmark or a chaos run. Stateless. */
public final class Arguments {

  private Arguments() {}

  /**
   * Ends the program with this message and the exit code for wrong usage, unless the condition
   * holds.
   */
  public static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new ClusterFailure(ClusterFailure.Kind.USAGE, otherwise);
    }
  }
}
