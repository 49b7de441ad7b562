package io.keelmq.broker.serve.publish;

import com.google.protobuf.ByteString;
import io.keelmq.broker.serve.read.RecordHead;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.v1.Message;
import io.keelmq.v1.TopicType;
import io.keelmq.v1.log.RunHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.stream.Stream;

/**
 * Adds the names of their messages to the runs for lite topics, because the state machine reads no
 * records. Stateless.
 */
final class LiteRuns {

  private LiteRuns() {}

  static RunHeader.Builder named(ServerContext context, RunHeader.Builder run, SendRun send) {
    return needsNames(context, run)
        ? run.addAllLiteNames(
            Stream.concat(Stream.of(send.request().getMessage()), send.rest().stream())
                .map(Message::getMessageGroup)
                .toList())
        : run;
  }

  /**
   * @param records those of the run, which were checked
   */
  static RunHeader.Builder named(ServerContext context, RunHeader.Builder run, ByteString records) {
    if (!needsNames(context, run)) {
      return run;
    }
    ByteBuffer bytes = records.asReadOnlyByteBuffer().slice();
    var head = new RecordHead();
    var names = new ArrayList<String>(run.getCount());
    for (int at = 0; at < bytes.limit(); ) {
      at = head.read(bytes, at, bytes.limit());
      names.add(head.messageGroup());
    }
    return run.addAllLiteNames(names);
  }

  private static boolean needsNames(ServerContext context, RunHeader.Builder run) {
    return context
        .groups()
        .topic(run.getTopic())
        .filter(topic -> topic.type() == TopicType.LITE)
        .isPresent();
  }
}
