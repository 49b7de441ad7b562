package io.keelmq.client.publish;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.keelmq.client.publish.BufferedMessage.Placing;
import io.keelmq.common.TimerProperties;
import io.keelmq.v1.PublishRequest;
import io.keelmq.v1.Run;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RequestBytesTest {

  @Test
  void writesARunForEachQueueAndEachPendingMessage() throws IOException {
    List<BufferedMessage> messages =
        List.of(
            message(3, 10, Placing.AT_ONCE),
            message(0, 40_000, Placing.AT_ONCE),
            message(3, 200, Placing.AT_ONCE),
            message(3, 1, new Placing(0, true, 9, TimerProperties.NONE)),
            message(3, 1, new Placing(77, false, 0, TimerProperties.NONE)));
    var batch = new Batch(messages, any -> 0);
    batch.sequence = 300;
    var drained = new ByteArrayOutputStream();

    int bytes = RequestBytes.of(batch).drainTo(drained);

    var expected =
        io.keelmq.v1.Batch.newBuilder()
            .setSequence(300)
            .addRuns(run(messages.get(0), messages.get(2)))
            .addRuns(run(messages.get(1)))
            .addRuns(run(messages.get(3)).setHalf(true).setFirstCheckMillis(9))
            .addRuns(run(messages.get(4)).setDeliverAtMillis(77))
            .build();
    assertEquals(expected, PublishRequest.parseFrom(drained.toByteArray()).getBatch());
    assertEquals(expected, parsed(batch));
    assertEquals(drained.size(), bytes);
  }

  static io.keelmq.v1.Batch parsed(Batch batch) {
    try {
      return PublishRequest.parseFrom(RequestBytes.of(batch)).getBatch();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static BufferedMessage message(int queue, int bytes, Placing placing) {
    byte[] record = new byte[bytes];
    new Random(bytes).nextBytes(record);
    return new BufferedMessage("t", queue, "id", record, 0, placing);
  }

  private static Run.Builder run(BufferedMessage... messages) {
    return Run.newBuilder()
        .setTopic("t")
        .setQueue(messages[0].queue)
        .setCount(messages.length)
        .setRecords(
            ByteString.copyFrom(
                Stream.of(messages).map(each -> ByteString.copyFrom(each.record)).toList()));
  }
}
