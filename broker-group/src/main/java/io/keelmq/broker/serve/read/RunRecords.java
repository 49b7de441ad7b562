package io.keelmq.broker.serve.read;

import io.keelmq.broker.MessageLog;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import java.nio.ByteBuffer;
import java.util.Optional;

/** Steps through the records of runs without parsing them. For one thread. */
public final class RunRecords {
  /** An entry is applied and not in the local log yet, or its records were just relocated. */
  public static final class NotReadable extends Exception {
    private static final long serialVersionUID = 1L;

    NotReadable(long index) {
      super("log entry " + index + " cannot be read at the moment");
    }
  }

  private final MessageLog log;
  private final RecordHead head = new RecordHead();
  private ByteBuffer records;
  private int at;
  private int end;

  public RunRecords(MessageLog log) {
    this.log = log;
  }

  /** Goes to before the message with this offset. */
  public void seek(StoredRun run, long offset) throws NotReadable {
    seekIn(log.records(run), run, offset);
  }

  /** Like {@link #seek}, for a caller that reads only ids and keys. No body is inflated. */
  public void seekNames(StoredRun run, long offset) throws NotReadable {
    seekIn(log.stored(run), run, offset);
  }

  private void seekIn(Optional<ByteBuffer> found, StoredRun run, long offset) throws NotReadable {
    records = found.orElseThrow(() -> new NotReadable(run.logIndex()));
    end = records.limit();
    at = RecordCut.skip(records, 0, end, run.skip() + offset - run.firstOffset());
  }

  /** Valid until the next call. */
  public RecordHead next() {
    at = head.read(records, at, end);
    return head;
  }

  /** Empty if the message is deleted, or not stored yet. */
  public static Optional<StoredRun> runAt(StateView state, long topicId, int queue, long offset) {
    return state.runs(topicId, queue, offset, 1).stream()
        .filter(run -> run.firstOffset() <= offset)
        .findFirst();
  }
}
