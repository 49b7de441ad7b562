package io.keelmq.broker.replica.jraft;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.keelmq.testing.Progress;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Writes to a real socket with small buffers, whose peer reads only when the test does. */
class RaftSocketTest {

  private static final int BUFFER_BYTES = 64 << 10;
  private static final int LARGE_BYTES = 1 << 20;

  private final TestLoop loop = new TestLoop();
  private final RaftSocket socket = new RaftSocket();
  private final CompletableFuture<Void> loopReleased = new CompletableFuture<>();
  private Socket peer;
  private DataInputStream received;

  @BeforeEach
  void connect() throws IOException {
    try (var port = new ServerSocket(0, 0, InetAddress.getByName("127.0.0.1"))) {
      port.setReceiveBufferSize(BUFFER_BYTES);
      socket.config().setSendBufferSize(BUFFER_BYTES);
      loop.connect(socket, (InetSocketAddress) port.getLocalSocketAddress()).syncUninterruptibly();
      peer = port.accept();
    }
    received = new DataInputStream(new BufferedInputStream(peer.getInputStream()));
  }

  @AfterEach
  void stop() throws IOException {
    loopReleased.complete(null);
    socket.close();
    loop.close();
    peer.close();
  }

  @Test
  void theSenderWritesWithoutTheLoopAlsoAfterAPartialWrite() throws IOException {
    ByteBuf large = frame(1, LARGE_BYTES);
    socket.send(large);
    expect(1, LARGE_BYTES);
    Progress.untilEquals(0, large::refCnt);
    blockLoop();

    ByteBuf small = frame(2, 100);
    socket.send(small);

    expect(2, 100);
    assertEquals(0, small.refCnt());
  }

  @Test
  void noFrameOvertakesTheRestOfAPartialWrite() throws IOException {
    blockLoop();
    socket.send(frame(1, LARGE_BYTES));
    // This makes space in the socket.
    int begun = received.read(new byte[BUFFER_BYTES]);

    socket.send(frame(2, 100));
    loopReleased.complete(null);

    expect(1, LARGE_BYTES - begun);
    expect(2, 100);
  }

  @Test
  void aFrameOfTheLoopsOwnThreadDoesNotOvertakeEither() throws IOException {
    blockLoop();
    socket.eventLoop().execute(() -> socket.send(frame(2, 100)));

    socket.send(frame(1, LARGE_BYTES));
    loopReleased.complete(null);

    expect(1, LARGE_BYTES);
    expect(2, 100);
  }

  @Test
  void framesOfSeveralThreadsArriveWholeAndInTheOrderOfEach() throws IOException {
    int senders = 3;
    int frames = 100;
    for (int sender = 0; sender < senders; sender++) {
      int first = sender;
      new Thread(
              () -> {
                for (int i = 0; i < frames; i++) {
                  socket.send(frame(i, bytesOf(i) + 1).setByte(0, first));
                }
              })
          .start();
    }

    int[] next = new int[senders];
    for (int i = 0; i < senders * frames; i++) {
      int number = next[received.read()]++;
      expect(number, bytesOf(number));
    }
  }

  @Test
  void aPeerThatDoesNotReadLosesItsConnectionAndBlocksNoSender() {
    List<ByteBuf> sent = new ArrayList<>();
    while (sent.size() < RaftSocket.MOST_UNSENT_BYTES / LARGE_BYTES + 2) {
      assertTrue(socket.isActive() || sent.size() >= RaftSocket.MOST_UNSENT_BYTES / LARGE_BYTES);
      sent.add(frame(1, LARGE_BYTES));
      socket.send(sent.getLast());
    }

    Progress.untilEquals(0, () -> sent.stream().mapToInt(ByteBuf::refCnt).sum());
    assertFalse(socket.isActive());
  }

  @Test
  void releasesAFrameThatComesAfterTheEnd() {
    socket.close();
    loop.close();
    ByteBuf late = frame(1, 100);

    socket.send(late);

    assertEquals(0, late.refCnt());
  }

  private void blockLoop() {
    var blocked = new CompletableFuture<Void>();
    socket
        .eventLoop()
        .execute(() -> {
          blocked.complete(null);
          loopReleased.join();
        });
    blocked.join();
  }

  private static int bytesOf(int number) {
    return number % 10 == 0 ? 4 * BUFFER_BYTES : 100 * number;
  }

  private static ByteBuf frame(int filling, int bytes) {
    return Unpooled.directBuffer(bytes).writeBytes(filled(filling, bytes));
  }

  private void expect(int filling, int bytes) throws IOException {
    assertArrayEquals(filled(filling, bytes), received.readNBytes(bytes));
  }

  private static byte[] filled(int filling, int bytes) {
    byte[] content = new byte[bytes];
    Arrays.fill(content, (byte) filling);
    return content;
  }
}
