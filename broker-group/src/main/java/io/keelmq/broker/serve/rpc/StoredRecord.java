package io.keelmq.broker.serve.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import io.keelmq.v1.Message;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A record that was checked before it was stored, for translation to another protocol. Immutable.
 *
 * @param head the message without its body
 * @param body not decoded or copied: a slice of the bytes that were read
 */
public record StoredRecord(Message head, ByteString body) {

  private static final int BODY_TAG = 15 << 3 | 2;

  /**
   * @param records as in {@code Run.records}
   */
  public static List<StoredRecord> split(ByteString records) {
    var all = new ArrayList<StoredRecord>();
    for (ByteString record : slices(records)) {
      all.add(of(record));
    }
    return all;
  }

  /** The serialized messages of a run, without their lengths. */
  public static List<ByteString> slices(ByteString records) {
    var all = new ArrayList<ByteString>();
    CodedInputStream in = records.newCodedInput();
    try {
      while (!in.isAtEnd()) {
        all.add(nextSlice(in, records));
      }
    } catch (IOException e) {
      throw noMessage(e);
    }
    return all;
  }

  /**
   * @param record one serialized message, without its length
   */
  public static StoredRecord of(ByteString record) {
    // Serializers that write fields in order put the body last, so the head is one piece.
    ByteString head = ByteString.EMPTY;
    ByteString body = ByteString.EMPTY;
    CodedInputStream in = record.newCodedInput();
    int headFrom = 0;
    try {
      while (!in.isAtEnd()) {
        int tagAt = in.getTotalBytesRead();
        int tag = (int) in.readRawVarint64();
        if (tag == BODY_TAG) {
          head = head.concat(record.substring(headFrom, tagAt));
          body = nextSlice(in, record);
          headFrom = in.getTotalBytesRead();
        } else {
          in.skipField(tag);
        }
      }
      return new StoredRecord(Message.parseFrom(head.concat(record.substring(headFrom))), body);
    } catch (IOException e) {
      throw noMessage(e);
    }
  }

  public static StoredRecord of(Message message) {
    return new StoredRecord(message.toBuilder().clearBody().build(), message.getBody());
  }

  /** Reads a length, and returns that many bytes of the stream's source without a copy. */
  private static ByteString nextSlice(CodedInputStream in, ByteString source) throws IOException {
    int length = (int) in.readRawVarint64();
    int from = in.getTotalBytesRead();
    in.skipRawBytes(length);
    return source.substring(from, from + length);
  }

  private static IllegalStateException noMessage(IOException cause) {
    return new IllegalStateException("a stored record is no message: " + cause.getMessage(), cause);
  }
}
