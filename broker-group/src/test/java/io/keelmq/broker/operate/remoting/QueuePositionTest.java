package io.keelmq.broker.operate.remoting;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.v1.QueueProgress;
import org.junit.jupiter.api.Test;

class QueuePositionTest {

  private static long of(long committed, long cursor, long lag, long expired) {
    return QueuePosition.consumerOffsetOf(
        QueueProgress.newBuilder()
            .setCommittedOffset(committed)
            .setCursorOffset(cursor)
            .setEndOffset(100)
            .setLag(lag)
            .setExpired(expired)
            .build());
  }

  @Test
  void showsAnOffsetGroupAtItsOffsetOrTheOldestMessage() {
    assertEquals(40, of(40, 0, 60, 0));
    assertEquals(70, of(40, 0, 30, 30));
  }

  @Test
  void neverPassesAnOpenMessageOfALeaseGroup() {
    assertEquals(5, of(5, 90, 11, 0));
  }

  @Test
  void showsALeaseGroupWithoutLagAtTheEnd() {
    assertEquals(100, of(5, 100, 0, 0));
  }
}
