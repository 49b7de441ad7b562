package io.keelmq.broker.state.model;

import io.keelmq.v1.log.RunHeader;
import java.util.OptionalInt;

/**
 * A run of a send, with the values that are derived from its log entry and not stored in it.
 *
 * @param position of the first record, in bytes from the start of the entry
 * @param checksum the {@link RunChecksum}
 */
public record Run(RunHeader header, int position, OptionalInt checksum) {

  public String topic() {
    return header.getTopic();
  }

  public int queue() {
    return header.getQueue();
  }

  public int count() {
    return header.getCount();
  }

  /** The size of the plain records, including the length in front of each. */
  public int bytes() {
    return bytes(header);
  }

  public static int bytes(RunHeader header) {
    return header.getRecordBytes() + header.getSavedBytes();
  }

  /** The size of the records in the entry, which is less if bodies are compressed. */
  public int storedBytes() {
    return header.getRecordBytes();
  }

  public Placing placing() {
    return Placing.of(header);
  }

  public Run withoutChecksum() {
    return new Run(header, position, OptionalInt.empty());
  }
}
