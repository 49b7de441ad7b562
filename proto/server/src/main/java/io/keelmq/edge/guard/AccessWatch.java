package io.keelmq.edge.guard;

import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.keelmq.common.HostPort;
import io.keelmq.common.Observers;
import io.keelmq.v1.AccessList;
import io.keelmq.v1.SecurityGrpc;
import io.keelmq.v1.WatchAccessRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives users, rights and quotas from brokers. It watches several at once, so that no failure of
 * one has to be detected. Thread-safe: the lock guards the map. Its owner calls {@link #follow}
 * periodically.
 */
public final class AccessWatch implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(AccessWatch.class);

  /** More than the five replicas that a group can have. */
  private static final int MAX_SOURCES = 8;

  private static final int MAX_LIST_BYTES = 4 << 20;
  private static final int PING_SECONDS = 11;
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /**
   * Each has its own connection, because gRPC's pause between attempts to connect grows to minutes.
   */
  private record Watch(ManagedChannel channel, long sinceNanos) {}

  private final MemberCalls memberCalls;
  private final Consumer<AccessList> received;
  private final LongSupplier nanos;
  private final Map<String, Watch> watches = new HashMap<>();
  private boolean closed;

  /**
   * @param received called on any thread
   */
  public AccessWatch(MemberCalls memberCalls, Consumer<AccessList> received, LongSupplier nanos) {
    this.memberCalls = memberCalls;
    this.received = received;
    this.nanos = nanos;
  }

  /** Watches the first of these client addresses, also again after a failure, and no others. */
  public synchronized void follow(List<String> brokers) {
    List<String> wanted = brokers.stream().distinct().limit(closed ? 0 : MAX_SOURCES).toList();
    watches.forEach((broker, watch) -> {
      if (!wanted.contains(broker)) {
        watch.channel().shutdownNow();
      }
    });
    watches
        .values()
        .removeIf(watch ->
            watch.channel().isShutdown() && nanos.getAsLong() - watch.sinceNanos() > RETRY_NANOS);
    wanted.forEach(broker -> watches.computeIfAbsent(broker, this::open));
  }

  private Watch open(String broker) {
    HostPort address = HostPort.parse(broker);
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(address.host(), address.port(), memberCalls.credentials())
            .intercept(memberCalls)
            .directExecutor()
            .maxInboundMessageSize(MAX_LIST_BYTES)
            .keepAliveTime(PING_SECONDS, TimeUnit.SECONDS)
            .keepAliveTimeout(PING_SECONDS, TimeUnit.SECONDS)
            .build();
    StreamObserver<AccessList> lists =
        Observers.of(
            received,
            failure -> {
              LOG.debug("no users from {}: {}", broker, failure.getMessage());
              channel.shutdownNow();
            },
            channel::shutdownNow);
    Context.ROOT.run(() ->
        SecurityGrpc.newStub(channel).watchAccess(WatchAccessRequest.getDefaultInstance(), lists));
    return new Watch(channel, nanos.getAsLong());
  }

  @Override
  public synchronized void close() {
    closed = true;
    follow(List.of());
  }
}
