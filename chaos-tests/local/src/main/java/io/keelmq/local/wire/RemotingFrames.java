package io.keelmq.local.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.keelmq.common.Json;
import io.keelmq.local.Node;
import io.keelmq.remoting.Frame;
import io.keelmq.remoting.FrameCodec;
import io.keelmq.remoting.RequestCode;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;

/** Frames as RocketMQ's Java Remoting client writes and reads them. Stateless. */
public final class RemotingFrames {

  private RemotingFrames() {}

  public static ByteString request(
      Frame.Kind kind, RequestCode code, int number, Map<String, String> fields, ByteString body) {
    return FrameCodec.encode(
        new Frame(
            Frame.Encoding.JSON,
            kind,
            code.number(),
            "JAVA",
            FrameCodec.SERVER_VERSION,
            number,
            "",
            fields,
            body));
  }

  /** The body of the heartbeat of a push consumer that is alone in its group. */
  public static String heartbeat(String group, List<String> topics) {
    List<Json> subscriptions =
        topics.stream()
            .map(topic -> new Json().put("topic", topic).put("subString", "*").put("subVersion", 1))
            .toList();
    var consumer =
        new Json()
            .put("groupName", group)
            .put("consumeType", "CONSUME_PASSIVELY")
            .put("messageModel", "CLUSTERING")
            .put("consumeFromWhere", "CONSUME_FROM_FIRST_OFFSET")
            .putObjects("subscriptionDataSet", subscriptions);
    return new Json()
        .put("clientID", Node.HOST + "@" + group)
        .putObjects(
            "producerDataSet", List.of(new Json().put("groupName", "CLIENT_INNER_PRODUCER")))
        .putObjects("consumerDataSet", List.of(consumer))
        .toString();
  }

  /** Blocks until a whole frame has arrived. */
  public static Frame read(Socket socket) throws IOException {
    var in = new DataInputStream(socket.getInputStream());
    int length = in.readInt();
    byte[] frame = ByteBuffer.allocate(Integer.BYTES + length).putInt(length).array();
    in.readFully(frame, Integer.BYTES, length);
    return FrameCodec.decode(UnsafeByteOperations.unsafeWrap(frame));
  }
}
