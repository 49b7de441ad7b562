package io.keelmq.edge.connections;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.keelmq.common.HostPort;
import io.keelmq.common.StatusDetails;
import io.keelmq.common.UnreadResponses;
import io.keelmq.server.Scheduler;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The connections to one replica, as one channel. A server limits the calls on a connection, and
 * gRPC silently queues further ones until others end. Sends could wait forever for polls and
 * consumer streams. So each call uses the first connection below the limit.
 *
 * <p>Thread-safe: the list is guarded by its lock, under which no call is made. gRPC closes a
 * connection without calls after half an hour, and reopens it on demand.
 */
final class ReplicaConnections extends Channel {

  /** Servers accept 8,192. The margin is for calls that are starting and not counted yet. */
  private static final int CALLS_PER_CONNECTION = 8_000;

  /** Allows more calls than all polls and streams that a replica accepts from its clients. */
  private static final int MOST_CONNECTIONS = 12;

  /** Servers close a connection that pings more often than every 10 s. */
  private static final int PING_SECONDS = 11;

  private static final int CONNECT_TIMEOUT_MILLIS = 1_000;
  private static final int MAX_INBOUND_BYTES = 16 << 20;
  private static final int WINDOW_BYTES = 1 << 20;

  private final HostPort replica;
  private final ChannelCredentials credentials;
  private final int callsPerConnection;
  private final int mostConnections;
  private final List<Connection> connections = new ArrayList<>();
  private final Reachability reachability;
  private boolean closed;

  private record Connection(ManagedChannel channel, AtomicInteger calls) {}

  ReplicaConnections(HostPort replica, ChannelCredentials credentials, Scheduler scheduler) {
    this(replica, credentials, scheduler, CALLS_PER_CONNECTION, MOST_CONNECTIONS);
  }

  ReplicaConnections(
      HostPort replica,
      ChannelCredentials credentials,
      Scheduler scheduler,
      int callsPerConnection,
      int mostConnections) {
    this.replica = replica;
    this.reachability = new Reachability(this, this::reconnect, scheduler);
    this.credentials = credentials;
    this.callsPerConnection = callsPerConnection;
    this.mostConnections = mostConnections;
  }

  @Override
  public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
    Optional<Connection> free = free();
    if (free.isEmpty()) {
      return new RefusedCall<>(
          StatusDetails.tooManyRequests(
              "%d calls are open from this server to %s: connect to that replica directly"
                  .formatted(callsPerConnection * mostConnections, replica)));
    }
    ManagedChannel channel = free.get().channel();
    if (channel.getState(true) == ConnectivityState.TRANSIENT_FAILURE) {
      // Calls to a replica that has just restarted must not wait for gRPC's growing backoff.
      channel.resetConnectBackoff();
    }
    return new CountedCall<>(channel.newCall(method, options), free.get().calls(), reachability);
  }

  @Override
  public String authority() {
    return replica.toString();
  }

  private Optional<Connection> free() {
    synchronized (connections) {
      for (Connection connection : connections) {
        if (connection.calls().get() < callsPerConnection) {
          return Optional.of(connection);
        }
      }
      if (connections.size() == mostConnections) {
        return Optional.empty();
      }
      var opened = new Connection(open(), new AtomicInteger());
      connections.add(opened);
      if (closed) {
        // gRPC then fails the calls of callers that still have this channel.
        opened.channel().shutdownNow();
      }
      return Optional.of(opened);
    }
  }

  private ManagedChannel open() {
    return NettyChannelBuilder.forAddress(replica.host(), replica.port(), credentials)
        .directExecutor()
        .intercept(new UnreadResponses())
        .disableRetry()
        .maxInboundMessageSize(MAX_INBOUND_BYTES)
        .flowControlWindow(WINDOW_BYTES)
        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
        .keepAliveTime(PING_SECONDS, TimeUnit.SECONDS)
        .keepAliveTimeout(3, TimeUnit.SECONDS)
        .build();
  }

  Reachability reachability() {
    return reachability;
  }

  /**
   * New calls get new connections. Open calls keep theirs, because the replica may only be slow.
   */
  private void reconnect() {
    List<Connection> all;
    synchronized (connections) {
      all = List.copyOf(connections);
    }
    all.stream()
        .map(Connection::channel)
        .filter(channel -> channel.getState(false) == ConnectivityState.READY)
        .forEach(ManagedChannel::enterIdle);
  }

  /** How many connections there are. */
  int count() {
    synchronized (connections) {
      return connections.size();
    }
  }

  /** Accepts no more calls. Open calls continue. */
  void leave() {
    ended().forEach(connection -> connection.channel().shutdown());
  }

  /** Cancels all calls. */
  void cut() {
    ended().forEach(connection -> connection.channel().shutdownNow());
  }

  private List<Connection> ended() {
    synchronized (connections) {
      closed = true;
      return List.copyOf(connections);
    }
  }

  /** Counts a call from its start to its end, which gRPC always reports. */
  private static final class CountedCall<Q, R> extends SimpleForwardingClientCall<Q, R> {

    private final AtomicInteger calls;

    private final Reachability reachability;

    CountedCall(ClientCall<Q, R> call, AtomicInteger calls, Reachability reachability) {
      super(call);
      this.reachability = reachability;
      this.calls = calls;
    }

    @Override
    public void start(Listener<R> responses, Metadata headers) {
      calls.incrementAndGet();
      super.start(
          new SimpleForwardingClientCallListener<>(responses) {
            @Override
            public void onMessage(R message) {
              reachability.heard();
              super.onMessage(message);
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
              calls.decrementAndGet();
              super.onClose(status, trailers);
            }
          },
          headers);
    }
  }

  /** A call that ends as soon as it is started. */
  private static final class RefusedCall<Q, R> extends ClientCall<Q, R> {

    private final StatusRuntimeException why;

    RefusedCall(StatusRuntimeException why) {
      this.why = why;
    }

    @Override
    public void start(Listener<R> responses, Metadata headers) {
      responses.onClose(why.getStatus(), why.getTrailers());
    }

    @Override
    public void request(int messages) {
      // There will be none.
    }

    @Override
    public void cancel(String message, Throwable cause) {
      // It has ended.
    }

    @Override
    public void halfClose() {
      // It has ended.
    }

    @Override
    public void sendMessage(Q message) {
      // It has ended.
    }
  }
}
