package io.keelmq.broker.replica.jraft;

import com.alipay.remoting.Connection;
import com.alipay.remoting.RejectedExecutionPolicy;
import com.alipay.remoting.RejectionProcessableInvokeCallback;
import com.alipay.remoting.exception.RemotingException;
import com.alipay.remoting.rpc.RpcClient;
import com.alipay.remoting.rpc.exception.InvokeTimeoutException;
import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.rpc.RpcRequests.PingRequest;
import io.keelmq.broker.replica.membership.PeerPolicy;
import io.netty.channel.ChannelOption;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Raft connection of one node to one peer. No call blocks: JRaft sends under the node's lock,
 * and a candidate that waits there for a dead machine splits the vote.
 *
 * <p>Requests wait for the first attempt to connect. After a failure they fail at once, until an
 * attempt in the background succeeds. A connection that does not answer is closed, because TCP's
 * pauses between retransmissions double, and would outlast the fault.
 *
 * <p>With users, a connection is used only after the peer has proved the cluster's secret. If the
 * peer cannot, and the {@link PeerPolicy} allows it, a second connection is opened without a proof.
 *
 * <p>Thread-safe. The lock guards the attempts and the end.
 */
final class PeerConnection {

  private static final Logger LOG = LoggerFactory.getLogger(PeerConnection.class);

  private static final int CONNECT_MILLIS = 500;

  /** Includes the TLS handshake between two JVMs that have just started. */
  private static final int GREETING_MILLIS = 5_000;

  /** The peer answers a ping on its network thread, however slow its disk is. */
  private static final int PING_MILLIS = 2_000;

  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The attribute of a connection whose peer has proved the secret. */
  private static final String PROVED = "keelmq.proved";

  private final RpcClient bolt;
  private final String address;
  private final PeerPolicy policy;
  private final LongSupplier nanos;
  private final AtomicBoolean pinging = new AtomicBoolean();

  /** The first attempt, or the last one that succeeded. */
  private volatile CompletableFuture<Connection> current = new CompletableFuture<>();

  private volatile long answeredNanos;
  private volatile long usedNanos;
  private volatile boolean unreachable;
  private volatile boolean refusalLogged;
  private boolean connecting;
  private long retryNanos;
  private boolean closed;

  /**
   * @param address host:port; the name is resolved for each attempt
   */
  PeerConnection(RpcClient bolt, String address, PeerPolicy policy, LongSupplier nanos) {
    this.policy = policy;
    this.bolt = bolt;
    this.address = address;
    this.nanos = nanos;
    this.retryNanos = nanos.getAsLong();
    this.answeredNanos = retryNanos;
    this.usedNanos = retryNanos;
  }

  /** Whether a request can be sent. Starts an attempt if there is no connection. */
  boolean check() {
    usedNanos = nanos.getAsLong();
    CompletableFuture<Connection> now = current;
    if (now.isDone() && !now.isCompletedExceptionally() && now.join().isFine()) {
      if (policy.acceptsUnproved() || now.join().getAttribute(PROVED) != null) {
        return now.join().getChannel().isWritable();
      }
      reset(now.join());
    }
    connectLater();
    return !now.isDone();
  }

  /** Whether the last attempt has failed, or the connection was closed for its silence. */
  boolean isUnreachable() {
    return unreachable;
  }

  long unusedNanos() {
    return nanos.getAsLong() - usedNanos;
  }

  private synchronized void connectLater() {
    if (!closed && !connecting && nanos.getAsLong() - retryNanos >= 0) {
      connecting = true;
      var unused = RaftTimers.after(0, this::connect);
    }
  }

  private void connect() {
    Connection opened = null;
    try {
      opened = bolt.createStandaloneConnection(address, CONNECT_MILLIS);
      if (policy.secret().exists() && !prove(opened)) {
        opened = bolt.createStandaloneConnection(address, CONNECT_MILLIS);
        RaftGate.Proving.skip(opened.getChannel());
      }
      bolt.invokeSync(opened, ping(), GREETING_MILLIS);
      connected(opened);
    } catch (RemotingException | InterruptedException | TimeoutException | RuntimeException e) {
      // The root of a thread that nothing interrupts. Bolt throws if it was shut down meanwhile.
      LOG.debug("no Raft connection to {}", address, e);
      if (opened != null) {
        reset(opened);
      }
      unreachable = true;
      current.completeExceptionally(e);
    } finally {
      attempted();
    }
  }

