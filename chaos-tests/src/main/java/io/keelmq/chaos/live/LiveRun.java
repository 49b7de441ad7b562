package io.keelmq.chaos.live;

import io.keelmq.chaos.network.Forwarder;
import io.keelmq.chaos.network.Network;
import io.keelmq.chaos.network.Sandbox;
import io.keelmq.chaos.power.PowerDisks;
import io.keelmq.chaos.report.ClientTrace;
import io.keelmq.chaos.report.Episode;
import io.keelmq.chaos.report.Part;
import io.keelmq.chaos.report.Progress;
import io.keelmq.chaos.report.RunTrace;
import io.keelmq.chaos.run.ChaosOptions;
import io.keelmq.chaos.run.Fault;
import io.keelmq.client.KeelClient;
import io.keelmq.client.KeelException;
import io.keelmq.common.Json;
import io.keelmq.local.ClientBootstrap;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.ClusterFolder;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.Distribution;
import io.keelmq.local.KillOnExit;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.NodeStatus;
import io.keelmq.local.PortPlan;
import io.keelmq.local.Waiting;
import io.keelmq.sdk.SdkHistory;
import io.keelmq.sdk.SdkLoad;
import io.keelmq.sdk.SdkLoad.Client;
import io.keelmq.sdk.Toolchain;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;

/**
 * Starts a cluster and one client of each kind, injects faults, and checks the histories. SDKs
 * choose their broker themselves, so each fault hits the three brokers in turn. Owned by one
 * thread.
 */
public final class LiveRun {

  private static final List<String> BROKERS = List.of("n1", "n2", "n3");
  private static final List<String> NAME_SERVERS = List.of("ns1", "ns2");

  private static final long DISK_BYTES = 8L << 30;
  private static final Duration START_WITHIN = Duration.ofMinutes(3);
  private static final Duration SETTLED_WITHIN = Duration.ofSeconds(30);

  /** A pull of a Remoting client whose connection is dead ends only after 30 s. */
  private static final Duration REMOTING_SETTLED_WITHIN = Duration.ofSeconds(60);

  private static final Duration MAX_PAUSE_AT_STABLE_ADDRESS = Duration.ofSeconds(5);
  private static final Duration POLL = Duration.ofMillis(500);

  /** The last messages have a delay of 3 s. */
  private static final Duration LAST_DELAY = Duration.ofSeconds(5);

  /** A half message whose commit failed waits for a transaction check. */
  private static final Duration CHECKED_WITHIN = Duration.ofMinutes(5);

  private final InstantSource clock = InstantSource.system();
  private final ChaosOptions options;
  private final List<Fault> faults;
  private final List<Client> clients;
  private final Progress progress;
  private final List<Episode> episodes = new ArrayList<>();
  private final List<String> problems = new ArrayList<>();

  /**
   * @param faults without drills; those of the network need a {@link Sandbox}
   */
  public LiveRun(
      ChaosOptions options, List<Fault> faults, List<Client> clients, Progress progress) {
    this.options = options;
    this.faults = faults;
    this.clients = clients;
    this.progress = progress;
  }

