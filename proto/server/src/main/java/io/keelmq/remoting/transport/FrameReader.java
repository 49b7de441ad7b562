package io.keelmq.remoting.transport;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.keelmq.edge.memory.RequestGate;
import io.keelmq.remoting.Frame;
import io.keelmq.remoting.FrameCodec;
import io.keelmq.remoting.FrameCodec.Prefix;
import io.keelmq.remoting.RemotingException;
import io.keelmq.remoting.ResponseCode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Cuts the bytes of one connection into frames. It allocates memory for a frame only when the
 * {@link RequestGate} has admitted it, and skips a refused frame without buffering it. Owned by the
 * connection's event loop.
 */
final class FrameReader {

  /** As for gRPC: a request is in memory as it arrived, and in the form that its handler needs. */
  private static final int COPIES = 2;

  /** The objects of an open send, which outweigh a short message. */
  static final int OBJECT_BYTES = 2 << 10;

  /** Small frames may skip a gate's queue while their connection has less than this there. */
  static final int FREE_BYTES = 64 << 10;

  /** An open request also has some objects, however short its frame is. */
  static final int MIN_BODILESS_BYTES = 512;

  /** A slower sender would keep the memory of its frame from others. */
  private static final int MIN_BYTES_PER_SECOND = 256 << 10;

  /** The number of a request is near the beginning or the end of its header. */
  private static final int SAMPLE_BYTES = 256;

  /** What the next bytes are, or what they wait for. */
  private enum Step {
    TURN,
    PREFIX,
    MEMORY,
    HEADER,
    BODY,
    REFUSED_HEADER,
    REFUSED_BODY
  }

  private final RemotingPort port;
  private final SocketConnection connection;
  private final Runnable wake;
  private final ReadAhead unread;
  private final byte[] prefixBytes = new byte[FrameCodec.PREFIX_BYTES];

  /** A new connection has begun its first frame, so a silent one soon ends. */
  private Step step = Step.PREFIX;

  private long deadlineNanos;
  private long reservedBytes;
  private long bodilessBytes;

  // The frame that is being read.
  private Prefix prefix;
  private List<Admission> admissions = List.of();
  private byte[] header;
  private byte[] body;
  private String refusal;

  /** How many bytes of the current step have been read. */
  private int done;

  FrameReader(RemotingPort port, SocketConnection connection) {
    this.port = port;
    this.connection = connection;
    this.wake = connection::wake;
    this.unread = new ReadAhead(port::keptChanged);
    expect(0);
  }

  void add(ByteBuf bytes) {
    unread.add(bytes);
  }

  /**
   * Gives complete frames to the connection, as far as it and the memory allow.
   *
   * @return whether more bytes are wanted
   * @throws RemotingException if the connection cannot go on
   */
  boolean read() {
    boolean advanced = true;
    while (advanced) {
      advanced =
          switch (step) {
            case TURN -> begin();
            case PREFIX -> fill(prefixBytes) && check();
            case MEMORY -> admit();
            case HEADER -> fill(header) && next(Step.BODY);
            case BODY -> fill(body) && deliver();
            case REFUSED_HEADER -> sampleHeader() && refuseUnread();
            case REFUSED_BODY -> skipTo(prefix.bodyBytes()) && next(Step.TURN);
          };
    }
    if (unread.keep() && port.keepsTooMuch()) {
      port.warnOfWaiting();
      throw new RemotingException(ResponseCode.BUSY, "too many connections wait for memory");
    }
    return step != Step.MEMORY && unread.isEmpty();
  }

  /** How many more bytes of the current frame can be read without a wait. */
  int admittedBytes() {
    return switch (step) {
      case TURN, PREFIX, MEMORY -> 0;
      case HEADER, REFUSED_HEADER -> prefix.headerBytes() - done;
      case BODY, REFUSED_BODY -> prefix.bodyBytes() - done;
    };
  }

  /** Whether the client has begun a frame and takes too long for the rest. */
  boolean isOverdue(long nowNanos) {
    return step != Step.TURN && step != Step.MEMORY && nowNanos - deadlineNanos > 0;
  }

  /** Releases the unread bytes, and the memory of an incomplete frame. */
  void close() {
    unread.clear();
    admissions.forEach(Admission::end);
    admissions = List.of();
    header = null;
    body = null;
    step = Step.TURN;
  }

  private boolean begin() {
    if (unread.isEmpty() || !connection.takesRequests()) {
      return false;
    }
    expect(0);
    return next(Step.PREFIX);
  }

  private boolean check() {
    prefix = Prefix.of(ByteBuffer.wrap(prefixBytes).getLong());
    long bytes = prefix.frameBytes();
    if (bytes > port.maxFrameBytes()) {
      return skip("a frame", bytes, port.maxFrameBytes());
    }
    if (prefix.headerBytes() > FrameCodec.MAX_HEADER_BYTES) {
      return skip("a header", prefix.headerBytes(), FrameCodec.MAX_HEADER_BYTES);
    }
    if (isBodiless()) {
      admissions = bodilessBytes < FREE_BYTES ? List.of() : List.of(atGate());
      return next(Step.MEMORY);
    }
    if (bytes <= RequestGate.SMALL_BYTES
        && reservedBytes < FREE_BYTES
        && port.allowsSkip(reservedBytes == 0)) {
      return next(Step.MEMORY);
    }
    var wanted = new ArrayList<Admission>(2);
    if (!port.service().trusts(connection)) {
      if (bytes > RemotingPort.MAX_STRANGERS_BYTES) {
        return skip(
            "before the first signed request, a frame", bytes, RemotingPort.MAX_STRANGERS_BYTES);
      }
      wanted.add(new Admission(port.strangers(), bytes, wake));
    }
    wanted.add(atGate());
    admissions = wanted;
    return next(Step.MEMORY);
  }

