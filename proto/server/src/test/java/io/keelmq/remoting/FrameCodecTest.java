package io.keelmq.remoting;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.keelmq.remoting.Frame.Encoding;
import io.keelmq.remoting.Frame.Kind;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class FrameCodecTest {

  @ParameterizedTest
  @EnumSource
  void decodesWhatItEncodes(Encoding encoding) {
    for (Kind kind : Kind.values()) {
      Frame frame = frame(encoding, kind, Map.of("i", "KEYS\1\"春\"\2", "empty", ""));

      assertEquals(frame, FrameCodec.decode(FrameCodec.encode(frame)));
    }
  }

  @Test
  void writesTheBinaryLayout() {
    assertEquals(
        ByteString.fromHex(
            "00000023"
                + "0100001e"
                + "013609013d"
                + "fffffffe"
                + "00000002"
                + "0000000172"
                + "00000008"
                + "000161"
                + "0000000162"
                + "21"),
        FrameCodec.encode(frame(Encoding.BINARY, Kind.ONEWAY, Map.of("a", "b"))));
  }

  @Test
  void readsFieldsWithoutQuotesAndSkipsUnknownMembers() {
    Frame frame =
        json(
            """
            {"new":[{}],"code":10,"extFields":{"queueId":3,"batch":false,"n":null},"remark":null}
            """);

    assertEquals(10, frame.code());
    assertEquals(Map.of("queueId", "3", "batch", "false"), frame.fields());
    assertEquals(Map.of(), json("{\"extFields\":null}").fields());
  }

  @Test
  void readsOnlyNumbersOf32Bits() {
    for (int number : List.of(0, -1, Integer.MIN_VALUE, Integer.MAX_VALUE)) {
      assertEquals(number, json("{\"opaque\" : " + number + " }").number());
    }
    for (String wrong : List.of("", "-", "1.5", "2147483648", "-2147483649", "-21474836480")) {
      assertThrows(RemotingException.class, () -> json("{\"opaque\":" + wrong + "}"), wrong);
    }
  }

  @Test
  void findsManyFieldsAndThoseWithTheSameHash() {
    var fields = new HashMap<>(Map.of("Aa", "1", "BB", "\\2"));
    while (fields.size() < FrameCodec.MAX_FIELDS) {
      fields.put("f" + fields.size(), "v" + fields.size());
    }
    ByteString bytes = FrameCodec.encode(frame(Encoding.JSON, Kind.REQUEST, fields));

    assertEquals(fields, FrameCodec.decode(bytes).fields());
  }

  @Test
  void theShortNameOfASendCountsInEitherOrder() {
    for (String fields : List.of("'b':'t','topic':'u'", "'topic':'u','b':'t'")) {
      Frame send = json(("{'extFields':{" + fields + "}}").replace('\'', '"'));

      assertEquals(
          Map.of("topic", "t"), SendFields.withLongNames(RequestCode.SEND_SHORT, send).fields());
    }
  }

  /** A signature covers one value of each field, so there must be no other. */
  @Test
  void acceptsARepeatedFieldOnlyWithTheSameValue() {
    assertEquals(Map.of("b", "x"), json("{\"extFields\":{\"b\":\"x\",\"b\":\"x\"}}").fields());
    assertThrows(RemotingException.class, () -> json("{\"extFields\":{\"b\":\"x\",\"b\":\"y\"}}"));
  }

  @ParameterizedTest
  @EnumSource
  void boundsTheFields(Encoding encoding) {
    var fields = new HashMap<String, String>();
    for (int i = 0; i <= FrameCodec.MAX_FIELDS; i++) {
      fields.put("f" + i, "");
    }
    ByteString bytes = FrameCodec.encode(frame(encoding, Kind.REQUEST, fields));

    var refusal = assertThrows(RemotingException.class, () -> FrameCodec.decode(bytes));

    assertTrue(refusal.getMessage().endsWith("at most 128 fields"), refusal.getMessage());
  }

  private static Frame json(String header) {
    return FrameCodec.decode(Encoding.JSON, header.getBytes(UTF_8), ByteString.EMPTY);
  }

  private static Frame frame(Encoding encoding, Kind kind, Map<String, String> fields) {
    return new Frame(encoding, kind, 310, "GO", 317, -2, "r", fields, ByteString.copyFromUtf8("!"));
  }
}