  /** The folder of the cluster is kept if a promise was broken. */
  public Part run() throws IOException {
    Path folder = Files.createTempDirectory("keelmq-chaos-");
    progress.status(() -> "starting the cluster");
    Optional<Network> network = network(folder);
    Optional<PowerDisks> disks =
        faults.contains(Fault.POWER)
            ? Optional.of(PowerDisks.create(folder, BROKERS, DISK_BYTES))
            : Optional.empty();
    Optional<Forwarder> balancer =
        options.hasStableAddress() ? Optional.of(Forwarder.open()) : Optional.empty();
    LocalCluster cluster =
        LocalCluster.create(
            new ClusterOptions(folder, Distribution.find(), ports(network))
                .withBrokerSettings(
                    balancer.map(it -> Map.of("remoting.address", it.address())).orElse(Map.of()))
                .withBrokerJvm(Distribution.QUICK_START),
            new ClientBootstrap());
    balancer.ifPresent(
        it ->
            it.leadTo(
                cluster.brokers(),
                broker -> cluster.status(broker).state() == NodeStatus.State.READY));
    var guard =
        new KillOnExit(
            cluster,
            () -> {
              disks.ifPresent(PowerDisks::close);
              ClusterFolder.deleteTree(folder);
            });
    Part part;
    try (var operator = KeelClient.connect(cluster.endpoints());
        var watch = new ReplicaWatch(clock, cluster.brokers(), options.groups());
        var load =
            new SdkLoad(
                cluster,
                operator,
                options.requestTimeout(),
                options.slowdown(),
                folder.resolve("logs"))) {
      List<Client> placed =
          clients.stream()
              .map(
                  client ->
                      network.isPresent() ? client.through(Node.enter(client.name())) : client)
              .toList();
      part = run(new Testbed(cluster, operator, watch, load, placed, network, disks));
    } finally {
      balancer.ifPresent(Forwarder::close);
      cluster.killEverything();
      disks.ifPresent(PowerDisks::close);
      guard.close();
    }
    if (part.holds()) {
      ClusterFolder.deleteTree(folder);
    } else {
      progress.line("the logs and the data are in " + folder);
    }
    return part;
  }

  private Optional<Network> network(Path folder) throws IOException {
    if (!Sandbox.isInside()) {
      return Optional.empty();
    }
    var hosts = new ArrayList<>(BROKERS);
    hosts.addAll(NAME_SERVERS);
    clients.forEach(client -> hosts.add(client.name()));
    return Optional.of(Network.create(folder, hosts));
  }

  private PortPlan ports(Optional<Network> network) {
    if (network.isEmpty()) {
      return new PortPlan.Free(options.seed().random());
    }
    return new PortPlan.Namespaces(
        node ->
            options.hostNames() && BROKERS.contains(node)
                ? Network.name(node)
                : network.get().address(node));
  }

  private Part run(Testbed bed) throws IOException {
    bed.cluster().start(options.groups(), START_WITHIN);
    bed.watch().start();
    if (!bed.watch().await(START_WITHIN, bed.watch().allFollow())) {
      throw new ClusterFailure("the replicas do not follow a leader after their start");
    }
    progress.status(() -> "starting the clients");
    for (Client client : bed.clients()) {
      bed.load().start(client);
    }
    bed.load().awaitSends();
    long beganMillis = clock.millis();
    try {
      injectAll(bed);
    } catch (IllegalStateException | UncheckedIOException | ClusterFailure | KeelException e) {
      // A cluster that does not recover is a finding. The history until then is checked too.
      problems.add(e.getMessage());
      progress.line(e.getMessage());
      repair(bed);
    }
    long endedMillis = clock.millis();
    progress.status(() -> "waiting for the last messages");
    var figures = new Json();
    try {
      judge(bed, figures);
    } catch (IllegalStateException | UncheckedIOException | KeelException e) {
      problems.add("the histories were not checked: " + e.getMessage());
    }
    var traces = new LinkedHashMap<String, ClientTrace>();
    bed.clientNames().forEach(name -> traces.put(name, new ClientTrace(bed.load().history(name))));
    var runTrace =
        new RunTrace(beganMillis, endedMillis, episodes, bed.watch().elections(), traces);
    if (options.hasStableAddress()) {
      bed.clientNames().stream()
          .filter(SdkLoad::isRemoting)
          .forEach(
              client ->
                  problems.addAll(runTrace.pausesBeyond(MAX_PAUSE_AT_STABLE_ADDRESS, client)));
    }
    return new Part(
        String.join(", ", faults.stream().map(Fault::label).toList()),
        problems,
        figures,
        Optional.of(runTrace));
  }

