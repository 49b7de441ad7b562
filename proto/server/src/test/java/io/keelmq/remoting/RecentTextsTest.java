package io.keelmq.remoting;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class RecentTextsTest {
  @Test
  void requestsShareAShortText() {
    assertSame(decode("consumerGroup"), decode("consumerGroup"));
  }

  @Test
  void textsWithTheSameHashStayApart() {
    for (String text : List.of("Aa", "BB", "Aa", "", "\0", "größe", "long".repeat(20))) {
      assertEquals(text, decode(text));
    }
  }

  private static String decode(String text) {
    byte[] quoted = ('"' + text + '"').getBytes(StandardCharsets.UTF_8);
    return RecentTexts.decode(quoted, 1, quoted.length - 1);
  }
}
