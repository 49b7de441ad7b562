package io.keelmq.local.training;

import com.google.protobuf.ByteString;
import io.keelmq.local.Node;
import io.keelmq.local.wire.RemotingFrames;
import io.keelmq.remoting.Frame;
import io.keelmq.remoting.RequestCode;
import io.keelmq.remoting.ResponseCode;
import java.io.IOException;
import java.net.Socket;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The usual requests of a Remoting producer and push consumer, once each. */
record RemotingSession(Socket socket, String topic, String group) {

  static void run(Node broker, String topic, String group) throws IOException {
    try (var socket = new Socket(broker.host(), broker.clientPort())) {
      socket.setSoTimeout(Math.toIntExact(TrainingRun.CALL_TIMEOUT.toMillis()));
      new RemotingSession(socket, topic, group).sendAndPull();
    }
  }

  private void sendAndPull() throws IOException {
    call(RequestCode.HEARTBEAT, Map.of(), RemotingFrames.heartbeat(group, List.of(topic)));
    call(RequestCode.LIST_MEMBERS, Map.of(), "");
    call(RequestCode.SEND, Map.of("properties", "UNIQ_KEY\1" + group), "body");
    call(RequestCode.PULL, Map.of("queueOffset", "0", "sysFlag", "0", "maxMsgNums", "32"), "");
    call(RequestCode.SET_OFFSET, Map.of("commitOffset", "1"), "");
    call(RequestCode.GET_OFFSET, Map.of(), "");
  }

  private void call(RequestCode code, Map<String, String> more, String body) throws IOException {
    var fields = new HashMap<>(more);
    fields.putAll(Map.of("topic", topic, "queueId", "0", "consumerGroup", group));
    RemotingFrames.request(
            Frame.Kind.REQUEST, code, code.number(), fields, ByteString.copyFromUtf8(body))
        .writeTo(socket.getOutputStream());
    Frame response;
    do {
      response = RemotingFrames.read(socket);
    } while (response.kind() != Frame.Kind.RESPONSE);
    if (response.code() != ResponseCode.SUCCESS.number()) {
      throw new IOException(
          "%s got code %d: %s".formatted(code, response.code(), response.remark()));
    }
  }
}