  private void injectAll(Testbed bed) throws IOException {
    Random random = options.seed().random(1);
    int rounds = options.rounds(BROKERS.size());
    if (options.time().isEmpty()) {
      // A fault drives the clients away from its broker. All its rounds in a row reach every
      // client.
      for (Fault fault : faults) {
        for (int round = 0; round < rounds; round++) {
          inject(bed, fault, round, random);
        }
      }
      return;
    }
    BooleanSupplier hasTime = options.hasTime();
    var order = new ArrayList<>(faults);
    for (long done = 0;
        done == 0 || (done / order.size() < rounds && hasTime.getAsBoolean());
        done++) {
      int next = (int) (done % order.size());
      if (next == 0) {
        Collections.shuffle(order, random);
      }
      inject(bed, order.get(next), episodes.size(), random);
    }
  }

  private void inject(Testbed bed, Fault fault, int turn, Random random) throws IOException {
    Node victim = bed.cluster().node(BROKERS.get(turn % BROKERS.size()));
    List<SdkHistory> histories = bed.clientNames().stream().map(bed.load()::history).toList();
    int number = episodes.size() + 1;
    progress.status(
        () ->
            "fault %d, %s: %d sent, %d failed"
                .formatted(
                    number,
                    fault.label(),
                    histories.stream().mapToLong(SdkHistory::sent).sum(),
                    histories.stream().mapToLong(SdkHistory::failed).sum()));
    Episode episode =
        new Injection(bed, clock, random, fault, victim, number).run(options.faultLasts());
    episodes.add(episode);
    progress.line(episode.text());
  }

  private static void repair(Testbed bed) {
    bed.network().ifPresent(Network::heal);
    for (Node node : bed.cluster().nodes()) {
      if (bed.cluster().isRunning(node)) {
        bed.cluster().resume(node);
      } else {
        bed.cluster().startNode(node);
      }
    }
  }

  /** A step that fails is a finding, and the histories are still checked. */
  private void attempt(Runnable step) {
    try {
      step.run();
    } catch (IllegalStateException | UncheckedIOException | CompletionException | KeelException e) {
      problems.add(e.getMessage());
    }
  }

  private void judge(Testbed bed, Json figures) {
    SdkLoad load = bed.load();
    attempt(load::stopSending);
    if (problems.isEmpty()) {
      long healedMillis = episodes.get(episodes.size() - 1).healedMillis();
      long dueMillis = clock.millis() + LAST_DELAY.toMillis();
      for (String client : bed.clientNames()) {
        Duration within = SdkLoad.isRemoting(client) ? REMOTING_SETTLED_WITHIN : SETTLED_WITHIN;
        long endMillis = Math.max(healedMillis + within.toMillis(), dueMillis);
        // The wait for the recovery can take longer than the limit.
        long late = load.history(client).late(healedMillis, healedMillis + within.toMillis());
        if (late > 0) {
          problems.add(
              "%s: %d messages arrived more than %d s after the last heal"
                  .formatted(client, late, within.toSeconds()));
        }
        long left = load.inFlight(client);
        while (left > 0 && clock.millis() < endMillis) {
          Waiting.pause(POLL);
          left = load.inFlight(client);
        }
        if (left > 0) {
          problems.add(
              "%s: %d messages are in flight %d s after the last heal"
                  .formatted(client, left, (clock.millis() - healedMillis) / 1_000));
        }
      }
      figures.put("checked_after_last_heal_ms", clock.millis() - healedMillis);
    }
    // After a broken connection, these SDKs may have no stream for transaction checks for minutes.
    attempt(
        () ->
            figures.put(
                "transactions_committed_by_operator",
                load.commitOpenTransactions(Toolchain.PYTHON)
                    + load.commitOpenTransactions(Toolchain.GO)));
    SdkLoad.Result result =
        load.judge(
            problems.isEmpty() ? CHECKED_WITHIN : SETTLED_WITHIN,
            SdkLoad::mustSucceed,
            (client, kind) ->
                episodes.stream()
                    .flatMap(episode -> episode.excuse(client, kind).stream())
                    .toList());
    problems.addAll(result.broken());
    figures.putObjects("histories", result.figures());
  }
}
