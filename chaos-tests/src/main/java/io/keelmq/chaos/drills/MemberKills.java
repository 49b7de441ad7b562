package io.keelmq.chaos.drills;

import io.keelmq.chaos.drills.MemberRound.Outcome;
import io.keelmq.chaos.drills.MemberRound.Victim;
import io.keelmq.chaos.faults.Faults;
import io.keelmq.chaos.faults.MemberChange.Kind;
import io.keelmq.chaos.report.Part;
import io.keelmq.chaos.report.Progress;
import io.keelmq.chaos.run.ChaosOptions;
import io.keelmq.chaos.run.ChaosPlan;
import io.keelmq.chaos.run.ChaosResult;
import io.keelmq.chaos.run.ChaosRun;
import io.keelmq.chaos.run.Fault;
import io.keelmq.chaos.workload.WorkloadOptions;
import io.keelmq.client.Admin;
import io.keelmq.client.KeelClient;
import io.keelmq.common.Json;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.IntPredicate;

/**
 * Changes the group's members while messages are sent. During each change, the leader, the new
 * replica or the old one is killed. The group has three to five replicas; with five, two are killed
 * at once.
 */
final class MemberKills {

  private static final Duration PROGRESS = Duration.ofMinutes(2);

  /** For a machine with other load. */
  private static final Duration START_DEADLINE = Duration.ofMinutes(3);

  private static final int LEAST = 3;
  private static final int MOST = 5;

  private static final int ROUNDS = 15;

  private final List<Outcome> outcomes = new ArrayList<>();
  private int pairsKilled;
  private final ChaosOptions shared;
  private final Progress progress;

  MemberKills(ChaosOptions shared, Progress progress) {
    this.shared = shared;
    this.progress = progress;
  }

  /** A cluster with frequent snapshots, so that new members receive one, and the log after it. */
  static ClusterOptions cluster(Path dir, Seed seed) {
    return ClusterOptions.onFreePorts(dir, seed)
        .withBrokerSettings(Map.of("log.segment.bytes", "1MiB", "snapshot.bytes", "2MiB"));
  }

  static WorkloadOptions workload() {
    return new WorkloadOptions(2, 8, 4, 512, 4_096, 150, 512, Duration.ofMinutes(2));
  }

  Part run() throws IOException {
    Seed used = shared.seed();
    Path dir = Files.createTempDirectory("keelmq-").resolve("member-kills");
    int leastFaults = shared.time().isPresent() ? 0 : shared.rounds(ROUNDS) / 2;
    var plan =
        new ChaosPlan("member-kills", used, workload(), 500, leastFaults, Duration.ofMinutes(5));
    ChaosResult result = new ChaosRun(cluster(dir, used), plan).run(faults -> rounds(faults, used));
    progress.line(result.text());
    var problems = new ArrayList<>(result.problems());
    if (outcomes.isEmpty()) {
      problems.add("VOID: the members did not change");
    }
    return new Part(Fault.MEMBERS.label(), problems, json(result));
  }

  private void rounds(Faults faults, Seed used) {
    Random random = used.random();
    faults.awaitMoreOks(300, PROGRESS);
    IntPredicate continues = shared.continues(ROUNDS);
    try (var client = KeelClient.connect(faults.cluster().endpoints())) {
      for (int round = 0; continues.test(round); round++) {
        if (faults.cluster().brokers().size() == MOST) {
          killTwo(faults);
          pairsKilled++;
        }
        Outcome outcome = round(faults, client.admin(), random);
        outcomes.add(outcome);
        if (!outcome.flaw().isEmpty()) {
          faults.problem(outcome.toString());
        }
        progress.line("round %d: %s".formatted(round + 1, outcome));
      }
    }
  }

  private static Outcome round(Faults faults, Admin admin, Random random) {
    int size = faults.cluster().brokers().size();
    List<Kind> kinds =
        size == LEAST
            ? List.of(Kind.ADD, Kind.PROMOTE, Kind.REPLACE)
            : size == MOST ? List.of(Kind.REMOVE, Kind.REPLACE) : List.of(Kind.values());
    Kind kind = kinds.get(random.nextInt(kinds.size()));
    var victims = new ArrayList<>(List.of(Victim.LEADER));
    if (kind.addsMember()) {
      victims.add(Victim.COMING);
    }
    if (kind.takes()) {
      victims.add(Victim.LEAVING);
    }
    return new MemberRound(faults, admin).run(kind, victims.get(random.nextInt(victims.size())));
  }

  /** Three of five replicas are a majority, so sends must continue. */
  static void killTwo(Faults faults) {
    LocalCluster cluster = faults.cluster();
    var others = new ArrayList<>(cluster.brokers());
    // The leader is always one of them, which makes the test harder.
    Node leader = cluster.leader();
    others.remove(leader);
    List<Node> killed = List.of(leader, others.get(faults.draw(0, others.size())));
    faults.kill(killed);
    faults.awaitMoreOks(200, PROGRESS);
    faults.startAll(killed, START_DEADLINE);
  }

  private Json json(ChaosResult result) {
    return result
        .json(outcomes.size())
        .put("replicas_in_the_end", result.counts().replicas())
        .put("two_of_five_killed", pairsKilled)
        .putTexts("schedule", result.schedule())
        .putObjects("outcomes", outcomes.stream().map(MemberKills::json).toList());
  }

  private static Json json(Outcome outcome) {
    return new Json()
        .put("change", outcome.kind().name())
        .put("killed", outcome.victim().name())
        .put("before", outcome.before())
        .put("after", outcome.after())
        .put("killed_at", outcome.killedAt().name())
        .put("interrupted_command", outcome.first())
        .put("millis", outcome.millis())
        .put("flaw", outcome.flaw());
  }
}
