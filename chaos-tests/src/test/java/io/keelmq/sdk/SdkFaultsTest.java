package io.keelmq.sdk;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.keelmq.chaos.faults.Faults;
import io.keelmq.chaos.run.ChaosRun;
import io.keelmq.chaos.run.Clients;
import io.keelmq.client.KeelClient;
import io.keelmq.common.Json;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.ScratchCluster;
import io.keelmq.local.Seed;
import io.keelmq.local.Waiting;
import io.keelmq.sdk.SdkVerdict.Outage;
import io.keelmq.testing.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Goal: users of RocketMQ's own SDKs notice the death of a leader only as a pause. Method: for each
 * language and for KeelMQ's client, one program sends messages of all types and consumes them with
 * push and simple consumers. Meanwhile the test kills the leader every ten seconds, suspends it,
 * stops a name server, or restarts all nodes one after the other. Then {@link SdkVerdict} checks
 * each history.
 *
 * <p>The system tests run a short form, and the long tests all others, for a minute each. {@code
 * -Dsdk.seconds=300} sets that time, {@code -Dsdk.groups=3} spreads the topics over broker groups,
 * and {@code -Dsdk.result=FILE} writes the results as lines of JSON.
 */
@Tag("chaos")
@Timeout(value = 24, unit = TimeUnit.HOURS)
class SdkFaultsTest {

  private static final int OUTAGES = 2;
  private static final int BRIEF_SECONDS = 30;
  private static final Duration EVERY = Duration.ofSeconds(10);
  private static final Duration BETWEEN_RESTARTS = Duration.ofSeconds(3);
  private static final Duration OPEN_WITHIN = Duration.ofMinutes(3);

  /**
   * Python's SDK checks its stream every five minutes, and registers its topics on a new stream
   * only five minutes later. After that, the next transaction check may take four minutes.
   */
  private static final Duration DRAIN_WITHIN =
      Duration.ofSeconds(Long.getLong("sdk.drain.seconds", 900));

  private final long seed = Seeds.one(1);
  private final Random random = new Random(seed);
  private final List<Outage> outages = new ArrayList<>();
  private final Json summary = new Json();
  private int seconds = Integer.getInteger("sdk.seconds", 60);
  private int groups = Integer.getInteger("sdk.groups", 1);
  private Duration requestTimeout = SdkLoad.DEFAULT_TIMEOUT;
  private Duration drainWithin = DRAIN_WITHIN;
  private Runnable beforeDrain = () -> {};
  private int slowdown = 1;
  private int injected;
  private LocalCluster cluster;
  private KeelClient client;
  private SdkLoad load;
  private Faults faults;

  @Test
  @Tag("system")
  void aFewLeadersDie() throws Exception {
    seconds = BRIEF_SECONDS;
    requestTimeout = SdkLoad.BUSY_MACHINE_TIMEOUT;
    slowdown = 2;
    drainWithin = OPEN_WITHIN;
    // After a kill, these SDKs may have no stream for transaction checks for minutes. For Python's,
    // see DRAIN_WITHIN. Go's drops a broken stream, and opens another one only to send a command.
    beforeDrain =
        () -> List.of(Toolchain.PYTHON, Toolchain.GO).forEach(load::commitOpenTransactions);
    run("a few leaders die", this::killLeaders, true);
  }

  @Test
  @Tag("long")
  void leadersDie() throws Exception {
    run("leaders die", this::killLeaders, true);
  }

  @Test
  @Tag("long")
  void leadersFreeze() throws Exception {
    run("leaders freeze", this::freezeLeaders, false);
  }

  @Test
  @Tag("long")
  void nameServersDie() throws Exception {
    run("name servers die", this::killNameServers, true);
  }

  @Test
  @Tag("long")
  void allRestart() throws Exception {
    run("all restart", this::restartAll, true);
  }

  /** The queues of all topics move between broker groups all the time, while leaders die. */
  @Test
  @Tag("long")
  void queuesMove() throws Exception {
    groups = groups > 1 ? groups : 3;
    run("queues move", this::moveQueues, true);
  }

