package io.keelmq.broker.replica.jraft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.remoting.rpc.RpcClient;
import com.alipay.remoting.rpc.RpcServer;
import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.rpc.ProtobufMsgFactory;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcRequests.PingRequest;
import com.alipay.sofa.jraft.rpc.impl.BoltRpcServer;
import com.alipay.sofa.jraft.rpc.impl.PingRequestProcessor;
import io.keelmq.testing.FreePorts;
import io.keelmq.testing.Progress;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A connection to a peer that answers, or takes requests and stays silent. */
class PeerConnectionTest {

  private final RpcClient bolt = new RpcClient();
  private final Set<String> connections = ConcurrentHashMap.newKeySet();
  private volatile boolean silent;
  private BoltRpcServer peer;
  private PeerConnection connection;

  @BeforeEach
  void start() {
    RaftProperties.ensure();
    ProtobufMsgFactory.load();
    int port = FreePorts.next();
    peer = new BoltRpcServer(new RpcServer("127.0.0.1", port, true));
    peer.registerProcessor(
        new PingRequestProcessor(Runnable::run) {
          @Override
          public void handleRequest(RpcContext caller, PingRequest request) {
            connections.add(caller.getRemoteAddress());
            if (!silent) {
              super.handleRequest(caller, request);
            }
          }
        });
    assertTrue(peer.init(null));
    bolt.startup();
    connection =
        new PeerConnection(
            bolt, "127.0.0.1:" + port, RaftServerTest.WITHOUT_USERS, System::nanoTime);
  }

  @AfterEach
  void stop() {
    connection.close();
    bolt.shutdown();
    peer.shutdown();
  }

  /** Completes with whether the peer has answered. */
  private CompletableFuture<Boolean> send(int timeoutMillis) {
    var answered = new CompletableFuture<Boolean>();
    connection.send(
        PingRequest.newBuilder().setSendTimestamp(1).build(),
        new InvokeCallback() {
          @Override
          public void complete(Object result, Throwable failure) {
            answered.complete(failure == null);
          }

          @Override
          public Executor executor() {
            return Runnable::run;
          }
        },
        timeoutMillis);
    return answered;
  }

  @Test
  void theSenderDoesNotWaitForThePeer() {
    silent = true;

    CompletableFuture<Boolean> first = send(60_000);

    assertFalse(first.isDone());
    connection.close();
    assertFalse(first.join());
  }

  @Test
  void aSilentConnectionIsReplaced() {
    assertTrue(send(60_000).join());
    assertEquals(1, connections.size());

    silent = true;
    assertFalse(send(100).join());
    Progress.untilTrue(() -> connection.isUnreachable() && !connection.check(), () -> connections);
    silent = false;

    Progress.untilTrue(() -> send(60_000).join(), () -> connections);
    assertFalse(connection.isUnreachable());
    assertTrue(connections.size() > 1);
  }
}
