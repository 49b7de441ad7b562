package io.keelmq.remoting;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.keelmq.fuzz.Fuzz;
import io.keelmq.remoting.Frame.Encoding;
import io.keelmq.remoting.Frame.Kind;
import io.keelmq.rocketmq.NameScope;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The frames of the Remoting protocol, their headers, and the JSON of their bodies. */
class RemotingFuzzTest {

  @Test
  void decodesOrRefusesAFrame() {
    Fuzz.of(Stream.of(Encoding.values()).map(RemotingFuzzTest::sample).toList())
        .refusing(RemotingException.class)
        .bytes(input -> FrameCodec.decode(ByteString.copyFrom(input)));
  }

  @ParameterizedTest
  @EnumSource
  void decodesOrRefusesAHeader(Encoding encoding) {
    byte[] frame = sample(encoding);
    Fuzz.of(List.of(Arrays.copyOfRange(frame, FrameCodec.PREFIX_BYTES, frame.length - 1)))
        .refusing(RemotingException.class)
        .bytes(header -> {
          FrameCodec.identify(encoding, header);
          return FrameCodec.decode(encoding, header, ByteString.EMPTY);
        });
  }

  @Test
  void parsesOrRefusesABody() {
    Fuzz.of(
            "{\"mqSet\":[{\"brokerName\":\"b\",\"queueId\":0,\"topic\":\"t\\u0001\"}],\"a\":null}",
            "{\"a\":{0:true,1:-2.5e3},\"b\":{{\"brokerName\":\"b\",\"queueId\":0,\"topic\":\"t\"}:7}}")
        .refusing(RemotingException.class)
        .bytes(input -> {
          RemotingJson json = RemotingJson.parse(ByteString.copyFrom(input));
          assertEquals(json.names().size(), RemotingJson.parse(json.bytes()).names().size());
          return json;
        });
  }

  @Test
  void readsOrRefusesTheQueuesOfABody() {
    Fuzz.of("{\"mqSet\":[{\"brokerName\":\"b\",\"queueId\":2147483647,\"topic\":\"t\"}]}")
        .refusing(RemotingException.class)
        .bytes(input ->
            RemotingJson.parse(ByteString.copyFrom(input)).objects("mqSet").stream()
                .map(MessageQueue::of)
                .sorted()
                .toList());
  }

  @Test
  void readsOrRefusesAHeartbeat() {
    // A heartbeat asks its connection only for an attachment.
    var connection =
        (Connection)
            Proxy.newProxyInstance(
                Connection.class.getClassLoader(),
                new Class<?>[] {Connection.class},
                (self, method, arguments) -> ((Supplier<?>) arguments[1]).get());
    Fuzz.of(
            """
            {"clientID":"c","producerDataSet":[{"groupName":"p"}],"consumerDataSet":[
            {"groupName":"g","consumeType":1,"messageModel":"CLUSTERING","consumeFromWhere":"5",
            "subscriptionDataSet":[{"topic":"%RETRY%g","subString":"a||b","subVersion":"17"},
            {"topic":"t","expressionType":"SQL92","subVersion":17}]}]}
            """)
        .refusing(RemotingException.class)
        .bytes(input -> {
          ByteString body = ByteString.copyFrom(input);
          var frame =
              new Frame(Encoding.JSON, Kind.REQUEST, 34, "JAVA", 409, 7, "", Map.of(), body);
          return Heartbeat.of(
              new Request(RequestCode.HEARTBEAT, frame, connection, NameScope.GLOBAL, Permit.ALL));
        });
  }

  /** Has one field, because the order of several differs from run to run. */
  private static byte[] sample(Encoding encoding) {
    Map<String, String> fields = Map.of("i", "TAGS\1a\2KEYS\1春\2");
    ByteString body = ByteString.copyFromUtf8("!");
    return FrameCodec.encode(
            new Frame(encoding, Kind.REQUEST, 310, "JAVA", 409, 7, "why", fields, body))
        .toByteArray();
  }
}