  /** The leader of some broker group dies every ten seconds, and all nodes die twice. */
  @Test
  @Tag("long")
  void clusterDies() throws Exception {
    run("cluster dies", end -> killLeadersAndCluster(end, () -> {}), true);
  }

  /** As {@link #clusterDies}, while broker groups are added and removed, and queues move. */
  @Test
  @Tag("long")
  void groupsChange() throws Exception {
    groups = groups > 1 ? groups : 4;
    // The changes have pauses of 30 s.
    seconds = Integer.getInteger("sdk.seconds", 300);
    run("groups change", this::changeGroups, true);
  }

  private void killLeaders(long endNanos) {
    while (System.nanoTime() - endNanos < 0) {
      injected++;
      killAndRestart(cluster.leader());
    }
  }

  private void killLeadersAndCluster(long endNanos, Runnable beforeKill) {
    long partNanos = (endNanos - System.nanoTime()) / (OUTAGES + 1);
    while (System.nanoTime() - endNanos < 0 || outages.size() < OUTAGES) {
      beforeKill.run();
      injected++;
      if (outages.size() < OUTAGES
          && endNanos - System.nanoTime() < (OUTAGES - outages.size()) * partNanos) {
        killCluster();
      } else {
        killAndRestart(someLeader());
      }
    }
  }

  private void killCluster() {
    long fromMillis = System.currentTimeMillis();
    faults.kill(cluster.nodes());
    faults.startAll(cluster.nodes(), OPEN_WITHIN);
    // The pause of gRPC between two connects grows with the time for which they have failed.
    Waiting.pause(
        Duration.ofMillis(Math.max(EVERY.toMillis(), System.currentTimeMillis() - fromMillis)));
    outages.add(new Outage(fromMillis, System.currentTimeMillis()));
  }

  private Node someLeader() {
    List<String> leaders =
        client.admin().clusterStatus().groups().stream()
            .map(group -> group.route().getLeaderNode())
            .filter(node -> !node.isEmpty())
            .toList();
    return leaders.isEmpty()
        ? cluster.leader()
        : cluster.node(leaders.get(random.nextInt(leaders.size())));
  }

  private void killAndRestart(Node broker) {
    faults.kill(broker);
    faults.start(broker);
    Waiting.pause(EVERY);
    cluster.awaitReady(List.of(broker), LocalCluster.START_DEADLINE);
  }

  private void changeGroups(long endNanos) {
    var changes =
        new GroupChanges(client, load.topics(), load.stored(), new Random(seed), DRAIN_WITHIN);
    var operator = CompletableFuture.runAsync(() -> changes.run(groups, endNanos));
    killLeadersAndCluster(endNanos, changes::awaitLateAddition);
    try {
      operator.join();
    } catch (CompletionException e) {
      faults.problem("the operator failed: " + e.getCause());
    }
    changes.report(summary);
  }

  private void moveQueues(long endNanos) {
    while (System.nanoTime() - endNanos < 0) {
      List<String> all =
          IntStream.range(0, groups).mapToObj(group -> "g" + group).collect(Collectors.toList());
      Collections.shuffle(all, random);
      List<String> some = all.subList(0, 1 + random.nextInt(groups));
      for (String topic : load.topics()) {
        faults.moveQueues(topic, some);
      }
      Waiting.pause(EVERY);
      injected++;
      killAndRestart(cluster.leader());
    }
  }

  private void freezeLeaders(long endNanos) {
    while (System.nanoTime() - endNanos < 0) {
      Node leader = cluster.leader();
      injected++;
      faults.freeze(leader);
      Waiting.pause(EVERY);
      faults.resume(leader);
      Waiting.pause(EVERY);
    }
  }

  private void killNameServers(long endNanos) {
    for (int i = 0; System.nanoTime() - endNanos < 0; i++) {
      Node one = cluster.nameServers().get(i % cluster.nameServers().size());
      injected++;
      faults.kill(one);
      Waiting.pause(EVERY);
      faults.startAndAwait(one);
      Waiting.pause(EVERY);
    }
  }

  /** Restarts all nodes, as an upgrade does. */
  private void restartAll(long endNanos) {
    do {
      faults.restartInTurn(BETWEEN_RESTARTS);
      injected += cluster.nodes().size();
    } while (System.nanoTime() - endNanos < 0);
  }

