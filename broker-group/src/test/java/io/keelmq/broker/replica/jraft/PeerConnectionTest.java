package io.keelmq.broker.replica.jraft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.PingRequest;
import com.alipay.sofa.jraft.util.Endpoint;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.keelmq.testing.Progress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A connection to a peer that the test plays: it answers, stays silent or goes away. */
class PeerConnectionTest {

  /** Longer than any test may run. */
  private static final int NEVER_MILLIS = 3_600_000;

  private final TestLoop loop = new TestLoop();
  private final AtomicLong skippedNanos = new AtomicLong();
  private ServerSocket port;
  private PeerConnection connection;

  @BeforeEach
  void start() throws IOException {
    RaftProperties.ensure();
    port = new ServerSocket(0, 0, InetAddress.getByName("127.0.0.1"));
    connection =
        loop.to(
            new Endpoint("127.0.0.1", port.getLocalPort()),
            () -> System.nanoTime() + skippedNanos.get());
  }

  @AfterEach
  void stop() throws IOException {
    connection.close();
    loop.close();
    port.close();
  }

  @Test
  void theSenderDoesNotWaitForThePeer() {
    CompletableFuture<Object> first = send(NEVER_MILLIS);

    assertFalse(first.isDone());
    connection.close();
    assertFails(first);
  }

  @Test
  void aRequestWaitsForTheFirstConnection() throws IOException {
    CompletableFuture<Object> first = send(NEVER_MILLIS);

    try (Socket peer = accept()) {
      answer(peer, receive(peer), 1);

      assertEquals(status(1), first.join());
    }
  }

  @Test
  void aFirstConnectionThatOpensDuringTheCheckIsUsable() throws IOException {
    send(NEVER_MILLIS);
    var usable = new CompletableFuture<Boolean>();
    var sender = new Thread(() -> usable.complete(connection.check()));
    try (Socket peer = port.accept()) {
      int greeting = receive(peer);
      PeerConnection lock = connection;
      synchronized (lock) {
        sender.start();
        Progress.untilTrue(() -> sender.getState() == Thread.State.BLOCKED, sender::getState);
        answer(peer, greeting, 0);
        receive(peer);
      }

      assertTrue(usable.join());
    }
  }

  @Test
  void answersFindTheirRequestsInAnyOrder() throws IOException {
    try (Socket peer = connect()) {
      var replies = List.of(send(NEVER_MILLIS), send(NEVER_MILLIS));
      int first = receive(peer);

      answer(peer, receive(peer), 2);
      answer(peer, first, 1);

      assertEquals(status(1), replies.get(0).join());
      assertEquals(status(2), replies.get(1).join());
    }
  }

  @Test
  void eachRequestHasItsOwnTimeLimitAndALivePeerKeepsItsConnection() throws IOException {
    try (Socket peer = connect()) {
      var replies = List.of(send(NEVER_MILLIS), send(200), send(100));
      int patient = receive(peer);
      int late = receive(peer);

      assertFails(replies.get(1));
      assertFails(replies.get(2));
      answer(peer, late, 2);
      answer(peer, patient, 1);

      assertEquals(status(1), replies.get(0).join());
      assertTrue(connection.check());
    }
  }

  @Test
  void aSilentConnectionIsReplaced() throws IOException {
    try (Socket silent = connect()) {
      assertFails(send(100));

      Progress.untilTrue(() -> connection.isUnreachable() && !connection.check(), () -> silent);
    }

    try (Socket next = connect()) {
      CompletableFuture<Object> reply = send(NEVER_MILLIS);
      answer(next, receive(next), 1);
      assertEquals(status(1), reply.join());
      assertFalse(connection.isUnreachable());
    }
  }

  @Test
  void anIdleConnectionIsPingedAndClosedIfItIsSilent() throws IOException {
    try (Socket peer = connect()) {
      // The timer of the greeting is still set.
      skippedNanos.set(PeerCalls.IDLE_NANOS);

      receive(peer);

      Progress.untilTrue(connection::isUnreachable, () -> peer);
    }
  }

  @Test
  void requestsFailAsSoonAsThePeerCloses() throws IOException {
    CompletableFuture<Object> reply;
    try (Socket peer = connect()) {
      reply = send(NEVER_MILLIS);
      receive(peer);
    }

    assertFails(reply);
    assertFalse(connection.check());
  }

  @Test
  void requestsFailIfThePeerAnswersWithGarbage() throws IOException {
    try (Socket peer = connect()) {
      CompletableFuture<Object> reply = send(NEVER_MILLIS);

      peer.getOutputStream().write(new byte[] {'H', 'T', 'T', 'P'});

      assertFails(reply);
    }
  }

  @Test
  void aCallbackRunsAlsoIfItsNodeHasStoppedItsThreads() {
    var reply = new PeerCalls.Reply();
    connection.close();

    connection.send(
        PeerCalls.PING,
        new InvokeCallback() {
          @Override
          public void complete(Object result, Throwable failure) {
            reply.complete(result, failure);
          }

          @Override
          public Executor executor() {
            return task -> {
              throw new RejectedExecutionException();
            };
          }
        },
        NEVER_MILLIS);

    assertFails(reply);
  }

  private CompletableFuture<Object> send(int timeoutMillis) {
    var reply = new PeerCalls.Reply();
    connection.send(PingRequest.newBuilder().setSendTimestamp(1).build(), reply, timeoutMillis);
    return reply;
  }

  /** Returns the peer's end when requests go straight to it. */
  private Socket connect() throws IOException {
    var usable =
        CompletableFuture.runAsync(() -> Progress.untilTrue(connection::check, () -> port));
    Socket peer = accept();
    usable.join();
    CompletableFuture<Object> first = send(NEVER_MILLIS);
    answer(peer, receive(peer), 0);
    first.join();
    return peer;
  }

  /** Also answers the ping with which each connection begins. */
  private Socket accept() throws IOException {
    Socket peer = port.accept();
    answer(peer, receive(peer), 0);
    return peer;
  }

  /** Returns the id of the next request. */
  private static int receive(Socket peer) throws IOException {
    ByteBuf bytes = Unpooled.buffer();
    Optional<RaftFrames.Frame> frame = Optional.empty();
    while (frame.isEmpty()) {
      assertEquals(1, bytes.writeBytes(peer.getInputStream(), 1));
      frame = RaftFrames.read(bytes);
    }
    return ((RaftFrames.Request) frame.get()).id();
  }

  private static void answer(Socket peer, int id, int code) throws IOException {
    peer.getOutputStream().write(RaftFramesTest.bytes(RaftFrames.answer(id, status(code))));
  }

  private static ErrorResponse status(int code) {
    return ErrorResponse.newBuilder().setErrorCode(code).build();
  }

  private static void assertFails(CompletableFuture<Object> reply) {
    assertThrows(CompletionException.class, reply::join);
  }
}
