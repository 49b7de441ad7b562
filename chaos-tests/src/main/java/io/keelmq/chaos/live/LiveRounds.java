package io.keelmq.chaos.live;

import io.keelmq.chaos.network.Haproxy;
import io.keelmq.chaos.network.Network;
import io.keelmq.chaos.power.PowerDisks;
import io.keelmq.chaos.report.Part;
import io.keelmq.chaos.report.Progress;
import io.keelmq.chaos.run.ChaosOptions;
import io.keelmq.chaos.run.ChaosRun;
import io.keelmq.chaos.run.Fault;
import io.keelmq.client.KeelException;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.ClusterFolder;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.Distribution;
import io.keelmq.local.Forwarder;
import io.keelmq.local.Node;
import io.keelmq.local.PortPlan;
import io.keelmq.local.Sandbox;
import io.keelmq.sdk.SdkLoad.Client;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.BooleanSupplier;

/**
 * The scenario of the faults that share a cluster and one client of each kind. SDKs choose their
 * broker themselves, so each fault hits the three brokers in turn. Owned by one thread.
 */
public final class LiveRounds {

  private static final List<String> BROKERS = List.of("n1", "n2", "n3");
  private static final List<String> NAME_SERVERS = List.of("ns1", "ns2");

  private static final long DISK_BYTES = 8L << 30;

  private final ChaosOptions options;
  private final List<Fault> faults;
  private final List<Client> clients;
  private final Progress progress;
  private int injected;

  /**
   * @param faults without drills; those of the network need a {@link Sandbox}
   */
  public LiveRounds(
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
    Optional<Haproxy> haproxy = network.filter(any -> options.hasHaproxy()).map(Haproxy::in);
    var cluster =
        new ClusterOptions(folder, Distribution.find(), ports(network))
            .withBrokerSettings(
                balancer
                    .map(it -> Map.of("remoting.address", it.address()))
                    .or(() -> haproxy.map(Haproxy::settings))
                    .orElse(Map.of()))
            .withBrokerJvm(Distribution.QUICK_START);
    Runnable onExit =
        () -> {
          disks.ifPresent(PowerDisks::close);
          ClusterFolder.deleteTree(folder);
        };
    var stage =
        ChaosRun.processes(cluster, options.groups(), Programs.START_WITHIN, Duration.ZERO, onExit);
    List<Client> placed =
        clients.stream()
            .map(client -> network.isPresent() ? client.through(Node.enter(client.name())) : client)
            .toList();
    String title = String.join(", ", faults.stream().map(Fault::label).toList());
    var programs = new Programs(options, title, placed, balancer, haproxy, progress);
    Part part;
    try {
      part =
          ChaosRun.run(
              stage,
              options.seed(),
              programs,
              injector -> play(new Testbed(injector, programs, network, disks)));
    } finally {
      balancer.ifPresent(Forwarder::close);
      haproxy.ifPresent(Haproxy::close);
      disks.ifPresent(PowerDisks::close);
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
    hosts.add(Haproxy.HOST);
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

  private void play(Testbed bed) {
    try {
      injectAll(bed);
    } catch (IllegalStateException | UncheckedIOException | ClusterFailure | KeelException e) {
      // A cluster that does not recover is a finding. The history until then is checked too.
      bed.faults().problem(e.getMessage());
      progress.line(e.getMessage());
      bed.network().ifPresent(Network::heal);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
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
      inject(bed, order.get(next), injected, random);
    }
  }

  private void inject(Testbed bed, Fault fault, int turn, Random random) throws IOException {
    Node victim = bed.faults().cluster().node(BROKERS.get(turn % BROKERS.size()));
    Programs programs = bed.programs();
    int number = ++injected;
    progress.status(
        () ->
            "fault %d, %s: %d sent, %d failed"
                .formatted(number, fault.label(), programs.oks(), programs.fails()));
    programs.add(
        new Injection(bed, random, fault, victim, number)
            .run(options.settleTime(), options.faultLasts()));
  }
}
