package io.keelmq.remoting.transport;

import io.grpc.ServerCredentials;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.keelmq.common.Negotiators;
import io.keelmq.edge.memory.LimitedMemory;
import io.keelmq.edge.memory.RequestGate;
import io.keelmq.remoting.FrameService;
import io.keelmq.server.Metrics;
import io.keelmq.server.OuterListener;
import io.keelmq.server.RateLimitedLog;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** The Remoting connections of one server, and the limits that they share. Thread-safe. */
public final class RemotingPort {

  /**
   * What depends on the memory of the server.
   *
   * @param maxFrameBytes a larger frame is refused
   * @param maxUnsentBytes of all connections together
   * @param maxBodilessBytes of their open requests without a body
   * @param maxKeptBytes of what they have read ahead of a wait. Above an eighth of it, they read
   *     ahead very little, and a connection that exceeds it is closed
   * @param maxSkippedBytes of their small requests with a body that have skipped the gate's queue
   * @param unsentChanged gets each change of the unsent bytes, on any thread; must not block
   */
  public record Limits(
      int maxFrameBytes,
      long maxUnsentBytes,
      long maxBodilessBytes,
      long maxKeptBytes,
      long maxSkippedBytes,
      LongConsumer unsentChanged) {}

  /** Holds the largest message, which may be the first request of a connection. */
  static final int MAX_STRANGERS_BYTES = 5 << 20;

  /**
   * Holds the waiting pulls of a broker with the default memory, which have about 600 bytes each.
   */
  public static final int MAX_BODILESS_BYTES = 32 << 20;

  /** For the default memory: 28,000 waiting connections, or 1,800 that each keep a TLS record. */
  public static final int MAX_KEPT_BYTES = 32 << 20;

  /** For the default memory: a heartbeat or a send of 1 KiB from each of 8,000 connections. */
  public static final int MAX_SKIPPED_BYTES = 32 << 20;

  /** The longest time for which a connection that is being closed can still send. */
  static final Duration CLOSE_WITHIN = Duration.ofSeconds(1);

  private static final Logger LOG = LoggerFactory.getLogger(RemotingPort.class);

  private final FrameService service;
  private final RequestGate gate;
  private final RequestGate strangers;
  private final RequestGate bodiless;
  private final Limits limits;
  private final LongSupplier nanos;
  private final Set<SocketConnection> connections = ConcurrentHashMap.newKeySet();
  private final Map<ScheduledExecutorService, DeadlineChecks> checks = new ConcurrentHashMap<>();
  private final AtomicLong unsentBytes = new AtomicLong();
  private final AtomicLong keptBytes = new AtomicLong();
  private final AtomicLong skippedBytes = new AtomicLong();
  private final RateLimitedLog warnings;
  private volatile boolean stopping;
  private volatile OuterListener outer = OuterListener.NONE;

  /**
   * @param gate the one of the gRPC requests of the same server
   * @param nanos monotonic
   */
  public RemotingPort(FrameService service, RequestGate gate, Limits limits, LongSupplier nanos) {
    this.service = service;
    this.gate = gate;
    this.strangers =
        RequestGate.of(
            new LimitedMemory(Math.min(MAX_STRANGERS_BYTES, 4L * limits.maxFrameBytes())));
    this.bodiless = RequestGate.of(new LimitedMemory(limits.maxBodilessBytes()));
    this.limits = limits;
    this.nanos = nanos;
    this.warnings = new RateLimitedLog(LOG, () -> Duration.ofNanos(nanos.getAsLong()).toMillis());
  }

  /** Wraps the credentials of a gRPC server, so that its port serves Remoting too. */
  public ServerCredentials share(ServerCredentials credentials) {
    return Negotiators.with(
        credentials, (grpc, negotiator) -> new ProtocolSwitch(this, grpc, negotiator));
  }

  /** Must be called before the first connection. */
  public void listensOn(OuterListener listener) {
    outer = listener;
  }

  boolean isOuter(int localPort) {
    return outer.ports().contains(localPort);
  }

  /** The number of open connections. */
  public int connections() {
    return connections.size();
  }

