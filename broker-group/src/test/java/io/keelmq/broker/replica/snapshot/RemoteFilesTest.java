package io.keelmq.broker.replica.snapshot;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.rpc.RpcRequests.GetFileRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.GetFileResponse;
import com.alipay.sofa.jraft.rpc.RpcResponseClosure;
import com.google.protobuf.ByteString;
import io.keelmq.broker.replica.datadir.BadSnapshotException;
import io.keelmq.broker.replica.datadir.SnapshotFile;
import io.keelmq.server.Scheduler;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RemoteFilesTest {
  private static final ByteString CONTENT = ByteString.copyFromUtf8("abcdefghijklmnopqrstuvwxyz");
  private static final int PIECE_BYTES = 3;

  private final ByteArrayOutputStream target = new ByteArrayOutputStream();
  private int requests;
  private long mostAhead;

  private static SnapshotFile file(int bytes) {
    return new SnapshotFile("about", bytes, 0, Optional.empty());
  }

  /** Refuses the second request. */
  private void answer(GetFileRequest request, RpcResponseClosure<GetFileResponse> done) {
    int end = (int) Math.min(CONTENT.size(), request.getOffset() + request.getCount());
    mostAhead = Math.max(mostAhead, end - target.size());
    if (++requests == 2) {
      done.run(new Status(RaftError.EAGAIN, "no memory"));
      return;
    }
    done.setResponse(
        GetFileResponse.newBuilder()
            .setEof(end == CONTENT.size())
            .setData(CONTENT.substring((int) request.getOffset(), end))
            .build());
    done.run(Status.OK());
  }

  @Test
  void hasSeveralPiecesInFlightAndRepeatsOnlyARefusedOne() throws Exception {
    new RemoteFiles(this::answer, 1, PIECE_BYTES, Scheduler.SYSTEM).copy(file(26), target);

    assertArrayEquals(CONTENT.toByteArray(), target.toByteArray());
    assertEquals(RemoteFiles.PIECES_IN_FLIGHT * PIECE_BYTES, mostAhead);
    assertEquals(9 + 1, requests);
  }

  @Test
  void refusesAFileThatIsShorterThanListed() {
    var files = new RemoteFiles(this::answer, 1, PIECE_BYTES, Scheduler.SYSTEM);

    assertThrows(BadSnapshotException.class, () -> files.copy(file(27), target));
  }

  @Test
  void waitsForNoAnswerWhenItIsCancelled() {
    var files = new RemoteFiles((request, done) -> {}, 1, PIECE_BYTES, Scheduler.SYSTEM);
    files.cancel();

    assertThrows(IOException.class, files::listing);
  }
}
