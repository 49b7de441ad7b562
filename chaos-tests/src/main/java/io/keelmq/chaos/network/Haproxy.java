package io.keelmq.chaos.network;

import io.keelmq.common.HostPort;
import io.keelmq.local.ChildProcess;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.Distribution;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.PortPlan;
import io.keelmq.local.SystemCommand;
import io.keelmq.local.Waiting;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * HAProxy with the configuration of the distribution, before three brokers and two name servers.
 * Owned by one thread.
 */
public final class Haproxy implements AutoCloseable {

  /** Its name in a {@link Network}. */
  public static final String HOST = "balancer";

  private static final Duration START_WITHIN = Duration.ofMinutes(1);

  private final HostPort forBrokers;
  private final HostPort forNameServers;
  private final List<String> launcher;
  private Optional<ChildProcess> process = Optional.empty();

  /**
   * @param launcher the words before its command, such as those that enter a namespace
   */
  public Haproxy(HostPort forBrokers, HostPort forNameServers, List<String> launcher) {
    this.forBrokers = forBrokers;
    this.forNameServers = forNameServers;
    this.launcher = List.copyOf(launcher);
  }

  /** On its host of a network, with the ports and the packet filter of the distribution. */
  public static Haproxy in(Network network) {
    var filter = new ArrayList<>(Node.enter(HOST));
    filter.addAll(List.of("nft", "-f", shipped("resets.nft").toString()));
    SystemCommand.output(filter);
    String address = network.address(HOST);
    return new Haproxy(new HostPort(address, 8081), new HostPort(address, 9876), Node.enter(HOST));
  }

  private static Path shipped(String file) {
    return Distribution.find().home().resolve("deploy/haproxy").resolve(file);
  }

  /** What the brokers need. */
  public Map<String, String> settings() {
    return Map.of("client.stable.address", forBrokers.toString());
  }

  /** Returns when it accepts connections. */
  public void start(LocalCluster cluster) {
    Path log = cluster.dir().resolve("logs/haproxy.log");
    var command = new ArrayList<>(launcher);
    command.addAll(List.of("haproxy", "-db", "-f", shipped("haproxy.cfg").toString()));
    var builder = new ProcessBuilder(command);
    builder.environment().put("FOR_BROKERS", forBrokers.toString());
    builder.environment().put("FOR_NAME_SERVERS", forNameServers.toString());
    name(cluster.brokers(), "BROKER_", builder.environment());
    name(cluster.nameServers(), "NAME_SERVER_", builder.environment());
    var started = ChildProcess.start(builder, log);
    process = Optional.of(started);
    if (!Waiting.until(START_WITHIN, () -> !started.isAlive() || PortPlan.accepts(forNameServers))
        || !started.isAlive()) {
      throw new ClusterFailure("HAProxy has not started: " + started.log());
    }
  }

  private static void name(List<Node> nodes, String prefix, Map<String, String> variables) {
    for (int i = 1; i <= nodes.size(); i++) {
      variables.put(prefix + i, nodes.get(i - 1).client().toString());
      variables.put(prefix + i + "_OPS", Integer.toString(nodes.get(i - 1).opsPort()));
    }
  }

  @Override
  public void close() {
    process.ifPresent(ChildProcess::kill);
    process = Optional.empty();
  }
}