  public void register(Metrics metrics) {
    metrics.gauge(
        "keelmq_remoting_connections",
        "Open connections of RocketMQ's Remoting protocol.",
        this::connections);
  }

  /** Resets the open connections, so that their clients connect again. */
  public void closeAll() {
    connections.forEach(SocketConnection::close);
  }

  /** Resets the connections to an IP address that this machine has lost. */
  public void closeAt(InetAddress lost) {
    connections.stream()
        .filter(it -> it.cameThrough(lost))
        .forEach(it -> it.reset("its address has moved"));
  }

  /**
   * Reads no more requests, answers the open ones, and resets all connections, also later ones.
   * Call it before the gRPC server stops, whose threads they use.
   *
   * @param deadline for the answers; it is cut to a second, because pulls wait much longer
   */
  public void stop(Duration deadline) throws InterruptedException {
    stopping = true;
    Duration within = deadline.compareTo(CLOSE_WITHIN) < 0 ? deadline : CLOSE_WITHIN;
    connections.forEach(connection -> connection.closeWhenAnswered(within));
    for (SocketConnection connection : connections) {
      if (!connection.awaitClosed(SocketConnection.PATIENCE)) {
        // An event loop hangs. Waiting for its other connections would not help.
        return;
      }
    }
  }

  SocketConnection accept(Channel channel) {
    var connection = new SocketConnection(this, channel);
    connections.add(connection);
    checks.computeIfAbsent(connection.loop(), DeadlineChecks::new).add(connection);
    connection.start();
    if (stopping) {
      connection.reset("the server stops");
    }
    return connection;
  }

  void forget(SocketConnection connection) {
    checks.get(connection.loop()).remove(connection);
    connections.remove(connection);
  }

  FrameService service() {
    return service;
  }

  RequestGate gate() {
    return gate;
  }

  /** Large frames of callers that have not proved who they are pass this gate first. */
  RequestGate strangers() {
    return strangers;
  }

  /**
   * Small frames without a body pass this gate instead of the server's. Otherwise pulls that wait
   * for messages would use up the memory for sending them.
   */
  RequestGate bodiless() {
    return bodiless;
  }

  int maxFrameBytes() {
    return limits.maxFrameBytes();
  }

  long now() {
    return nanos.getAsLong();
  }

  /**
   * Whether handlers should wait before they produce more. The rest is for what they have begun.
   */
  boolean hasBacklog() {
    return unsentBytes.get() > limits.maxUnsentBytes() / 2;
  }

  void keptChanged(long bytes) {
    keptBytes.addAndGet(bytes);
  }

  long keptBytes() {
    return keptBytes.get();
  }

  boolean allowsReadAhead() {
    return keptBytes() < limits.maxKeptBytes() / 8;
  }

  boolean keepsTooMuch() {
    return keptBytes() > limits.maxKeptBytes();
  }

  void warnOfWaiting() {
    warnings.write(
        Level.WARN,
        "memory",
        "closing Remoting connections, because too many wait for memory: send less, or raise the setting memory");
  }

  void skippedChanged(long bytes) {
    skippedBytes.addAndGet(bytes);
  }

  /**
   * Whether a small frame may skip the gate's queue. Most of the room is for quiet connections, so
   * that the heartbeats of consumers pass a flood of sends.
   *
   * @param isQuiet whether its connection has no other open request with a body
   */
  boolean allowsSkip(boolean isQuiet) {
    return skippedBytes.get() < limits.maxSkippedBytes() / (isQuiet ? 1 : 8);
  }

  void unsentChanged(long bytes) {
    limits.unsentChanged().accept(bytes);
    if (unsentBytes.addAndGet(bytes) > limits.maxUnsentBytes() && bytes > 0) {
      resetSlowest();
    }
  }

  private void resetSlowest() {
    SocketConnection slowest = null;
    long most = 0;
    for (SocketConnection connection : connections) {
      long unsent = connection.unsentBytes();
      if (unsent > most) {
        slowest = connection;
        most = unsent;
      }
    }
    if (slowest != null) {
      slowest.reset("it has the most unread bytes, and the memory for responses is used up");
    }
  }
}
