package io.keelmq.chaos.faults;

import io.keelmq.chaos.workload.ConsumerProcesses;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import java.time.Duration;
import java.util.List;

/**
 * A scenario with faults of brokers and of consumer processes, drawn from the run's seed; each is
 * repaired before the next. Owned by the thread that drives the run.
 */
public final class Nemesis {

  private static final Duration PROGRESS = Duration.ofSeconds(60);

  private final Faults faults;
  private final ConsumerProcesses consumers;

  public Nemesis(Faults faults, ConsumerProcesses consumers) {
    this.faults = faults;
    this.consumers = consumers;
  }

  /** Waits for some load, then injects one fault. */
  public void strike() {
    faults.awaitMoreOks(faults.draw(100, 600), PROGRESS);
    int draw = faults.draw(0, 100);
    if (draw < 30) {
      killConsumers();
    } else if (draw < 45) {
      replaceConsumers();
    } else if (draw < 65) {
      killLeader();
    } else if (draw < 72) {
      freezeLeader();
    } else if (draw < 85) {
      killFollower();
    } else {
      transferLeadership();
    }
  }

  public void killConsumers() {
    int place = faults.draw(0, consumers.places());
    faults.count("consumers killed");
    faults.note("kill -9 consumers " + place);
    consumers.kill(place);
    consumers.start(place);
  }

  /** Replaces consumers gracefully, so that they release their messages. */
  public void replaceConsumers() {
    int place = faults.draw(0, consumers.places());
    faults.count("consumers replaced");
    faults.note("close consumers " + place);
    consumers.close(place);
    consumers.start(place);
  }

  public void killLeader() {
    faults.count("leader killed");
    // The old leader is restarted sometimes before an election, sometimes long after it.
    faults.killAndRestart(
        List.of(faults.cluster().leader()), faults.draw(0, 2) * 300L, PROGRESS, PROGRESS);
  }

  /**
   * Suspends the leader until another one has acknowledged sends. It wakes up as a stale leader.
   */
  public void freezeLeader() {
    LocalCluster cluster = faults.cluster();
    Node leader = cluster.leader();
    faults.count("leader frozen");
    faults.freeze(leader);
    faults.await(
        "another leader",
        PROGRESS,
        () -> cluster.brokers().stream().anyMatch(node -> cluster.status(node).isLeader()));
    faults.awaitMoreOks(faults.draw(50, 300), PROGRESS);
    faults.resume(leader);
    faults.await(
        leader.id() + " follows", PROGRESS, () -> cluster.status(leader).role().equals("FOLLOWER"));
  }

  public void killFollower() {
    Node follower = faults.drawOne(faults.cluster().followers());
    faults.count("follower killed");
    faults.killAndRestart(List.of(follower), faults.draw(50, 300), PROGRESS, PROGRESS);
  }

  public void transferLeadership() {
    faults.transferLeadership(faults.drawOne(faults.cluster().followers()));
  }
}
