package io.keelmq.broker.replica.jraft;

import com.alipay.remoting.Connection;
import com.alipay.remoting.ConnectionEventType;
import com.alipay.remoting.config.BoltGenericOption;
import com.alipay.sofa.jraft.rpc.ProtobufMsgFactory;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.TimeoutNowRequest;
import com.alipay.sofa.jraft.rpc.impl.BoltRpcServer;
import com.alipay.sofa.jraft.rpc.impl.PingRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.AppendEntriesRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.GetFileRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.InstallSnapshotRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.ReadIndexRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.RequestVoteRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.TimeoutNowRequestProcessor;
import com.alipay.sofa.jraft.util.RpcFactoryHelper;
import io.keelmq.access.ClusterSecret;
import io.keelmq.common.HostPort;
import io.keelmq.server.Scheduler;
import io.keelmq.server.tls.Certificates;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts the other members' connections on one address, for all groups of this process that use
 * it: the first group opens the server, the last one closes it. Each request goes to the group that
 * it names. Thread-safe.
 *
 * <p>Only JRaft's requests between members are accepted, not those with which its tools change
 * members. With users, a connection passes the {@link RaftGate} first. One without a proof gets
 * through while any group accepts such peers, and is closed at its first request to another group.
 */
public final class RaftServer {

  private static final Logger LOG = LoggerFactory.getLogger(RaftServer.class);

  /** The open servers. Guarded by itself, also while a server opens or closes. */
  private static final Map<HostPort, RaftServer> OPEN = new HashMap<>();

  /** The attribute of a connection that has its {@link Use}. */
  private static final String GROUP = "keelmq.group";

  /** The attribute of a connection that has the sender that was checked last. */
  private static final String SENDER = "keelmq.sender";

  /** The attribute of an admitted connection that says whether its peer has proved the secret. */
  private static final String PROVED = "keelmq.proved";

  private static final long CLOSE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** An executor for work that never blocks: it runs on the thread of the connection. */
  private static final Executor AT_ONCE = Runnable::run;

  private final HostPort address;
  private final RaftTls tls;
  private final BoltRpcServer server;
  private final Connections connections = new Connections();
  private final Map<String, PeerRequests> groups = new ConcurrentHashMap<>();

  private RaftServer(
      HostPort address, Certificates certificates, ClusterSecret secret, Scheduler scheduler) {
    this.tls = new RaftTls(certificates, scheduler::nanoTime);
    this.address = address;
    // JRaft's own factory accepts only a port, and listens on every address of the machine.
    var bolt = new com.alipay.remoting.rpc.RpcServer(address.host(), address.port(), true);
    bolt.addConnectionEventProcessor(
        ConnectionEventType.CONNECT, (remote, connection) -> connections.opened(connection));
    bolt.addConnectionEventProcessor(
        ConnectionEventType.CLOSE, (remote, connection) -> ended(connection));
    var gate = new RaftGate(secret, new BehindGate());
    bolt.option(
        BoltGenericOption.EXTENDED_NETTY_CHANNEL_HANDLER,
        new RaftFrames.LargeReads(
            () -> Stream.concat(tls.accepting().stream(), Stream.of(gate.accepting())).toList()));
    this.server = new BoltRpcServer(bolt);
    server.registerProcessor(new PingRequestProcessor(AT_ONCE));
    server.registerProcessor(
        new ToGroup<>(
            new AppendEntriesRequestProcessor(AT_ONCE),
            request -> group(request.getGroupId()),
            AppendEntriesRequest::getServerId,
            (raft, group, caller, request) ->
                group.append(
                    caller,
                    ((Use) caller.getConnection().getAttribute(GROUP)).remoteAddress(),
                    request)));
    server.registerProcessor(
        new ToGroup<>(
            new GetFileRequestProcessor(AT_ONCE),
            piece -> groups.values().stream().filter(group -> group.sends(piece)).findFirst(),
            piece -> "",
            (raft, group, caller, piece) -> group.send(caller, piece)));
    server.registerProcessor(
        new ToGroup<>(
            new RequestVoteRequestProcessor(AT_ONCE),
            request -> group(request.getGroupId()),
            RequestVoteRequest::getServerId,
            (raft, group, caller, request) -> group.vote(raft, caller, request)));
    passToGroup(
        new InstallSnapshotRequestProcessor(AT_ONCE),
        InstallSnapshotRequest::getGroupId,
        InstallSnapshotRequest::getServerId);
    passToGroup(
        new TimeoutNowRequestProcessor(AT_ONCE),
        TimeoutNowRequest::getGroupId,
        TimeoutNowRequest::getServerId);
    passToGroup(
        new ReadIndexRequestProcessor(AT_ONCE),
        ReadIndexRequest::getGroupId,
        ReadIndexRequest::getServerId);
  }

