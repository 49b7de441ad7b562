package io.keelmq.chaos.retention;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.chaos.checks.Event;
import io.keelmq.chaos.checks.Stored;
import io.keelmq.chaos.faults.ReplicaReading;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A producer sends ten messages, one each second, to a topic that retains messages for five
 * seconds.
 */
class RetentionCheckTest {

  private static final int MESSAGES = 10;

  private final RetentionCheck judge = new RetentionCheck(Duration.ofSeconds(5));

  private static long at(double seconds) {
    return (long) (seconds * TimeUnit.SECONDS.toNanos(1));
  }

  @BeforeEach
  void send() {
    for (int i = 0; i < MESSAGES; i++) {
      judge.event(new Event.Invoke(0, 0, i, at(i)));
      judge.event(new Event.Ok(0, i, 0, i, at(i + 0.1)));
    }
  }

  private void deliver(int from, int to) {
    for (int i = from; i < to; i++) {
      judge.event(new Event.Delivered(0, 0, i, 0, i, at(i + 0.2)));
    }
  }

  private static List<Stored> stored(int from, int to) {
    var stored = new ArrayList<Stored>();
    for (int i = from; i < to; i++) {
      stored.add(new Stored("n1", 0, i, true, 0, 0, i, i));
    }
    return stored;
  }

  /** The messages that n1 had after ten seconds. */
  private static ReplicaReading reading(List<Stored> stored) {
    return new ReplicaReading("n1", stored, at(10));
  }

  private void assertLost(int count) {
    List<String> problems = judge.problems();
    assertTrue(
        problems.get(0).endsWith("younger than its retention is lost (" + count + " times)"),
        problems::toString);
  }

  @Test
  void acceptsMessagesThatExpiredOnTime() {
    deliver(0, 2);
    judge.trimmed(0, 2, 4, at(9));
    deliver(4, MESSAGES);

    judge.judgeReader();
    judge.judgeReplica(reading(stored(6, MESSAGES)));

    assertEquals(List.of(), judge.problems());
    assertEquals(2, judge.trimmedUnread());
    assertEquals(4, judge.readOfReplicas());
  }

  @Test
  void reportsAMessageThatTheReaderNeverGot() {
    deliver(0, 3);
    deliver(4, MESSAGES);

    judge.judgeReader();

    assertLost(1);
  }

  @Test
  void reportsAMessageThatExpiredTooEarly() {
    deliver(0, 2);
    // The message of second 3 is four seconds old.
    judge.trimmed(0, 2, 4, at(7));
    deliver(4, MESSAGES);

    judge.judgeReader();

    assertLost(1);
  }

  @Test
  void reportsAYoungMessageThatAReplicaLacks() {
    judge.judgeReplica(reading(stored(7, MESSAGES)));

    assertLost(1);
  }

  @Test
  void reportsAnotherMessageAtTheSameOffset() {
    var stored = stored(5, MESSAGES);
    stored.set(2, new Stored("n1", 0, 7, true, 0, 0, 8, 8));
    stored.set(3, new Stored("n1", 0, 8, false, 0, 0, 8, 8));

    judge.judgeReplica(reading(stored));

    assertLost(2);
  }
}
