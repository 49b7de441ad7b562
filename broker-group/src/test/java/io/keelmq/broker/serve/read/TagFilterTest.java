package io.keelmq.broker.serve.read;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TagFilterTest {

  private static boolean takes(String expression, String tag) {
    assertEquals(Optional.empty(), TagFilter.check(expression), expression);
    byte[] bytes = ("xx" + tag).getBytes(StandardCharsets.UTF_8);
    return TagFilter.of(expression).takes(ByteBuffer.wrap(bytes), 2, bytes.length - 2);
  }

  @Test
  void readsWhatRocketmqReads() {
    for (String all : List.of("", " ", "*", " * ")) {
      assertTrue(TagFilter.of(all).takesAll(), all);
      assertTrue(takes(all, "any") && takes(all, ""));
    }
    for (String a : List.of("A", " A ", "A||", "||A", "A || || A")) {
      assertTrue(takes(a, "A") && !takes(a, "B") && !takes(a, ""), a);
    }
    assertTrue(takes("A || *", "A") && takes("A || *", "*") && !takes("A || *", "B"));
    assertTrue(takes("Grüße||B", "Grüße"));
  }

  @Test
  void takesHundredsOfTags() {
    String many =
        IntStream.range(0, TagFilter.MAX_TAGS)
            .mapToObj(i -> "event-" + i)
            .collect(Collectors.joining("||"));

    assertTrue(takes(many, "event-0") && takes(many, "event-1023") && !takes(many, "event-1024"));
    assertEquals(
        "the filter names 1025 tags, at most 1024 are allowed",
        TagFilter.check(many + "||one-more").orElseThrow().message());
    assertEquals(
        "the filter takes 16385 bytes, at most 16384 are allowed",
        TagFilter.check("x".repeat(16_385)).orElseThrow().message());
  }

  @Test
  void isTheSameFilterInAnyOrder() {
    assertEquals(TagFilter.of("b || a||").text(), TagFilter.of("a||b").text());
    assertEquals(TagFilter.of("").text(), TagFilter.of("*").text());
    // The tag "*" is not the same as every tag, even after the filter is parsed again.
    String star = TagFilter.of("*||").text().orElseThrow().expression();
    assertTrue(takes(star, "*") && !takes(star, "a"));
  }

  @Test
  void aTagMayHaveBarsAndControlCharacters() {
    String stored = TagFilter.of("eu|paid || a| || |b || c\7d").text().orElseThrow().expression();

    for (String tag : List.of("eu|paid", "a|", "|b", "c\7d")) {
      assertTrue(takes(stored, tag), tag);
    }
    assertTrue(!takes(stored, "eu") && !takes(stored, "a") && !takes(stored, "b"));
  }
}
