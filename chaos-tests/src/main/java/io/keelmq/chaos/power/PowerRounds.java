package io.keelmq.chaos.power;

import io.keelmq.chaos.checks.DurableCopies;
import io.keelmq.chaos.faults.DiskScan;
import io.keelmq.chaos.faults.Faults;
import io.keelmq.chaos.faults.PowerCut;
import io.keelmq.chaos.faults.PowerDisks;
import io.keelmq.chaos.faults.ReplicaAccess;
import io.keelmq.chaos.power.PowerPlan.Moment;
import io.keelmq.chaos.workload.History;
import io.keelmq.local.Node;
import io.keelmq.local.Seed;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The scenario of a power loss: under load, the disks of some replicas lose their power and their
 * processes are killed. Then the disks are mounted again and checked, and the replicas are started.
 * Owned by the thread that drives the run.
 */
public final class PowerRounds {

  /** Long, because the machine may have other load. */
  public static final Duration START_DEADLINE = Duration.ofMinutes(5);

  private static final Duration PROGRESS = Duration.ofMinutes(5);
  private static final int MAX_SCANS = 3;

  private final PowerPlan plan;
  private final PowerDisks disks;
  private final Consumer<PowerRound> onRound;
  private final List<PowerRound> rounds = new ArrayList<>();

  /**
   * @param onRound called with each round after its replicas are running again
   */
  public PowerRounds(PowerPlan plan, PowerDisks disks, Consumer<PowerRound> onRound) {
    this.plan = plan;
    this.disks = disks;
    this.onRound = onRound;
  }

  public List<PowerRound> rounds() {
    return List.copyOf(rounds);
  }

  public void inject(Faults faults, History history) {
    faults.use(disks);
    if (plan.expectsLoss()) {
      syncTheBeginning(faults);
    }

    for (int i = 1; i <= plan.rounds() && faults.problems().isEmpty(); i++) {
      faults.awaitMoreOks(faults.draw(300, 1_000), PROGRESS);
      round(i, faults, history);
    }
    if (!plan.expectsLoss()) {
      faults.awaitMoreOks(300, PROGRESS);
    }
  }

  /**
   * Makes the topic durable before the first cut; without it, the remaining messages would be
   * unreadable.
   */
  private static void syncTheBeginning(Faults faults) {
    faults.awaitMoreOks(300, PROGRESS);
    for (Node broker : faults.cluster().brokers()) {
      faults.await(
          broker.id() + " takes a snapshot", PROGRESS, () -> ReplicaAccess.snapshot(broker));
    }
  }

  private void round(int number, Faults faults, History history) {
    Moment moment = plan.drawMoment(faults::draw);
    boolean torn = plan.drawTorn(faults::draw);
    Optional<PowerCutTarget> target = cutTarget(moment, faults);
    List<Node> victims = drawVictims(faults, target.map(PowerCutTarget::node));
    disks.prepare(victims);
    Optional<Boolean> hit = target.map(at -> at.isHit(faults));
    if (moment == Moment.SNAPSHOT) {
      // A replica takes no snapshot by itself within a minute after the last.
      victims.forEach(node -> CompletableFuture.runAsync(() -> ReplicaAccess.snapshot(node)));
    }
    PowerCut.Done done = faults.cutPower(victims, watched(victims, moment), linger(moment, faults));
    faults.restorePower(victims);

    List<Node> brokers = faults.cluster().brokers();
    DurableCopies.Count onDisk = scan(brokers, victims, history);
    if (!plan.expectsLoss() && onDisk.tooFew() > 0) {
      reportLoss(number, onDisk, victims, faults);
    }
    List<String> tears = torn ? tear(victims, faults) : List.of();
    long destroyed = torn ? scan(brokers, victims, history).tooFew() - onDisk.tooFew() : 0;
    if (destroyed > 0) {
      faults.problem(
          "VOID: round %d: overwriting unsynced data destroyed %d acknowledged messages"
              .formatted(number, destroyed));
    }
    var round =
        new PowerRound(
            number,
            victims,
            moment,
            hit.orElse(done.seen()),
            target.map(PowerCutTarget::failpoint),
            done.micros(),
            onDisk,
            tears);
    rounds.add(round);
    restart(victims, faults);
    onRound.accept(round);
  }

