package io.keelmq.bench.size;

import java.util.List;

/** How far a cluster has grown. */
enum Stage {
  EMPTY(0),
  TENTH(0.1),
  FULL(1);

  static final List<Stage> GROWN = List.of(TENTH, FULL);

  final double share;

  Stage(double share) {
    this.share = share;
  }
}