  /**
   * @param scenario injects faults until the given time in nanoseconds
   * @param repeated whether the retries of the SDKs must hide the faults from producers; they
   *     cannot if a producer is connected to a suspended process
   */
  private void run(String what, LongConsumer scenario, boolean repeated) throws Exception {
    // Before the cluster starts, because the first build of a program needs the processors.
    List<SdkLoad.Client> sdks = build();
    summary.put("run", what).put("seconds", seconds).put("groups", groups).put("seed", seed);
    try (ScratchCluster scratch = ScratchCluster.create(options -> options)) {
      cluster = scratch.cluster();
      cluster.start(LocalCluster.START_DEADLINE);
      cluster.addGroups(groups, LocalCluster.START_DEADLINE);
      try {
        List<String> figures =
            ChaosRun.run(
                run -> run.test(cluster),
                new Seed(seed),
                new Sdks(sdks, repeated),
                injector -> {
                  faults = injector;
                  scenario.accept(System.nanoTime() + Duration.ofSeconds(seconds).toNanos());
                  // Before the runner's repair, which would hide a node that has crashed.
                  cluster.awaitReady(cluster.nodes(), LocalCluster.START_DEADLINE);
                  load.awaitSends();
                });
        report(what, figures);
      } finally {
        NodeLogs.keep(cluster, "SdkFaultsTest-" + what.replace(' ', '-'));
      }
    }
  }

  private static List<SdkLoad.Client> build() throws IOException, InterruptedException {
    var sdks = new ArrayList<SdkLoad.Client>();
    for (Toolchain toolchain : Toolchain.values()) {
      String name = toolchain.lowerCase();
      if (List.of(System.getProperty("sdk.only", name).split(",", -1)).contains(name)) {
        sdks.add(SdkLoad.Client.of(toolchain));
      }
    }
    assertFalse(sdks.isEmpty(), "-Dsdk.only names none of java, node, python, go");
    sdks.add(SdkLoad.Client.own());
    return sdks;
  }

  private void report(String what, List<String> figures) throws IOException {
    var lines = new ArrayList<String>();
    lines.add(
        summary
            .put("faults", injected)
            .putNumbers(
                "outages_ms",
                outages.stream().map(outage -> outage.toMillis() - outage.fromMillis()).toList())
            .toString());
    lines.addAll(figures);
    lines.forEach(System.out::println);
    String file = System.getProperty("sdk.result");
    if (file != null) {
      Files.write(Path.of(file + "." + what.replace(' ', '-') + ".json"), lines);
    }
    assertEquals(
        List.of(),
        faults.problems(),
        () -> String.join("\n", lines) + "\n" + faults.schedule() + NodeLogs.warnings(cluster));
  }

  /** The programs as the clients of a run. The result has a line of figures for each. */
  private final class Sdks implements Clients<List<String>> {
    private final List<SdkLoad.Client> sdks;
    private final boolean repeated;

    Sdks(List<SdkLoad.Client> sdks, boolean repeated) {
      this.sdks = sdks;
      this.repeated = repeated;
    }

    @Override
    public void start(LocalCluster running, KeelClient operator) throws IOException {
      client = operator;
      load = new SdkLoad(running, operator, requestTimeout, slowdown, Toolchain.BUILD);
      for (SdkLoad.Client sdk : sdks) {
        load.start(sdk);
      }
      load.awaitSends();
    }

    @Override
    public long oks() {
      return load.sum(SdkVerdict::sent);
    }

    @Override
    public List<String> judge(Faults findings) {
      SdkLoad.Result result =
          assertDoesNotThrow(
              () -> {
                load.stopSending();
                beforeDrain.run();
                return load.judge(
                    drainWithin,
                    name -> repeated ? SdkLoad.mustSucceed(name) : List.of(),
                    (name, kind) -> outages);
              },
              () -> "the histories were not checked; earlier findings: " + findings.problems());
      result.broken().forEach(findings::problem);
      return result.lines();
    }

    @Override
    public void close() {
      load.close();
    }
  }
}