  private Optional<PowerCutTarget> cutTarget(Moment moment, Faults faults) {
    return switch (moment) {
      case TRUNCATE -> Optional.of(PowerCutTarget.truncate(faults, disks));
      case ADOPT -> Optional.of(PowerCutTarget.adopt(faults));
      case ANY, ROLL, SNAPSHOT, MIXED -> Optional.empty();
    };
  }

  /**
   * @param first always included
   */
  private List<Node> drawVictims(Faults faults, Optional<Node> first) {
    var brokers = new ArrayList<>(faults.cluster().brokers());
    int count =
        switch (plan.kind()) {
          case ALL -> brokers.size();
          case ONE -> 1;
          case TWO -> 2;
          case MIXED -> faults.draw(1, brokers.size() + 1);
        };
    var victims = new ArrayList<Node>(first.stream().toList());
    brokers.removeAll(victims);
    while (victims.size() < count) {
      victims.add(brokers.remove(faults.draw(0, brokers.size())));
    }
    return victims;
  }

  private List<Path> watched(List<Node> victims, Moment moment) {
    return switch (moment) {
      case ROLL -> folders(victims, "log");
      case SNAPSHOT -> folders(victims, "snapshot");
      case ANY, TRUNCATE, ADOPT, MIXED -> List.of();
    };
  }

  private List<Path> folders(List<Node> victims, String name) {
    return victims.stream().map(node -> disks.replica(node).resolve(name)).toList();
  }

  /** A roll takes several milliseconds, a snapshot several tens of them. */
  private static Duration linger(Moment moment, Faults faults) {
    int mostMicros =
        switch (moment) {
          case ROLL -> 10_000;
          case SNAPSHOT -> 100_000;
          // The replica in question has already ended.
          case TRUNCATE, ADOPT -> 1;
          case ANY, MIXED -> 300_000;
        };
    return Duration.ofNanos(1_000L * faults.draw(0, mostMicros));
  }

  /**
   * Counts the disks that have each acknowledged message. Those of running replicas change
   * meanwhile, so a shortage is counted again.
   */
  private DurableCopies.Count scan(List<Node> brokers, List<Node> victims, History history) {
    for (int scans = 1; ; scans++) {
      var copies = new DurableCopies(brokers.size() / 2 + 1);
      history.replay(copies::event);
      for (Node node : brokers) {
        copies.diskBegins();
        DiskScan.scan(
            disks.replica(node), payload -> copies.present(payload.producer(), payload.seq()));
      }
      DurableCopies.Count count = copies.count();
      if (count.tooFew() == 0 || scans == MAX_SCANS || victims.size() == brokers.size()) {
        return count;
      }
    }
  }

  /** Adds torn writes on every disk that lost its power. */
  private List<String> tear(List<Node> victims, Faults faults) {
    var tears = new ArrayList<String>();
    var random = new Seed(faults.draw(0, Integer.MAX_VALUE)).random();
    for (Node victim : victims) {
      TornTail.of(disks.replica(victim).resolve("log"))
          .ifPresent(tail -> {
            tears.add(victim.id() + " " + tail.tear(random));
            String flaw = tail.flaw();
            if (!flaw.isEmpty()) {
              faults.problem("VOID: " + flaw);
            }
          });
    }
    return tears;
  }

  /** Also copies the disks in their state after the cut, before the replicas repair them. */
  private void reportLoss(
      int number, DurableCopies.Count onDisk, List<Node> victims, Faults faults) {
    faults.problem(
        "BROKEN: acknowledged messages are on a majority of the disks (%d messages are not, %d of them on no disk), round %d"
            .formatted(onDisk.tooFew(), onDisk.nowhere(), number));
    onDisk.examples().forEach(example -> faults.problem("  " + example));
    Path folder = faults.cluster().dir().resolve("disks");
    for (Node victim : victims) {
      disks.copyImage(victim, folder.resolve(victim.id() + "-after-cut-" + number + ".img"));
    }
  }

  private void restart(List<Node> victims, Faults faults) {
    // A majority continues without one replica, which is then sometimes far behind at its restart.
    if (victims.size() == 1) {
      faults.awaitMoreOks(faults.draw(0, 2) * 500L, PROGRESS);
    }
    faults.startAll(victims, START_DEADLINE);
    for (Node victim : victims) {
      if (!plan.expectsLoss() && !DiskScan.quarantined(disks.replica(victim)).isEmpty()) {
        faults.problem(
            "BROKEN: every replica can continue after a power loss; %s has quarantined its data"
                .formatted(victim.id()));
      }
    }
  }
}
