package io.keelmq.embedded;

import io.keelmq.broker.app.EmbeddedBroker;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.Node;
import io.keelmq.nameserver.NameServerMain;
import io.keelmq.raftlog.disk.Disk;
import io.keelmq.raftlog.disk.RealDisk;
import io.keelmq.server.Dialer;
import io.keelmq.server.Metrics;
import io.keelmq.server.SystemScheduler;
import io.keelmq.server.Timing;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The machine of one node in this JVM: its clock, its disk, and the server that runs on it.
 * Thread-safe; one thread at a time starts or ends the server.
 */
final class EmbeddedNode {

  private static final Logger LOG = LoggerFactory.getLogger(EmbeddedNode.class);

  /** One life of the server. */
  private record Run(Runnable stop, Runnable abort, BooleanSupplier hasEnded, Metrics metrics) {}

  private final Node node;
  private final TestNetwork network;
  private final Timing timing;

  private volatile Duration clockOffset = Duration.ZERO;
  private volatile Disk disk = new RealDisk();
  private volatile Optional<Run> run = Optional.empty();

  EmbeddedNode(Node node, TestNetwork network, Timing timing) {
    this.node = node;
    this.network = network;
    this.timing = timing;
  }

  void setClockOffset(Duration offset) {
    clockOffset = offset;
  }

  void setDisk(Disk forNextStart) {
    disk = forNextStart;
  }

  /** Starts the server. It does not wait for a broker, which may wait for other brokers. */
  void start(Map<String, String> settings) {
    LOG.info("start {}", node.id());
    List<String> arguments = SingleNode.arguments(settings);
    Dialer dialer = network.dialerOf(node);
    network.setUp(node, true);
    run = Optional.of(node.isBroker() ? broker(arguments, dialer) : nameServer(arguments, dialer));
  }

  private Run broker(List<String> settings, Dialer dialer) {
    var broker =
        new EmbeddedBroker(
            settings,
            new SystemScheduler(() -> Instant.now().plus(clockOffset)),
            timing,
            disk,
            dialer);
    new Thread(() -> start(broker), "start-" + node.id()).start();
    return new Run(broker::stop, broker::abort, broker::hasEnded, broker.metrics());
  }

  private void start(EmbeddedBroker broker) {
    try {
      broker.start();
    } catch (IOException e) {
      LOG.error("{} did not start", node.id(), e);
    }
  }

  private Run nameServer(List<String> settings, Dialer dialer) {
    try {
      var metrics = new Metrics();
      Runnable stop = NameServerMain.embed(settings, dialer, timing, metrics);
      return new Run(stop, stop, () -> false, metrics);
    } catch (IOException e) {
      throw new ClusterFailure(node.id() + " did not start: " + e.getMessage(), e);
    }
  }

  Metrics metrics() {
    return run.orElseThrow().metrics();
  }

  boolean isRunning() {
    return run.isPresent() && !hasGivenUp();
  }

  /** Whether the server has ended by itself. */
  boolean hasGivenUp() {
    return run.filter(current -> current.hasEnded().getAsBoolean()).isPresent();
  }

  /** Stops the server as a signal would. */
  void stop() {
    LOG.info("stop {}", node.id());
    run.ifPresent(current -> current.stop().run());
    run = Optional.empty();
    network.setUp(node, false);
  }

  /** Makes the node vanish for all others. {@link #abort} must follow. */
  void disconnect() {
    LOG.info("kill {}", node.id());
    network.setUp(node, false);
  }

  void abort() {
    run.ifPresent(current -> current.abort().run());
    run = Optional.empty();
  }
}
