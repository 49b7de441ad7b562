package io.keelmq.bench.stress;

import com.google.protobuf.ByteString;
import io.keelmq.local.Node;
import io.keelmq.local.wire.RemotingFrames;
import io.keelmq.remoting.Frame;
import io.keelmq.remoting.RequestCode;
import io.keelmq.remoting.ResponseCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Sends the frames of a Remoting producer, and connects again after a failure. */
final class RemotingSender implements Sender {

  private static final int TIMEOUT_MILLIS = Math.toIntExact(DEADLINE.toMillis());

  private final Node broker;
  private volatile Socket socket = new Socket();

  RemotingSender(Node broker) {
    this.broker = broker;
  }

  @Override
  public List<String> send(String topic, List<String> messageIds, ByteString body, Tally tally) {
    var failed = new ArrayList<>(messageIds);
    try {
      connect();
      var frames = new ArrayList<ByteString>();
      for (String id : messageIds) {
        frames.add(request(frames.size(), topic, id, body));
      }
      socket.getOutputStream().write(ByteString.copyFrom(frames).toByteArray());
      for (int open = frames.size(); open > 0; open--) {
        Frame response = RemotingFrames.read(socket);
        if (response.code() == ResponseCode.SUCCESS.number()) {
          tally.acknowledged(body.size());
          failed.remove(messageIds.get(response.number()));
        } else {
          boolean retryable = response.code() == ResponseCode.NOT_AVAILABLE.number();
          tally.failed("REMOTING_" + response.code(), retryable, response.remark());
        }
      }
    } catch (IOException e) {
      tally.failed("OUTCOME_UNKNOWN", false, e.toString());
      close();
      socket = new Socket();
    }
    return failed;
  }

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void connect() throws IOException {
    if (!socket.isConnected()) {
      socket.setTcpNoDelay(true);
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.connect(new InetSocketAddress(broker.host(), broker.clientPort()), TIMEOUT_MILLIS);
    }
  }

  private static ByteString request(int number, String topic, String messageId, ByteString body) {
    var fields = Map.of("topic", topic, "queueId", "0", "properties", "UNIQ_KEY\1" + messageId);
    return RemotingFrames.request(RequestCode.SEND, number, fields, body);
  }
}
