package io.keelmq.broker.state.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SpreadTest {

  private static Topic topic(int self, List<Integer> heads) {
    var spread = new Spread(7, List.of("g0", "g2"), List.of(0, 1, 0, 1), heads, self);
    return new Topic(1, "orders", TopicType.NORMAL, 4, 0, 0, Optional.of(spread));
  }

  @Test
  void aTopicWithoutSpreadHasAllItsQueuesAndAllTakeMessages() {
    var topic = new Topic(1, "orders", TopicType.NORMAL, 2, 0, 0, Optional.empty());

    assertEquals(List.of(0, 1), topic.ownQueues());
    assertTrue(topic.has(1) && topic.takes(1));
    assertFalse(topic.has(-1) || topic.has(2) || topic.takes(2) || topic.isInCatalogue());
    assertEquals("topic orders has queues 0 to 1, not 2", topic.whyNot(2));
  }

  @Test
  void aPartOfADeadLetterTopicNamesItsOnlyQueue() {
    var part =
        new Topic(1, "%DLQ%g", TopicType.NORMAL, 3, 0, 0, Optional.of(Spread.ofOneQueue("g2", 2)));

    assertEquals("topic %DLQ%g has queue 2 in this broker group, not 0", part.explainMissing(0));
    assertEquals(
        "topic %DLQ%g has queues 0 to 2, not 0", part.whyNot(0), "as earlier versions store it");
  }

  @Test
  void aGroupHasTheQueuesWhoseHomeItIs() {
    assertEquals(List.of(0, 2), topic(0, List.of(0, 1)).ownQueues());
    assertEquals(List.of(1, 3), topic(1, List.of(0, 1)).ownQueues());
    assertEquals(List.of(), topic(-1, List.of(0, 1)).ownQueues());
    assertEquals("queue 1 of topic orders is in broker group g2", topic(0, List.of(0)).whyNot(1));
    assertEquals("topic orders has queues 0 to 3, not 4", topic(0, List.of(0)).whyNot(4));
    assertFalse(topic(0, List.of(0)).has(4) || topic(0, List.of(0)).has(-1));
  }

  @Test
  void onlyOwnHeadsTakeMessages() {
    Topic topic = topic(0, List.of(0, 1, -1));

    assertTrue(topic.takes(0));
    assertFalse(topic.takes(1), "another group's queue");
    assertFalse(topic.takes(2), "a closed queue");
    assertFalse(topic.takes(-1), "a queue that moves");
  }

  @Test
  void aPartKnowsItsOwnQueueOnly() {
    assertEquals(
        new Spread(0, List.of("g2"), List.of(-1, -1, 0), List.of(2), 0),
        Spread.ofOneQueue("g2", 2));
  }

  @Test
  void aQueueHasThePriorityOfTheOneThatItReplaced() {
    var moves = new Spread.Moves(List.of(-1, -1, 0), List.of(), -1, false);

    var spread = new Spread(1, List.of("g0"), List.of(0, 0, 0), List.of(2, 1), 0, moves);

    assertEquals(List.of(1, 0, 2), spread.byPriority());
  }
}
