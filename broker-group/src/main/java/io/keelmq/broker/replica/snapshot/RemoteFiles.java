package io.keelmq.broker.replica.snapshot;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.rpc.RpcRequests.GetFileRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.GetFileResponse;
import com.alipay.sofa.jraft.rpc.RpcResponseClosure;
import com.alipay.sofa.jraft.rpc.RpcResponseClosureAdapter;
import com.alipay.sofa.jraft.storage.snapshot.Snapshot;
import com.google.protobuf.ByteString;
import io.keelmq.broker.replica.datadir.BadSnapshotException;
import io.keelmq.broker.replica.datadir.SnapshotFile;
import io.keelmq.server.Scheduler;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;

/**
 * Reads the files of the leader's snapshot by JRaft's requests, with several pieces in flight.
 * JRaft's own copier waits a round trip for each. Owned by the download's thread; any thread may
 * {@link #cancel}. The lock guards the answers and the cancellation.
 */
final class RemoteFiles {

  /** The downloads of a process share them, but each has at least one. */
  static final int PIECES_IN_FLIGHT = 4;

  private static final AtomicInteger COPYING = new AtomicInteger();

  /** For one piece, not counting refusals. */
  private static final int MAX_FAILURES = 3;

  /** A leader refuses a piece while others use its memory. With the pauses, this is a minute. */
  private static final int MAX_REFUSALS = 3_000;

  private static final Duration AFTER_REFUSAL = Duration.ofMillis(20);
  private static final Duration AFTER_FAILURE = Duration.ofMillis(500);

  private final BiConsumer<GetFileRequest, RpcResponseClosure<GetFileResponse>> leader;
  private final long readerId;
  private final int pieceBytes;
  private final Scheduler scheduler;
  private boolean cancelled;

  /**
   * @param leader sends a request, and answers it within a time limit
   */
  RemoteFiles(
      BiConsumer<GetFileRequest, RpcResponseClosure<GetFileResponse>> leader,
      long readerId,
      int pieceBytes,
      Scheduler scheduler) {
    this.leader = leader;
    this.readerId = readerId;
    this.pieceBytes = pieceBytes;
    this.scheduler = scheduler;
  }

  /** The leader sends it in one piece. */
  ByteBuffer listing() throws IOException, InterruptedException {
    return ByteBuffer.wrap(
        bytesOf(request(Snapshot.JRAFT_SNAPSHOT_META_FILE, 0, Integer.MAX_VALUE)).toByteArray());
  }

  /** Writes the listed bytes of a file. The caller verifies them. */
  void copy(SnapshotFile file, OutputStream target) throws IOException, InterruptedException {
    COPYING.incrementAndGet();
    try {
      copyPieces(file, target);
    } finally {
      COPYING.decrementAndGet();
    }
  }

  synchronized void cancel() {
    cancelled = true;
    notifyAll();
  }

  private void copyPieces(SnapshotFile file, OutputStream target)
      throws IOException, InterruptedException {
    var inFlight = new ArrayDeque<Piece>();
    long offset = 0;
    while (offset < file.bytes() || !inFlight.isEmpty()) {
      while (offset < file.bytes() && inFlight.size() * COPYING.get() < PIECES_IN_FLIGHT) {
        inFlight.add(request(file.name(), offset, Math.min(pieceBytes, file.bytes() - offset)));
        offset += pieceBytes;
      }
      Piece first = inFlight.remove();
      ByteString bytes = bytesOf(first);
      if (bytes.size() != first.request.getCount()) {
        throw new BadSnapshotException(
            "the leader sent %d bytes of %s at %d, expected %d"
                .formatted(
                    bytes.size(),
                    file.name(),
                    first.request.getOffset(),
                    first.request.getCount()));
      }
      bytes.writeTo(target);
    }
  }

  private Piece request(String name, long offset, long count) {
    return send(
        GetFileRequest.newBuilder()
            .setReaderId(readerId)
            .setFilename(name)
            .setOffset(offset)
            .setCount(count)
            .setReadPartly(true)
            .build());
  }

  private Piece send(GetFileRequest request) {
    var piece = new Piece(request);
    leader.accept(request, piece);
    return piece;
  }

  private ByteString bytesOf(Piece sent) throws IOException, InterruptedException {
    int refusals = 0;
    int failures = 0;
    for (Piece piece = sent; ; piece = send(sent.request)) {
      Status status = await(piece);
      if (status.isOk()) {
        return piece.getResponse().getData();
      }
      boolean refused = status.getRaftError() == RaftError.EAGAIN;
      if (refused ? ++refusals == MAX_REFUSALS : ++failures == MAX_FAILURES) {
        throw new IOException(
            "copying %s failed: %s (%d)"
                .formatted(sent.request.getFilename(), status.getErrorMsg(), status.getCode()));
      }
      // The first refusal may be due to this download's earlier pieces, which have arrived since.
      if (!refused || refusals > 1) {
        scheduler.sleep(refused ? AFTER_REFUSAL : AFTER_FAILURE);
      }
    }
  }

  private synchronized Status await(Piece piece) throws IOException, InterruptedException {
    while (piece.status == null && !cancelled) {
      wait();
    }
    if (cancelled) {
      throw new IOException("cancelled");
    }
    return piece.status;
  }

  private final class Piece extends RpcResponseClosureAdapter<GetFileResponse> {
    private final GetFileRequest request;

    /** Null until it is answered. */
    private Status status;

    Piece(GetFileRequest request) {
      this.request = request;
    }

    @Override
    public void run(Status answer) {
      synchronized (RemoteFiles.this) {
        status = answer;
        RemoteFiles.this.notifyAll();
      }
    }
  }
}
