package io.keelmq.route;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.testing.Seeds;
import io.keelmq.v1.Spread;
import io.keelmq.v1.TopicRoute;
import io.keelmq.v1.TopicType;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TopicLayoutTest {

  private static final List<String> GROUPS = List.of("g0", "g1");

  private static Spread spread(
      long version, List<String> groups, List<Integer> homes, List<Integer> heads) {
    return Spread.newBuilder()
        .setVersion(version)
        .addAllGroups(groups)
        .addAllHomes(homes)
        .addAllHeads(heads)
        .build();
  }

  private static TopicRoute route(Spread spread) {
    return whole(spread.getHomesCount()).toBuilder().setSpread(spread).build();
  }

  private static TopicRoute whole(int queues) {
    return TopicRoute.newBuilder()
        .setTopic("orders")
        .setType(TopicType.FIFO)
        .setQueues(queues)
        .build();
  }

  private static TopicLayout layout(Map<String, TopicRoute> routes) {
    return TopicLayout.of(routes).orElseThrow();
  }

  private static TopicLayout layout(List<Integer> homes, List<Integer> heads) {
    return TopicLayout.ofSpread("orders", TopicType.FIFO, spread(7, GROUPS, homes, heads));
  }

  /**
   * The client library's QueueChoice gives the same queues. Programs that send to a queue by the
   * key depend on them, and so does the order of message groups, so these values never change.
   */
  @ParameterizedTest
  @CsvSource({
    "123456789, 3, 2",
    "123456789, 1000, 262",
    "'', 8, 0",
    "orders-17, 4, 2",
    "orders-17, 1024, 506",
    "größe, 8, 1",
    "a, 4, 3",
    "customer-42, 8, 5"
  })
  void choosesTheSameQueuesForever(String key, int queues, int expected) {
    var whole = TopicLayout.whole("orders", TopicType.FIFO, queues, "g0");

    assertEquals(OptionalInt.of(expected), whole.queueFor(key));
  }

  @Test
  void wholeTopicIsInOneGroup() {
    TopicLayout layout = layout(Map.of("g1", whole(3)));

    assertEquals(TopicLayout.whole("orders", TopicType.FIFO, 3, "g1"), layout);
    assertEquals("orders", layout.topic());
    assertEquals(TopicType.FIFO, layout.type());
    assertEquals(0, layout.version());
    assertEquals(3, layout.queues());
    assertFalse(layout.isSpread());
    assertEquals(List.of("g1"), List.copyOf(layout.groups()));
    assertEquals(List.of(0, 1, 2), layout.queuesOf("g1"));
    assertEquals(List.of(), layout.queuesOf("g0"));
  }

  @Test
  void spreadTopicHasQueuesInSeveralGroups() {
    TopicLayout layout = layout(List.of(1, 0, 1, 0), List.of());

    assertTrue(layout.isSpread());
    assertEquals(7, layout.version());
    assertEquals(List.of("g1", "g0"), List.copyOf(layout.groups()));
    assertEquals(Optional.of("g1"), layout.groupOf(2));
    assertEquals(List.of(1, 3), layout.queuesOf("g0"));
    assertEquals(List.of(1, 3), layout.openQueuesOf("g0"));
    assertEquals(OptionalInt.of(3), layout.queueFor("a"));
  }

  @Test
  void closedQueueTakesNoMessagesAndItsSuccessorTakesItsPlace() {
    TopicLayout layout = layout(List.of(0, 1, 0, 1, 0), List.of(0, 1, 2, 4));

    assertFalse(layout.takes(3));
    assertTrue(layout.takes(4));
    assertEquals(List.of(1, 3), layout.queuesOf("g1"));
    assertEquals(List.of(1), layout.openQueuesOf("g1"));
    assertEquals(OptionalInt.of(4), layout.queueFor("a"));
    assertEquals(OptionalInt.of(2), layout.queueFor("orders-17"));
  }

  @Test
  void messagesOfAMovingQueueWait() {
    TopicLayout layout = layout(List.of(0, 1, 0, 1), List.of(0, 1, 2, -1));

    assertEquals(OptionalInt.empty(), layout.queueFor("a"));
    assertEquals(OptionalInt.of(2), layout.queueFor("orders-17"));
    assertEquals(List.of(0, 1, 2), IntStream.range(-2, 9).filter(layout::takes).boxed().toList());
  }

  @Test
  void priorityIsThePositionAmongTheHeads() {
    TopicLayout layout = layout(List.of(0, 1, 0), List.of(2, 1));

    assertEquals(OptionalInt.of(2), layout.queueForPriority(0));
    assertEquals(OptionalInt.of(1), layout.queueForPriority(1));
    assertEquals(OptionalInt.of(1), layout.queueForPriority(Integer.MAX_VALUE));
    assertEquals(OptionalInt.of(2), layout.queueForPriority(Integer.MIN_VALUE));
  }

  @Test
  void newestCopyCounts() {
    TopicRoute old = route(spread(5, GROUPS, List.of(0, 0), List.of()));
    TopicRoute current = route(spread(6, GROUPS, List.of(0, 1), List.of()));

    TopicLayout layout = layout(Map.of("g0", old, "g1", current, "g2", whole(9)));

    assertEquals(6, layout.version());
    assertEquals(Optional.of("g1"), layout.groupOf(1));
    assertEquals(2, layout.queues());
  }

  /** The first group has the topic whole; the others have the queue of their own number. */
  @Test
  void joinsDeadLettersThatEachGroupCreatedByItself() {
    var routes = new TreeMap<String, TopicRoute>();
    routes.put("g0", whole(1));
    routes.put("g3", route(spread(0, List.of("g3"), List.of(-1, -1, -1, 0), List.of(3))));
    routes.put("g1", route(spread(0, List.of("g1"), List.of(-1, 0), List.of())));

    TopicLayout layout = layout(routes);

    assertEquals(4, layout.queues());
    assertEquals(0, layout.version());
    assertEquals(List.of("g0", "g1", "g3"), List.copyOf(layout.groups()));
    assertEquals(Optional.empty(), layout.groupOf(2));
    assertEquals(List.of(0, 1, 3), IntStream.range(0, 4).filter(layout::takes).boxed().toList());
    assertEquals(OptionalInt.of(3), layout.queueFor("größe"));
  }

  @Test
  void joinedPartsDoNotDependOnTheOrderOfReports() {
    TopicRoute one = whole(2);
    TopicRoute other = whole(3);

    TopicLayout layout = layout(Map.of("g0", one, "g1", other));

    assertEquals(List.of(0, 1), layout.queuesOf("g0"));
    assertEquals(List.of(2), layout.queuesOf("g1"));
    var reversed = new TreeMap<String, TopicRoute>(Comparator.reverseOrder());
    reversed.putAll(Map.of("g0", one, "g1", other));
    assertEquals(layout, layout(reversed));
  }

  @Test
  void unknownTopicHasNoLayout() {
    assertEquals(Optional.empty(), TopicLayout.of(Map.of()));
    assertEquals(Optional.empty(), TopicLayout.of(Map.of("g0", whole(0), "g1", whole(-4))));
    assertEquals(
        Optional.empty(),
        TopicLayout.of(Map.of("g0", route(spread(0, List.of(), List.of(), List.of())))));
  }

  @Test
  void topicWithoutQueuesTakesNothing() {
    TopicLayout layout = layout(List.of(), List.of());

    assertEquals(0, layout.queues());
    assertEquals(OptionalInt.empty(), layout.queueFor("a"));
    assertEquals(OptionalInt.empty(), layout.queueForPriority(1));
  }

  @Test
  void damagedPositionsKeepTheOthersInPlace() {
    TopicLayout layout = layout(List.of(0, 9, -7, 1), List.of(0, 1, 99, 3));

    assertEquals(List.of("g0", "g1"), List.copyOf(layout.groups()));
    assertEquals(Optional.empty(), layout.groupOf(1));
    assertEquals(OptionalInt.of(3), layout.queueFor("a"));
    assertEquals(OptionalInt.empty(), layout.queueFor("orders-17"));
  }

  @Test
  void limitsTheQueuesOfAWholeTopic() {
    assertEquals(TopicLayout.MAX_QUEUES, layout(Map.of("g0", whole(Integer.MAX_VALUE))).queues());
  }

  /** Goal: no input throws, and a chosen queue always has a group. Method: random parts. */
  @Test
  void survivesAnyInput() {
    var random = Seeds.random(42);
    for (int round = 0; round < 20_000; round++) {
      var routes = new TreeMap<String, TopicRoute>();
      for (int part = random.nextInt(4); part >= 0; part--) {
        routes.put("g" + random.nextInt(5), anyRoute(random));
      }

      TopicLayout.of(routes).ifPresent(layout -> use(layout, random));
    }
  }

  private static TopicRoute anyRoute(Random random) {
    TopicRoute.Builder route =
        TopicRoute.newBuilder()
            .setTypeValue(random.nextInt(9) - 1)
            .setQueues(random.nextInt(10) - 2);
    if (random.nextInt(4) > 0) {
      route.setSpread(
          spread(
              random.nextInt(4) - 1,
              random.nextBoolean() ? GROUPS : List.of("", "g4"),
              numbers(random),
              numbers(random)));
    }
    return route.build();
  }

  private static List<Integer> numbers(Random random) {
    var numbers = new ArrayList<Integer>();
    for (int left = random.nextInt(7); left > 0; left--) {
      numbers.add(random.nextInt(20) == 0 ? random.nextInt() : random.nextInt(6) - 1);
    }
    return numbers;
  }

  private static void use(TopicLayout layout, Random random) {
    int queuesWithGroup = 0;
    for (String group : layout.groups()) {
      assertFalse(group.isEmpty());
      queuesWithGroup += layout.queuesOf(group).size();
      layout.openQueuesOf(group).forEach(queue -> assertTrue(layout.takes(queue)));
    }
    assertTrue(queuesWithGroup <= layout.queues(), layout::toString);
    for (OptionalInt queue :
        List.of(
            layout.queueFor("k" + random.nextInt()), layout.queueForPriority(random.nextInt()))) {
      queue.ifPresent(chosen -> {
        assertTrue(layout.groupOf(chosen).isPresent(), layout::toString);
        assertTrue(layout.takes(chosen), layout::toString);
      });
    }
  }

  @Test
  void aQueueHasNoGroupBeforeItOpens() {
    var spread =
        Spread.newBuilder()
            .setVersion(2)
            .addAllGroups(List.of("g0", "g1"))
            .addAllHomes(List.of(0, 1))
            .addHeads(-1)
            .setOpening(1);

    TopicLayout layout = TopicLayout.ofSpread("t", TopicType.NORMAL, spread.build());

    assertEquals(Set.of("g0"), layout.groups());
  }

  @Test
  void namesTheQueuesThatExist() {
    var gaps =
        Spread.newBuilder().setVersion(1).addGroups("g0").addAllHomes(List.of(0, 0, 0, -1, 0));
    var one = Spread.newBuilder().addGroups("g1").addAllHomes(List.of(-1, 0));

    assertEquals(
        "queues 0 to 2, 4",
        TopicLayout.ofSpread("t", TopicType.NORMAL, gaps.build()).existingQueues());
    assertEquals(
        "queue 1", TopicLayout.ofSpread("t", TopicType.NORMAL, one.build()).existingQueues());
  }

  @Test
  void closedQueuesDoNotCountAsQueuesOfATopic() {
    var topic = io.keelmq.v1.Topic.newBuilder().setQueues(3);
    assertEquals(3, TopicLayout.openQueues(topic.build()));

    topic.getSpreadBuilder().setVersion(7).addAllHomes(List.of(0, 0, 0)).addAllHeads(List.of(2, 1));
    assertEquals(2, TopicLayout.openQueues(topic.build()));
  }
}
