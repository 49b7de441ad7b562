package io.keelmq.bench.load;

import java.util.List;

/** How far a cluster has grown. */
public enum Stage {
  EMPTY(0),
  TENTH(0.1),
  FULL(1);

  public static final List<Stage> GROWN = List.of(TENTH, FULL);

  public final double share;

  Stage(double share) {
    this.share = share;
  }
}
