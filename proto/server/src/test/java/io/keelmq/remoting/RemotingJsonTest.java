package io.keelmq.remoting;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RemotingJsonTest {

  private static final MessageQueue QUEUE = new MessageQueue("t", "b", 3);

  @Test
  void writesAndReadsNumbersAndQueuesAsKeys() {
    RemotingJson json =
        new RemotingJson()
            .put("brokerAddrs", Map.of(0L, "h:1"))
            .put("offsetTable", new RemotingJson().put(QUEUE, 17));

    assertEquals(
        """
        {"brokerAddrs":{0:"h:1"},"offsetTable":{{"brokerName":"b","queueId":3,"topic":"t"}:17}}\
        """,
        json.toString());
    RemotingJson read = RemotingJson.parse(json.bytes());
    assertEquals("h:1", read.object("brokerAddrs").text(0));
    assertEquals(17, read.object("offsetTable").number(QUEUE));
  }

  @Test
  void keepsEveryCharacterOfAText() {
    String text = "\"\\/\0\1\n春😀";

    assertEquals(text, RemotingJson.parse(new RemotingJson().put("a", text).bytes()).text("a"));
    assertEquals("/\b\f\n\r\té", parse("{\"a\":\"\\/\\b\\f\\n\\r\\t\\u00E9\"}").text("a"));
  }

  @Test
  void readsSpacesAndTakesNullForAbsent() {
    RemotingJson json =
        parse(" { \"a\" : null, \"b\": [\"x\" , \"y\"], \"c\": -1.5E2, \"d\": true }\n");

    assertFalse(json.has("a"));
    assertEquals(List.of(), json.objects("a"));
    assertEquals(List.of("x", "y"), json.texts("b"));
    assertEquals(-150, json.decimal("c"));
    assertTrue(json.isTrue("d"));
    assertEquals(
        "c in the body: expected a whole number",
        assertThrows(RemotingException.class, () -> json.number("c")).getMessage());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "[]",
        "{}{}",
        "{\"a\":}",
        "{\"a\":1,}",
        "{\"a\":\"b}",
        "{\"a\":\"\\u12\"}",
        "{\"a\":99999999999999999999}",
        "{\"a\":1,2:3}",
        "{null:1}",
        "{true:1}"
      })
  void refusesMalformedText(String text) {
    assertThrows(RemotingException.class, () -> parse(text));
  }

  @Test
  void boundsDepthAndValues() {
    String deep = "{\"a\":" + "[".repeat(100_000);
    String wide = "{\"a\":[" + "1,".repeat(JsonReader.MAX_VALUES) + "1]}";

    assertTrue(refusal(deep).endsWith("at most 16 levels"));
    assertTrue(refusal(wide).endsWith("at most 100000 values"));
  }

  private static String refusal(String text) {
    return assertThrows(RemotingException.class, () -> parse(text)).getMessage();
  }

  private static RemotingJson parse(String text) {
    return RemotingJson.parse(ByteString.copyFromUtf8(text));
  }
}
