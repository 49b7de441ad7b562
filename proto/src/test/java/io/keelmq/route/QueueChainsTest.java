package io.keelmq.route;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class QueueChainsTest {

  /**
   * Queue 2 replaced 0 before feature level 6. Then 3 and 5 continued 1, 4 was added, and 6 is
   * opening.
   */
  private final QueueChains chains =
      new QueueChains(
          7, List.of(-1, -1, 0, 1, -1, 3, 2), List.of(-1L, -1L, -1L, 10L, -1L, 10L, -2L));

  @Test
  void onlyQueuesThatContinueNoOtherGetAnId() {
    assertEquals(4, chains.size());
    assertEquals(
        List.of(0, 1, 2, 1, 3, 1, 2), IntStream.range(0, 7).mapToObj(chains::idOf).toList());
    assertEquals(QueueChain.of(2), chains.get(2));
  }

  @Test
  void offsetsContinueThroughAnEmptyQueue() {
    assertEquals(1, chains.get(1).at(9).queue());
    assertEquals(5, chains.get(1).at(10).queue());
    assertEquals(13, chains.offsetOf(5, 3));
    assertEquals(-1, chains.offsetOf(5, -1));
  }

  @Test
  void aJoinedOffsetSkipsNothing() {
    assertEquals(4, chains.get(1).join(Map.of(1, 4L, 3, 0L, 5, 7L)));
    assertEquals(17, chains.get(1).join(Map.of(1, 10L, 3, 0L, 5, 7L)));
    assertEquals(10, chains.get(1).join(Map.of(1, 10L)));
  }

  @Test
  void aQueueThatFollowsALaterOneContinuesNothing() {
    assertEquals(2, new QueueChains(2, List.of(1), List.of(5L, 5L, 5L)).size());
  }
}
