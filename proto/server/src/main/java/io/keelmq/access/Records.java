package io.keelmq.access;

import com.google.protobuf.ByteString;
import io.keelmq.v1.Message;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.UnaryOperator;

/** Rewrites the messages in {@code Run.records}. Stateless. */
public final class Records {

  private Records() {}

  /**
   * @throws IOException if the bytes are not messages, each after its length
   */
  public static ByteString changed(ByteString records, UnaryOperator<Message> change)
      throws IOException {
    try (InputStream in = records.newInput();
        ByteString.Output out = ByteString.newOutput()) {
      for (Message next = Message.parseDelimitedFrom(in);
          next != null;
          next = Message.parseDelimitedFrom(in)) {
        change.apply(next).writeDelimitedTo(out);
      }
      return out.toByteString();
    }
  }
}