  private boolean isBodiless() {
    return prefix.bodyBytes() == 0 && prefix.frameBytes() <= RequestGate.SMALL_BYTES;
  }

  private long countedBytes() {
    return isBodiless() ? Math.max(prefix.frameBytes(), MIN_BODILESS_BYTES) : prefix.frameBytes();
  }

  private RequestGate gate() {
    return isBodiless() ? port.bodiless() : port.gate();
  }

  private long cost() {
    return isBodiless() ? countedBytes() : COPIES * countedBytes() + OBJECT_BYTES;
  }

  private Admission atGate() {
    return new Admission(gate(), cost(), wake);
  }

  private boolean admit() {
    for (Admission admission : admissions) {
      if (!admission.isGranted()) {
        return false;
      }
    }
    expect(prefix.frameBytes());
    header = new byte[prefix.headerBytes()];
    body = new byte[prefix.bodyBytes()];
    return next(Step.HEADER);
  }

  private boolean deliver() {
    byte[] ownHeader = header;
    ByteString ownBody =
        body.length == 0 ? ByteString.EMPTY : UnsafeByteOperations.unsafeWrap(body);
    header = null;
    body = null;
    next(Step.TURN);
    Runnable release = keepMemory();
    Frame frame;
    try {
      frame = FrameCodec.decode(prefix.encoding(), ownHeader, ownBody);
    } catch (RemotingException e) {
      release.run();
      refuse(ownHeader, e);
      return true;
    }
    connection.received(frame, release);
    return true;
  }

  /** Makes the complete frame count until the result runs. */
  private Runnable keepMemory() {
    long bytes = countedBytes();
    boolean bodiless = isBodiless();
    count(bodiless, bytes);
    if (admissions.isEmpty()) {
      RequestGate gate = gate();
      long cost = cost();
      // Pulls and other requests without a body have limits of their own.
      long skipped = bodiless ? 0 : cost;
      gate.acquire(cost);
      port.skippedChanged(skipped);
      return () -> {
        port.skippedChanged(-skipped);
        count(bodiless, -bytes);
        gate.release(cost);
      };
    }
    List<Admission> kept = admissions;
    admissions = List.of();
    return () -> {
      count(bodiless, -bytes);
      kept.forEach(Admission::end);
    };
  }

  private void count(boolean bodiless, long bytes) {
    if (bodiless) {
      bodilessBytes += bytes;
    } else {
      reservedBytes += bytes;
    }
  }

  /** The connection goes on afterwards, because its other requests are not at fault. */
  private boolean skip(String what, long bytes, int maxBytes) {
    refusal = "%s of %d bytes: expected at most %d".formatted(what, bytes, maxBytes);
    expect(Math.min(prefix.frameBytes(), FrameCodec.MAX_FRAME_BYTES));
    header = new byte[Math.min(prefix.headerBytes(), 2 * SAMPLE_BYTES)];
    return next(Step.REFUSED_HEADER);
  }

  /** Keeps the beginning and the end of the header. */
  private boolean sampleHeader() {
    int half = header.length / 2;
    int skipped = prefix.headerBytes() - header.length;
    return copyTo(half, header, 0)
        && skipTo(half + skipped)
        && copyTo(prefix.headerBytes(), header, skipped);
  }

  private boolean refuseUnread() {
    // The code keeps a producer from sending the same again.
    refuse(header, new RemotingException(ResponseCode.ILLEGAL_MESSAGE, refusal));
    return next(Step.REFUSED_BODY);
  }

  private void refuse(byte[] ofHeader, RemotingException why) {
    Optional<Frame> known = FrameCodec.identify(prefix.encoding(), ofHeader);
    connection.refused(known.orElseThrow(() -> why), why);
  }

  private void expect(long bytes) {
    deadlineNanos =
        port.now()
            + SocketConnection.PATIENCE.toNanos()
            + TimeUnit.SECONDS.toNanos(bytes / MIN_BYTES_PER_SECOND);
  }

  private boolean next(Step next) {
    step = next;
    done = 0;
    return true;
  }

  private boolean fill(byte[] target) {
    return copyTo(target.length, target, 0);
  }

  /** Copies the bytes of this step up to {@code end}; the byte at n goes to n - {@code shift}. */
  private boolean copyTo(int end, byte[] target, int shift) {
    while (done < end && !unread.isEmpty()) {
      int count = Math.min(end - done, unread.first().readableBytes());
      unread.first().readBytes(target, done - shift, count);
      advance(count);
    }
    return done >= end;
  }

  private boolean skipTo(int end) {
    while (done < end && !unread.isEmpty()) {
      int count = Math.min(end - done, unread.first().readableBytes());
      unread.first().skipBytes(count);
      advance(count);
    }
    return done >= end;
  }

  private void advance(int count) {
    done += count;
    unread.dropIfRead();
  }
}
