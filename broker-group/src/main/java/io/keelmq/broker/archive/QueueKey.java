package io.keelmq.broker.archive;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.io.IOException;
import java.util.Comparator;

/** The queue under which an object keeps a body. It decides only what is read ahead. */
record QueueKey(long topicId, int queue) implements Comparable<QueueKey> {
  private static final Comparator<QueueKey> ORDER =
      Comparator.comparingLong(QueueKey::topicId).thenComparingInt(QueueKey::queue);

  static QueueKey read(CodedInputStream in) throws IOException {
    return new QueueKey(in.readUInt64(), in.readSInt32());
  }

  void write(CodedOutputStream out) throws IOException {
    out.writeUInt64NoTag(topicId);
    out.writeSInt32NoTag(queue);
  }

  @Override
  public int compareTo(QueueKey other) {
    return ORDER.compare(this, other);
  }
}
