package io.keelmq.broker.replica.jraft;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.rpc.CliRequests.GetLeaderRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import io.keelmq.common.HostPort;
import io.keelmq.server.tls.Certificates;
import io.keelmq.testing.FreePorts;
import io.keelmq.testing.RaftTestClient;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares frames with those of version 1.0.0, and sends wrong ones to a real Raft port. */
class RaftFramesTest {

  private static final int WAIT_MILLIS = 30_000;
  private static final int NO_ANSWER_MILLIS = 300;

  private HostPort address;
  private final PeerRequests group = RaftServerTest.requests("g0");
  private RaftServer server;

  @BeforeEach
  void listen() throws IOException {
    RaftProperties.ensure();
    address = new HostPort("127.0.0.1", FreePorts.next());
    server = RaftServer.join(address, Certificates.NONE, group);
  }

  @AfterEach
  void end() {
    server.leave(group);
  }

  @ParameterizedTest
  @ValueSource(strings = {"ping", "entries", "vote", "transfer", "read", "install", "file"})
  void readsAndWritesTheBytesOfTheFirstRelease(String name) throws IOException {
    List<byte[]> golden = golden(name);

    var request = (RaftFrames.Request) read(golden.get(0));
    var answer = (RaftFrames.Answer) read(golden.get(1));

    assertEquals(request.id(), answer.id());
    assertArrayEquals(
        golden.get(0), bytes(RaftFrames.request(request.id(), request.message(), 5_000)));
    assertArrayEquals(golden.get(1), bytes(RaftFrames.answer(answer.id(), answer.message())));
  }

  @Test
  void readsFramesThatArriveInPiecesOfAnySize() throws IOException {
    byte[] one = golden("entries").get(0);
    byte[] two = ByteBuffer.allocate(2 * one.length).put(one).put(one).array();
    for (int piece = 1; piece <= two.length; piece++) {
      var channel = new EmbeddedChannel(new RaftFrames());

      for (int at = 0; at < two.length; at += piece) {
        channel.writeInbound(Unpooled.copiedBuffer(two, at, Math.min(piece, two.length - at)));
      }

      assertEquals(List.of(read(one), read(one)), List.copyOf(channel.inboundMessages()));
      var entries = (AppendEntriesRequest) channel.<RaftFrames.Request>readInbound().message();
      assertEquals("entry", entries.getData().toStringUtf8());
    }
  }

  @Test
  void readsARefusalOfTheFirstReleaseAsAnError() throws IOException {
    var answer = (RaftFrames.Answer) read(golden("busy").get(1));

    assertEquals(
        RaftError.EINTERNAL.getNumber(), ((ErrorResponse) answer.message()).getErrorCode());
  }

  @ParameterizedTest
  @ValueSource(strings = {"ping", "keep-alive"})
  void aPortAnswersAsTheFirstReleaseDoes(String name) throws IOException {
    List<byte[]> golden = golden(name);
    try (var socket = new Socket(address.host(), address.port())) {
      socket.getOutputStream().write(golden.get(0));

      assertArrayEquals(golden.get(1), socket.getInputStream().readNBytes(golden.get(1).length));
    }
  }

  @Test
  void closesAConnectionThatSendsWhatNoMemberSends() throws IOException {
    byte[] damaged = golden("entries").get(0);
    Arrays.fill(damaged, damaged.length - 10, damaged.length, (byte) -1);
    var ofTool = GetLeaderRequest.newBuilder().setGroupId("g0").build();

    assertEquals(-1, answer(damaged, WAIT_MILLIS));
    assertEquals(-1, answer(golden("ping").get(1), WAIT_MILLIS));
    assertEquals(-1, answer(second((byte) 1, 1_000), WAIT_MILLIS));
    assertFalse(RaftTestClient.isAnswered(address.toString(), ofTool));
    assertTrue(RaftTestClient.isAnswered(address.toString(), PeerCalls.PING));
  }

  @Test
  void closesAConnectionThatAnnouncesMoreThanAnyMemberSends() throws IOException {
    for (int content : new int[] {RaftFrames.MAX_CONTENT_BYTES + 1, Integer.MAX_VALUE, -1}) {
      for (byte type = 0; type <= 2; type++) {
        assertEquals(-1, answer(first(type, content), WAIT_MILLIS));
        assertEquals(-1, answer(second(type, content), WAIT_MILLIS));
      }
    }
  }

  @Test
  void waitsForTheRestOfWhatAMemberCouldSend() {
    for (byte[] head :
        new byte[][] {first((byte) 1, 1_000), first((byte) 1, RaftFrames.MAX_CONTENT_BYTES)}) {
      assertThrows(SocketTimeoutException.class, () -> answer(head, NO_ANSWER_MILLIS));
    }
  }

  /** A request and its answer. */
  private static List<byte[]> golden(String name) throws IOException {
    try (var in = RaftFramesTest.class.getResourceAsStream("/golden/raft-frames-1.txt")) {
      return new String(in.readAllBytes(), StandardCharsets.US_ASCII)
          .lines()
          .filter(line -> line.startsWith(name + " "))
          .flatMap(line -> Arrays.stream(line.split(" ")).skip(1))
          .map(HexFormat.of()::parseHex)
          .toList();
    }
  }

  private static RaftFrames.Frame read(byte[] frame) throws IOException {
    return RaftFrames.read(Unpooled.wrappedBuffer(frame)).orElseThrow();
  }

  /** Releases the frame. */
  static byte[] bytes(ByteBuf frame) {
    byte[] bytes = ByteBufUtil.getBytes(frame);
    frame.release();
    return bytes;
  }

  private int answer(byte[] head, int millis) throws IOException {
    try (var socket = new Socket(address.host(), address.port())) {
      socket.setSoTimeout(millis);
      socket.getOutputStream().write(head);
      return socket.getInputStream().read();
    }
  }

  /** Protocol 1: code, type, command, version, id, codec, status or timeout, three lengths. */
  private static byte[] first(byte type, int content) {
    var head = ByteBuffer.allocate(64).put((byte) 1).put(type);
    head.putShort((short) 1).put((byte) 1).putInt(7).put((byte) 1);
    return lengths(head, type, content);
  }

  /** Protocol 2: as protocol 1, with its version after the code and a switch after the codec. */
  private static byte[] second(byte type, int content) {
    var head = ByteBuffer.allocate(64).put((byte) 2).put((byte) 1).put(type);
    head.putShort((short) 1).put((byte) 1).putInt(7).put((byte) 1).put((byte) 0);
    return lengths(head, type, content);
  }

  private static byte[] lengths(ByteBuffer head, byte type, int content) {
    if (type == 0) {
      head.putShort((short) 0);
    } else {
      head.putInt(1_000);
    }
    head.putShort((short) 10).putShort((short) 0).putInt(content);
    byte[] bytes = new byte[head.position()];
    head.flip().get(bytes);
    return bytes;
  }
}
