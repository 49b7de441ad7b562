package io.keelmq.client.route;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.keelmq.client.ClientClosed;
import io.keelmq.common.BrokerGroupHeader;
import io.keelmq.common.HostPort;
import io.keelmq.common.SocketBuffers;
import io.keelmq.common.UnreadResponses;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * One connection to each address, shared by all calls to it. Thread-safe: the monitor guards the
 * map; no outside calls are made under it.
 */
public final class Channels {

  /** Fits a batch of 8 MiB and its overhead. */
  static final int MAX_INBOUND_BYTES = 20 << 20;

  /** Calls that are not watched detect a frozen peer within the sum of both keep-alive times. */
  static final long KEEP_ALIVE_SECONDS = 10;

  static final long KEEP_ALIVE_TIMEOUT_SECONDS = 3;

  /** An attempt to reach a dead machine must end, so that its name is looked up again. */
  private static final int CONNECT_TIMEOUT_MILLIS = 5_000;

  /** An address that left the routes for this long is not expected back. */
  static final long FORGET_AFTER_SECONDS = 60;

  private final ChannelCredentials credentials;
  private final List<ClientInterceptor> interceptors;
  private final Admission admission;
  private final ClientLoop loop;
  private final Map<String, Entry> open = new HashMap<>();
  private boolean closed;

  /** Where this client reaches the brokers that the routes name by other addresses. */
  private Map<String, String> outer = Map.of();

  /**
   * @param credentials the transport credentials
   * @param interceptors of each call, such as the one that signs it
   */
  Channels(
      ChannelCredentials credentials,
      List<ClientInterceptor> interceptors,
      Admission admission,
      ClientLoop loop) {
    this.credentials = credentials;
    this.interceptors = interceptors;
    this.admission = admission;
    this.loop = loop;
  }

  /**
   * @param address host:port
   * @throws ClientClosed after {@link #close}
   */
  public ManagedChannel at(String address) {
    return connection(address).channel();
  }

  /**
   * @param addresses the outer address for each client address. One that several brokers share
   *     leads to any of them, so it is no use for the calls to a certain one
   */
  synchronized void reachAt(Map<String, String> addresses) {
    outer = new HashMap<>(addresses);
    outer.values().removeIf(address -> Collections.frequency(addresses.values(), address) > 1);
  }

  private String reached(String address) {
    return outer.getOrDefault(address, address);
  }

  private synchronized Connection connection(String named) {
    String address = reached(named);
    if (closed) {
      throw new ClientClosed(io.keelmq.v1.Code.SHUTTING_DOWN, "the client is closed");
    }
    Entry entry = open.get(address);
    if (entry == null) {
      entry =
          new Entry(
              new Connection(
                  connect(address),
                  tick -> loop.schedule(tick, Connection.TICK_MILLIS),
                  loop::nanoTime));
      open.put(address, entry);
    }
    entry.lastWantedNanos = loop.nanoTime();
    return entry.connection;
  }

  /**
   * The connection for calls of one broker group.
   *
   * @param group empty: the first one
   */
  public Channel of(String group, String address) {
    Channel channel = connection(address);
    return group.isEmpty()
        ? channel
        : ClientInterceptors.intercept(channel, BrokerGroupHeader.naming(group));
  }

  /**
   * The options of a call that is cancelled if its server goes silent. Only the loop may make it.
   *
   * @param waits whether the call expects anything; it may turn true only when a request is sent
   */
  public static CallOptions watched(BooleanSupplier waits) {
    return CallOptions.DEFAULT.withOption(Connection.WAITS, waits);
  }

  /** Whether the server has gone silent, and has not answered since. */
  synchronized boolean isSilent(String address) {
    Entry entry = open.get(reached(address));
    return entry != null && entry.connection.isSilent();
  }

  /** False if the last attempt to connect has failed. Then the next one begins at once. */
  boolean mayConnect(String address) {
    ManagedChannel channel = at(address);
    if (channel.getState(false) != ConnectivityState.TRANSIENT_FAILURE) {
      return true;
    }
    channel.resetConnectBackoff();
    return false;
  }

  /** Why the name servers do not answer this client; see {@link Admission#refusal}. */
  public Optional<String> refusal() {
    return admission.refusal();
  }

  /**
   * Reconnects at once where a retry is waiting: the routes changed, so old failures may be
   * outdated.
   */
  void hurry(Set<String> addresses) {
    var hurried = new HashSet<ManagedChannel>();
    synchronized (this) {
      for (String address : addresses) {
        Entry entry = open.get(reached(address));
        if (entry != null) {
          hurried.add(entry.connection.channel());
        }
      }
    }
    hurried.forEach(ManagedChannel::resetConnectBackoff);
  }

  /** Closes connections to addresses that left the routes long ago. */
  void forgetAllBut(Set<String> addresses) {
    var gone = new HashSet<ManagedChannel>();
    long now = loop.nanoTime();
    synchronized (this) {
      Set<String> wanted = addresses.stream().map(this::reached).collect(Collectors.toSet());
      for (Iterator<Map.Entry<String, Entry>> all = open.entrySet().iterator(); all.hasNext(); ) {
        Map.Entry<String, Entry> each = all.next();
        if (wanted.contains(each.getKey())) {
          each.getValue().lastWantedNanos = now;
        } else if (now - each.getValue().lastWantedNanos
            > TimeUnit.SECONDS.toNanos(FORGET_AFTER_SECONDS)) {
          gone.add(each.getValue().connection.channel());
          all.remove();
        }
      }
    }
    gone.forEach(ManagedChannel::shutdownNow);
  }

  void close() {
    var all = new HashSet<ManagedChannel>();
    synchronized (this) {
      closed = true;
      open.values().forEach(entry -> all.add(entry.connection.channel()));
      open.clear();
    }
    all.forEach(ManagedChannel::shutdownNow);
  }

  private ManagedChannel connect(String address) {
    var builder = (NettyChannelBuilder) SocketBuffers.channel(HostPort.parse(address), credentials);
    return builder
        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
        // Callbacks only pass events to the loop or to a bounded queue.
        .directExecutor()
        .intercept(new UnreadResponses())
        .intercept(interceptors.stream().map(Connection::exceptProbes).toList())
        .intercept(admission.listener(address))
        .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
        .keepAliveTimeout(KEEP_ALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .maxInboundMessageSize(MAX_INBOUND_BYTES)
        // The client has its own retries; gRPC's would repeat batches regardless of their
        // sequences.
        .disableRetry()
        .build();
  }

  private static final class Entry {
    final Connection connection;
    long lastWantedNanos;

    Entry(Connection connection) {
      this.connection = connection;
    }
  }
}
