package io.keelmq.bench.stress;

import io.keelmq.local.CatchUp;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import java.time.Duration;
import java.util.List;

/** A follower that is killed when the load begins, and restarted when it ends. */
final class AwayFollower implements Load {

  private static final Duration IN_SYNC_WITHIN = Duration.ofMinutes(5);

  private final LoadContext stage;
  private Node away;

  AwayFollower(LoadContext stage) {
    this.stage = stage;
  }

  @Override
  public void start() {
    LocalCluster cluster = stage.cluster();
    away = cluster.followers().get(0);
    stage.watch().leaveOut(away);
    cluster.kill(away);
  }

  @Override
  public void close() {
    // This load was started first, so all others are already closed.
    stage.watch().loadEnded();
    long began = System.nanoTime();
    stage.cluster().startNode(away);
    stage.cluster().awaitReady(List.of(away), IN_SYNC_WITHIN);
    stage.watch().takeBack(away);
    new CatchUp(stage.client()).await(away, IN_SYNC_WITHIN);
    stage
        .tally()
        .count(
            "seconds until the follower was in sync", (System.nanoTime() - began) / 1_000_000_000);
  }
}
