package io.keelmq.bench.recovery;

import io.keelmq.bench.load.ClusterBench;
import io.keelmq.bench.load.Pauses;
import io.keelmq.bench.load.Pauses.Pause;
import io.keelmq.bench.load.Receipts;
import io.keelmq.client.KeelClient;
import io.keelmq.client.cli.bench.LoadRun;
import io.keelmq.common.Json;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.Seed;
import io.keelmq.local.Waiting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures how long sends pause when the leader is killed with -9. Kills and restarts it repeatedly
 * under a steady load that does not slow down with the responses (open loop). The exit code is 1 if
 * a send or the sender itself failed.
 */
@Command(
    name = "failover",
    showDefaultValues = true,
    description = "Pause around kill -9 of the leader, over many kills, as JSON.")
public final class FailoverBench extends ClusterBench {

  private static final String TOPIC = "pauses";
  private static final Duration PROGRESS = Duration.ofSeconds(60);

  @Option(names = "--rate", defaultValue = "1000", description = "Messages per second.")
  int rate;

  @Option(names = "--body", defaultValue = "256", description = "Bytes of a message.")
  int bodyBytes;

  @Option(names = "--brokers", defaultValue = "3", description = "Number of brokers, 3 or 5.")
  int brokers;

  @Option(names = "--kills", defaultValue = "10")
  int kills;

  @Option(
      names = "--election-timeout",
      defaultValue = "1000ms",
      description = "Election timeout of the brokers.")
  String electionTimeout;

  @Override
  protected ClusterOptions options(ClusterOptions standard) {
    return standard
        .withBrokers(brokers)
        .withBrokerSettings(Map.of("raft.election.timeout", electionTimeout));
  }

  @Override
  protected Json measure(LocalCluster cluster, KeelClient client) {
    client.admin().createTopic(TOPIC, 4);
    var killedNanos = new ArrayList<Long>();
    var receipts = new Receipts();
    LoadRun load = receipts.steadyLoad(client, TOPIC, rate, bodyBytes, new Seed(1));
    try (load) {
      load.start(Long.MAX_VALUE);
      for (int kill = 1; kill <= kills; kill++) {
        awaitSecondOf(load);
        Node leader = cluster.leader();
        killedNanos.add(System.nanoTime());
        cluster.kill(leader);
        awaitSecondOf(load);
        cluster.startNode(leader);
        cluster.awaitReady(cluster.brokers(), LocalCluster.START_DEADLINE);
        System.err.printf(Locale.ROOT, "kill %d of %d: %s%n", kill, kills, leader.id());
      }
      awaitSecondOf(load);
      load.drain(Receipts.TIMEOUT.toNanos());
    }
    require(load.failed() == 0 && load.troubles().isEmpty());
    return report(receipts.pausesAround(killedNanos), load);
  }

  private void awaitSecondOf(LoadRun load) {
    long wanted = load.acknowledged() + rate;
    if (!Waiting.until(PROGRESS, () -> load.acknowledged() >= wanted)) {
      throw new ClusterFailure("sends made no progress within " + PROGRESS);
    }
  }

  private Json report(List<Pause> pauses, LoadRun load) {
    var gaps = pauses.stream().map(Pause::longestGapNanos).toList();
    var firsts = pauses.stream().map(Pause::firstOkNanos).toList();
    return new Json()
        .put("kills", pauses.size())
        .put("brokers", brokers)
        .put("election_timeout", electionTimeout)
        .put("messages_per_second", rate)
        .put("body_bytes", bodyBytes)
        .put("acked", load.acknowledged())
        .put("failed", load.failed())
        .put("longest_gap_ms", Pauses.summary(gaps))
        .put("kill_to_first_ok_ms", Pauses.summary(firsts))
        .putNumbers("longest_gaps_ms", gaps.stream().map(Pauses::millis).toList())
        .putNumbers("kills_to_first_ok_ms", firsts.stream().map(Pauses::millis).toList())
        .putTexts("troubles", load.troubles());
  }
}