  /**
   * @return false if the peer has closed the connection, and may be used without a proof
   */
  private boolean prove(Connection opened)
      throws RemotingException, InterruptedException, TimeoutException {
    try {
      if (RaftGate.Proving.prove(opened.getChannel()).get(GREETING_MILLIS, TimeUnit.MILLISECONDS)) {
        opened.setAttribute(PROVED, true);
        return true;
      }
    } catch (ExecutionException e) {
      throw refusal(e.getCause().getMessage());
    }
    if (!policy.acceptsUnproved()) {
      throw refusal("it closes the connection without a proof: check its users.file and TLS");
    }
    return false;
  }

  /** Logs only the first one in a row, because attempts follow each other quickly. */
  private RemotingException refusal(String reason) {
    if (!refusalLogged) {
      LOG.warn("no Raft connection to {}: {}", address, reason);
    }
    refusalLogged = true;
    return new RemotingException(reason);
  }

  private synchronized void connected(Connection opened) {
    refusalLogged = false;
    unreachable = false;
    if (closed) {
      opened.close();
    } else if (!current.complete(opened)) {
      current = CompletableFuture.completedFuture(opened);
    }
  }

  private synchronized void attempted() {
    connecting = false;
    retryNanos = nanos.getAsLong() + RETRY_NANOS;
  }

  private static PingRequest ping() {
    return PingRequest.newBuilder().setSendTimestamp(0).build();
  }

  /** Sends a request. The callback is called once, by its own executor. */
  void send(Object request, InvokeCallback done, int timeoutMillis) {
    if (!check()) {
      fail(done, new RemotingException("no connection to " + address + " takes the request"));
      return;
    }
    current.whenComplete(
        (connection, failure) -> {
          if (failure != null) {
            fail(done, failure);
          } else if (connection.getChannel().eventLoop().inEventLoop()) {
            // A write on this thread would overtake those that other threads have queued for it.
            connection
                .getChannel()
                .eventLoop()
                .execute(() -> write(connection, request, done, timeoutMillis));
          } else {
            write(connection, request, done, timeoutMillis);
          }
        });
  }

  private void write(
      Connection connection, Object request, InvokeCallback done, int timeoutMillis) {
    try {
      bolt.invokeWithCallback(connection, request, new Answer(connection, done), timeoutMillis);
    } catch (RemotingException | RuntimeException e) {
      fail(done, e);
    }
  }

  private static void fail(InvokeCallback done, Throwable why) {
    later(done.executor(), () -> done.complete(null, why));
  }

  /** Runs a callback of the node, unless the node has stopped. */
  static void later(Executor executor, Runnable callback) {
    try {
      executor.execute(callback);
    } catch (RejectedExecutionException e) {
      LOG.debug("the node has stopped", e);
    }
  }

  /**
   * A request has timed out. Closes the connection if a ping does too, and nothing else arrives.
   */
  private void suspect(Connection connection) {
    if (!connection.isFine() || !pinging.compareAndSet(false, true)) {
      return;
    }
    long askedNanos = nanos.getAsLong();
    var unused =
        RaftTimers.after(
            0,
            () -> {
              try {
                bolt.invokeSync(connection, ping(), PING_MILLIS);
              } catch (RemotingException | InterruptedException | RuntimeException e) {
                if (answeredNanos - askedNanos < 0 && connection.isFine()) {
                  LOG.info("a Raft connection is closed because it is silent, peer={}", address);
                  unreachable = true;
                  reset(connection);
                }
              } finally {
                pinging.set(false);
              }
            });
  }

  /** Discards unsent requests, which would reach the peer long after newer ones. */
  private static void reset(Connection connection) {
    try {
      connection.getChannel().config().setOption(ChannelOption.SO_LINGER, 0);
    } catch (RuntimeException e) {
      LOG.debug("the connection is closed already", e);
    }
    connection.close();
  }

  synchronized void close() {
    closed = true;
    current.completeExceptionally(new RemotingException("the node has stopped"));
    current.thenAccept(Connection::close);
  }

  /** Passes Bolt's result to JRaft. */
  private final class Answer implements RejectionProcessableInvokeCallback {

    private final Connection connection;
    private final InvokeCallback done;

    Answer(Connection connection, InvokeCallback done) {
      this.connection = connection;
      this.done = done;
    }

    @Override
    public void onResponse(Object result) {
      answeredNanos = nanos.getAsLong();
      done.complete(result, null);
    }

    @Override
    public void onException(Throwable failure) {
      if (failure instanceof InvokeTimeoutException) {
        suspect(connection);
      }
      done.complete(null, failure);
    }

    @Override
    public Executor getExecutor() {
      return done.executor();
    }

    @Override
    public RejectedExecutionPolicy rejectedExecutionPolicy() {
      return RejectedExecutionPolicy.CALLER_HANDLE_EXCEPTION;
    }
  }
}
