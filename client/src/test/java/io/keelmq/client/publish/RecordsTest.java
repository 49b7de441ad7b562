package io.keelmq.client.publish;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import com.google.protobuf.ByteString;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.v1.Message;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecordsTest {

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 110, 127, 128, 16_383, 16_384, 4 << 20})
  void writesWhatTheGeneratedCodeWrites(int bytes) throws IOException {
    byte[] body = new byte[bytes];
    new Random(bytes).nextBytes(body);
    for (long born : new long[] {0, 1, -1, 1_798_175_286_448L}) {
      for (String id : List.of("a", "größe", "x".repeat(128))) {
        var expected =
            Message.newBuilder()
                .setMessageId(id)
                .setBornTimeMillis(born)
                .setBody(ByteString.copyFrom(body))
                .build();
        Supplier<OutgoingMessage.Builder> plain = () -> OutgoingMessage.builder("t").body(body);

        assertWrites(expected.toBuilder(), plain.get());
        assertWrites(expected.toBuilder().setTag("a"), plain.get().tag("a"));
        assertWrites(expected.toBuilder().addKeys("k"), plain.get().key("k"));
        assertWrites(expected.toBuilder().setPriority(2), plain.get().priority(2));
        assertWrites(expected.toBuilder().setMessageGroup("g"), plain.get().messageGroup("g"));
        assertWrites(expected.toBuilder().setTraceContext("c"), plain.get().traceContext("c"));
        assertWrites(expected.toBuilder().setFlag(7), plain.get().flag(7));
        assertWrites(expected.toBuilder().setBornHost("h"), plain.get().bornHost("h"));
        assertWrites(
            expected.toBuilder().setDueMillis(5), plain.get().dueTime(Instant.ofEpochMilli(5)));
        assertWrites(expected.toBuilder().putProperties("p", "v"), plain.get().property("p", "v"));
      }
    }
  }

  private static void assertWrites(Message.Builder expected, OutgoingMessage.Builder message)
      throws IOException {
    var bytes = new ByteArrayOutputStream();
    expected.build().writeDelimitedTo(bytes);
    assertArrayEquals(
        bytes.toByteArray(),
        Records.encode(message.build(), expected.getMessageId(), expected.getBornTimeMillis()));
  }
}