  private <T> void passToGroup(
      RpcProcessor<T> processor, Function<T, String> name, Function<T, String> sender) {
    server.registerProcessor(
        new ToGroup<>(
            processor,
            request -> group(name.apply(request)),
            sender,
            (raft, group, caller, request) -> group.handle(raft, caller, request)));
  }

  private Optional<PeerRequests> group(String name) {
    return Optional.ofNullable(groups.get(name));
  }

  private final class BehindGate implements RaftGate.Server {
    @Override
    public boolean acceptsUnproved() {
      return anyAcceptsUnproved();
    }

    @Override
    public void admitted(Channel connection, boolean proved) {
      connection.attr(Connection.CONNECTION).get().setAttribute(PROVED, proved);
    }

    @Override
    public void refused(Channel connection, String reason) {
      tls.warn(String.valueOf(connection.remoteAddress()), reason);
    }
  }

  private boolean anyAcceptsUnproved() {
    return groups.values().stream().anyMatch(PeerRequests::acceptsUnproved);
  }

  /** JRaft answers a request for an unknown group, so all groups must accept its sender. */
  private boolean mayAsk(RpcContext caller, Optional<PeerRequests> group) {
    return group
            .map(PeerRequests::acceptsUnproved)
            .orElseGet(() -> groups.values().stream().allMatch(PeerRequests::acceptsUnproved))
        || Boolean.TRUE.equals(caller.getConnection().getAttribute(PROVED));
  }

  /** Closes the connections without a proof that their group has stopped accepting. */
  public void closeUnproved() {
    for (Connection connection : connections.open) {
      if (Boolean.FALSE.equals(connection.getAttribute(PROVED))
          && !(connection.getAttribute(GROUP) instanceof Use use
              ? group(use.group()).filter(PeerRequests::acceptsUnproved).isPresent()
              : anyAcceptsUnproved())) {
        connection.close();
      }
    }
  }

  /**
   * Closes the connection if its certificate belongs to another broker than the sender of a
   * request.
   */
  private boolean maySendAs(
      com.alipay.sofa.jraft.rpc.Connection connection, PeerRequests group, String sender) {
    if (!(connection.getAttribute(RaftTls.BROKER) instanceof String broker)
        || sender.equals(connection.getAttribute(SENDER))) {
      return true;
    }
    // A new member may lead before this replica has applied its admission.
    String node = group.nodeOf(sender).orElse(broker);
    if (!node.equals(broker)) {
      tls.warn(broker, "it sends as " + node);
      connection.close();
      return false;
    }
    connection.setAttribute(SENDER, sender);
    return true;
  }

  private void ended(Connection connection) {
    connections.ended(connection);
    if (connection.getAttribute(GROUP) instanceof Use use) {
      group(use.group()).ifPresent(group -> group.closed(use.remoteAddress()));
    }
  }

  /** The group of a connection, and the address that identifies the connection. */
  private record Use(String group, String remoteAddress) {}

  /** How a group handles a request of one type. */
  private interface Handler<T> {
    void handle(RpcProcessor<T> raft, PeerRequests group, RpcContext caller, T request);
  }

  /** Passes requests to their group. JRaft answers those for a group that is not here. */
  private final class ToGroup<T> implements RpcProcessor<T> {
    private final RpcProcessor<T> raft;
    private final Function<T, Optional<PeerRequests>> find;
    private final Function<T, String> sender;
    private final Handler<T> handler;

    ToGroup(
        RpcProcessor<T> raft,
        Function<T, Optional<PeerRequests>> find,
        Function<T, String> sender,
        Handler<T> handler) {
      this.sender = sender;
      this.raft = raft;
      this.find = find;
      this.handler = handler;
    }

