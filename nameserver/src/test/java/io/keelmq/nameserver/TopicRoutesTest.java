package io.keelmq.nameserver;

import static io.keelmq.nameserver.Reports.spread;
import static io.keelmq.nameserver.Reports.topic;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.route.TopicLayout;
import io.keelmq.route.TopicList;
import io.keelmq.testing.Seeds;
import io.keelmq.v1.TopicRoute;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TopicRoutesTest {

  private static final List<String> GROUPS = List.of("g0", "g1", "g2");

  private final TopicRoutes topics = new TopicRoutes();

  private static TopicRoute orders(long version) {
    return spread("orders", version, GROUPS, 0, 1, 2, 0);
  }

  private String listed() {
    var text = new StringBuilder();
    for (String group : GROUPS) {
      for (TopicRoute topic : topics.listedAt(group).sorted()) {
        text.append(group).append(':').append(topic.getTopic());
        text.append(topic.hasSpread() ? "/" + topic.getSpread().getVersion() : "").append(' ');
      }
    }
    return text.toString().strip();
  }

  @Test
  void listsASpreadTopicOnceAtTheFirstGroupWithTheNewestVersion() {
    topics.replace("g2", List.of(orders(5)));
    topics.replace("g1", List.of(orders(5)));
    assertEquals("g1:orders/5", listed());

    topics.replace("g2", List.of(orders(6)));
    assertEquals("g2:orders/6", listed());

    topics.replace("g0", List.of(orders(6), topic("audit")));
    assertEquals("g0:audit g0:orders/6", listed());

    topics.replace("g0", List.of());
    assertEquals("g2:orders/6", listed());
    assertEquals(2, topics.copies("orders").size());
  }

  @Test
  void listsWholeTopicsAndPartsOfDeadLettersAtEachGroup() {
    topics.replace("g0", List.of(topic("%DLQ%a")));
    topics.replace("g1", List.of(spread("%DLQ%a", 0, List.of("g1"), -1, 0)));

    assertEquals("g0:%DLQ%a g1:%DLQ%a/0", listed());
    assertEquals(List.of("g0", "g1"), List.copyOf(topics.copies("%DLQ%a").keySet()));
  }

  @Test
  void keepsOneObjectForAllCopies() {
    topics.replace("g0", List.of(orders(5)));
    topics.replace("g1", List.of(orders(5)));

    Map<String, TopicRoute> copies = topics.copies("orders");

    assertSame(copies.get("g0"), copies.get("g1"));
  }

  @Test
  void listStaysTheSameObjectUntilItChanges() {
    topics.replace("g0", List.of(orders(5)));
    topics.replace("g1", List.of(topic("a")));
    TopicList before = topics.listedAt("g0");

    topics.replace("g1", List.of(topic("a"), orders(5)));
    topics.replace("g0", List.of(orders(5)));
    assertSame(before, topics.listedAt("g0"));

    topics.replace("g1", List.of(orders(6)));
    assertNotSame(before, topics.listedAt("g0"));
  }

  /** With four copies of each topic in it, this would be four times the limit. */
  @Test
  void countsASpreadTopicOnce() {
    int size = orders(1_000_000).getSerializedSize() + 5;
    List<TopicRoute> many =
        IntStream.range(0, TopicRoutes.MAX_BYTES / size)
            .mapToObj(i -> spread("t%010d".formatted(i), 1_000_000, GROUPS, 0, 1, 2, 0))
            .toList();

    GROUPS.forEach(group -> assertTrue(topics.replace(group, many)));

    long full = topics.bytes();
    assertTrue(full > TopicRoutes.MAX_BYTES * 0.99 && full <= TopicRoutes.MAX_BYTES, "" + full);
    var more = new ArrayList<>(many);
    IntStream.range(0, 1_000).forEach(i -> more.add(topic("more" + i)));
    assertFalse(topics.replace("g1", more));
    assertEquals(full, topics.bytes());
    assertFalse(topics.copies("more1").containsKey("g1"));
    assertTrue(topics.replace("g0", many.subList(0, 10)));
    GROUPS.forEach(group -> topics.replace(group, List.of()));
    assertEquals(0, topics.bytes());
  }

  /**
   * Goal: whatever the groups report in whatever order, the lists contain each layout, and their
   * size is known. Method: random reports, compared with the layout of all copies.
   */
  @Test
  void listsAreEnoughForEveryLayout() {
    var random = Seeds.random(42);
    for (int round = 0; round < 5_000; round++) {
      topics.replace(GROUPS.get(random.nextInt(3)), anyTopics(random));

      Map<String, Map<String, TopicRoute>> listed = new HashMap<>();
      long bytes = 0;
      for (String group : GROUPS) {
        for (TopicRoute topic : topics.listedAt(group).sorted()) {
          listed.computeIfAbsent(topic.getTopic(), name -> new TreeMap<>()).put(group, topic);
          bytes += topic.getSerializedSize();
        }
      }
      assertEquals(bytes, topics.bytes());
      for (String name : List.of("a", "b", "c")) {
        assertEquals(
            TopicLayout.of(topics.copies(name)),
            TopicLayout.of(listed.getOrDefault(name, Map.of())));
      }
    }
  }

  private static List<TopicRoute> anyTopics(Random random) {
    var some = new ArrayList<TopicRoute>();
    for (String name : List.of("a", "b", "c")) {
      switch (random.nextInt(4)) {
        case 0 -> some.add(topic(name));
        case 1 -> {
          int version = random.nextInt(4);
          some.add(spread(name, version, GROUPS, version % 3, (version + 1) % 3));
        }
        default -> {}
      }
    }
    return some;
  }
}
