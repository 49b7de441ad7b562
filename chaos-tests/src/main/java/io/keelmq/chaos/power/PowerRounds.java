package io.keelmq.chaos.power;

import io.keelmq.chaos.checks.DurableCopies;
import io.keelmq.chaos.faults.DiskScan;
import io.keelmq.chaos.faults.Faults;
import io.keelmq.chaos.faults.LoopDisk;
import io.keelmq.chaos.faults.ReplicaAccess;
import io.keelmq.chaos.power.PowerPlan.Moment;
import io.keelmq.chaos.workload.History;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.Seed;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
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
  private static final Duration PATIENCE = Duration.ofSeconds(10);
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
    if (plan.expectsLoss()) {
      syncTheBeginning(faults);
    }
    try (PowerCut power = PowerCut.start()) {
      for (int i = 1; i <= plan.rounds() && faults.problems().isEmpty(); i++) {
        faults.awaitMoreOks(faults.draw(300, 1_000), PROGRESS);
        round(i, faults, history, power);
      }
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
      try (var replica = new ReplicaAccess(broker)) {
        replica.takeSnapshot();
      }
    }
  }

  private void round(int number, Faults faults, History history, PowerCut power) {
    Moment moment = plan.drawMoment(faults::draw);
    boolean torn = plan.drawTorn(faults::draw);
    Optional<PowerCutTarget> cutTarget = cutTarget(moment, faults);
    List<Node> victims = drawVictims(faults, cutTarget.map(PowerCutTarget::node));

    PowerCut.Done done = cut(victims, moment, cutTarget, faults, power);
    for (Node victim : victims) {
      LoopDisk disk = disks.disk(victim.id());
      disk.unmount();
      disk.mount();
      String flaw = disks.cutFlaw(victim.id());
      if (!flaw.isEmpty()) {
        faults.problem("VOID: round " + number + ": " + flaw);
      }
    }
    faults.note("cut " + victims.stream().map(Node::id).toList() + " " + moment);
    PowerRound round = sample(number, victims, moment, cutTarget, done, history);
    judge(round, faults.cluster(), faults);
    if (torn) {
      round = round.withTorn(tear(round, faults));
      PowerRound again = sample(number, victims, moment, cutTarget, done, history);
      if (again.onDisk().tooFew() > round.onDisk().tooFew()) {
        faults.problem(
            "VOID: round %d: overwriting unsynced data destroyed %d acknowledged messages"
                .formatted(number, again.onDisk().tooFew() - round.onDisk().tooFew()));
      }
    }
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

  private PowerCut.Done cut(
      List<Node> victims,
      Moment moment,
      Optional<PowerCutTarget> cutTarget,
      Faults faults,
      PowerCut power) {
    LocalCluster cluster = faults.cluster();
    List<Path> mounts = victims.stream().map(node -> disks.disk(node.id()).folder()).toList();
    power.prepare(mounts);
    boolean hit = cutTarget.map(at -> at.isHit(faults)).orElse(false);
    var request =
        new PowerCut.Request(
            mounts,
            victims.stream()
                .filter(cluster::isRunning)
                .map(cluster::pid)
                .filter(pid -> pid > 0)
                .toList(),
            watched(victims, moment),
            PATIENCE,
            linger(moment, faults));

    if (moment == Moment.SNAPSHOT) {
      victims.forEach(PowerRounds::askForSnapshot);
    }
    faults.disturb();
    PowerCut.Done done = power.cut(request);
    cluster.killIfRunning(victims);
    faults.count(victims.size() + " without power");
    return cutTarget.isPresent() ? new PowerCut.Done(hit, done.micros()) : done;
  }

  /** Requests a snapshot: a replica takes none by itself within a minute after the last. */
  private static void askForSnapshot(Node node) {
    CompletableFuture.runAsync(() -> PowerCutTarget.askForSnapshot(node));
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
    return victims.stream().map(node -> disks.replica(node.id()).resolve(name)).toList();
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

  /** Checks that everything acknowledged by then is on a majority of the disks. */
  private PowerRound sample(
      int number,
      List<Node> victims,
      Moment moment,
      Optional<PowerCutTarget> cutTarget,
      PowerCut.Done done,
      History history) {
    int majority = disks.nodes().size() / 2 + 1;
    int scans = 0;
    DurableCopies.Count count;
    do {
      scans++;
      var copies = new DurableCopies(majority);
      history.replaySoFar(copies::event);
      for (String node : disks.nodes()) {
        copies.diskBegins();
        DiskScan.scan(
            disks.replica(node), payload -> copies.present(payload.producer(), payload.seq()));
      }
      count = copies.count();
    } while (count.tooFew() > 0 && scans < MAX_SCANS && victims.size() < disks.nodes().size());
    return new PowerRound(
        number,
        victims,
        moment,
        done.seen(),
        cutTarget.map(PowerCutTarget::failpoint),
        done.micros(),
        count,
        scans,
        List.of());
  }

  /** Adds torn writes on every disk that lost its power. */
  private List<String> tear(PowerRound round, Faults faults) {
    var tears = new ArrayList<String>();
    var random = new Seed(faults.draw(0, Integer.MAX_VALUE)).random();
    for (Node victim : round.victims()) {
      TornTail.of(disks.replica(victim.id()).resolve("log"))
          .ifPresent(
              tail -> {
                tears.add(victim.id() + " " + tail.tear(random));
                String flaw = tail.flaw();
                if (!flaw.isEmpty()) {
                  faults.problem("VOID: round " + round.number() + ": " + flaw);
                }
              });
    }
    return tears;
  }

  private void judge(PowerRound round, LocalCluster cluster, Faults faults) {
    if (plan.expectsLoss() || round.onDisk().tooFew() == 0) {
      return;
    }
    faults.problem(
        "BROKEN: acknowledged messages are on a majority of the disks (%d messages are not, %d of them on no disk), round %d"
            .formatted(round.onDisk().tooFew(), round.onDisk().nowhere(), round.number()));
    round.onDisk().examples().forEach(example -> faults.problem("  " + example));
    keepDisks(round, cluster.dir().resolve("disks"));
  }

  /** Copies the disks in their state after the cut, before the replicas repair them. */
  private void keepDisks(PowerRound round, Path folder) {
    try {
      Path kept = Files.createDirectories(folder.resolve("after-cut-" + round.number()));
      for (Node victim : round.victims()) {
        LoopDisk disk = disks.disk(victim.id());
        disk.unmount();
        disk.copyTo(kept.resolve(victim.id() + ".img"));
        disk.mount();
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot keep the disks", e);
    }
  }

  private void restart(List<Node> victims, Faults faults) {
    // A majority continues without one replica, which is then sometimes far behind at its restart.
    if (victims.size() == 1) {
      faults.awaitMoreOks(faults.draw(0, 2) * 500L, PROGRESS);
    }
    faults.startAll(victims, START_DEADLINE);
    for (Node victim : victims) {
      if (!plan.expectsLoss() && hasRemains(disks.replica(victim.id()))) {
        faults.problem(
            "BROKEN: every replica can continue after a power loss; %s has quarantined its data"
                .formatted(victim.id()));
      }
    }
  }

  private static boolean hasRemains(Path replica) {
    try (var entries = Files.list(replica)) {
      return entries.anyMatch(entry -> entry.getFileName().toString().startsWith("set-aside-"));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot list " + replica, e);
    }
  }
}