    @Override
    public void handleRequest(RpcContext caller, T request) {
      Optional<PeerRequests> group = find.apply(request);
      if (!mayAsk(caller, group)) {
        tls.warn(caller.getRemoteAddress(), "it has not proved the cluster's secret");
        caller.getConnection().close();
      } else if (group.isPresent()) {
        if (!maySendAs(caller.getConnection(), group.get(), sender.apply(request))) {
          return;
        }
        // Each node of JRaft has its own connections, so a connection belongs to one group.
        if (caller.getConnection().getAttribute(GROUP) == null) {
          caller
              .getConnection()
              .setAttributeIfAbsent(GROUP, new Use(group.get().group(), caller.getRemoteAddress()));
        }
        handler.handle(raft, group.get(), caller, request);
      } else {
        raft.handleRequest(caller, request);
      }
    }

    @Override
    public String interest() {
      return raft.interest();
    }

    /** The group passes a request to its own threads. */
    @Override
    public ExecutorSelector executorSelector() {
      return (type, header) -> AT_ONCE;
    }
  }

  /**
   * The open connections, so that none outlives its group or the server. When Bolt shuts down, it
   * misses a connection that it has accepted but not yet registered. The peer keeps using that
   * connection. The next server in this process answers some of its requests, and refuses those for
   * which JRaft uses a thread of the old server. This never ends, because nothing makes the peer
   * reconnect.
   */
  private static final class Connections {
    private final Set<Connection> open = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    void opened(Connection connection) {
      open.add(connection);
      // Whichever of the two methods runs second sees what the other has written.
      if (closed) {
        connection.close();
      }
    }

    void ended(Connection connection) {
      open.remove(connection);
    }

    void closeOf(String group) {
      open.stream()
          .filter(
              connection ->
                  connection.getAttribute(GROUP) instanceof Use use && use.group().equals(group))
          .forEach(Connection::close);
    }

    void close() {
      closed = true;
      open.forEach(Connection::close);
    }
  }

  /**
   * Accepts requests for a group until {@link #leave}.
   *
   * @throws IOException if the address cannot be bound, or the group uses it already
   */
  public static RaftServer join(HostPort address, Certificates certificates, PeerRequests group)
      throws IOException {
    synchronized (OPEN) {
      RaftServer server = OPEN.get(address);
      if (server == null) {
        server = new RaftServer(address, certificates, group.secret(), group.scheduler());
        // The gate asks the groups as soon as the first connection arrives.
        server.groups.put(group.group(), group);
        server.listen();
        OPEN.put(address, server);
      } else if (server.groups.putIfAbsent(group.group(), group) != null) {
        throw new IOException(
            "raft.listen %s: another replica of group %s in this process uses it"
                .formatted(address, group.group()));
      }
      return server;
    }
  }

  private void listen() throws IOException {
    ProtobufMsgFactory.load();
    RaftFrames.ensure();
    // Otherwise Bolt would handle requests out of order.
    RpcFactoryHelper.rpcFactory().ensurePipeline();
    boolean listening;
    try {
      listening = server.init(null);
    } catch (RuntimeException e) {
      throw new IOException(
          "raft.listen %s: %s; another process may use it".formatted(address, e.getMessage()), e);
    }
    if (!listening) {
      throw new IOException(
          "raft.listen %s cannot be bound; another process may use it".formatted(address));
    }
  }

  /**
   * Ends the requests for a group, and closes the connections of its other members. They notice at
   * once that requests without an answer get none.
   */
  public void leave(PeerRequests group) {
    synchronized (OPEN) {
      if (groups.remove(group.group(), group)) {
        connections.closeOf(group.group());
      }
      group.close();
      if (groups.isEmpty() && OPEN.remove(address, this)) {
        server.shutdown();
        connections.close();
        awaitFreeAddress(group.scheduler());
      }
    }
  }

  /** Bolt returns before it has closed the port, and the next server may need it at once. */
  private void awaitFreeAddress(Scheduler scheduler) {
    long deadline = scheduler.nanoTime() + CLOSE_NANOS;
    while (!isFree()) {
      if (scheduler.nanoTime() - deadline >= 0) {
        LOG.warn("raft.listen {} is still in use after its server was closed", address);
        return;
      }
      scheduler.sleep(Duration.ofMillis(1));
    }
  }

  private boolean isFree() {
    try (var probe = new Socket()) {
      // Connections that have just ended do not count.
      probe.setReuseAddress(true);
      probe.bind(new InetSocketAddress(address.host(), address.port()));
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
