package io.keelmq.broker.serve.remoting.members;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

class QueueUseTest {

  private final QueueUse queues = new QueueUse(new Semaphore(1), Duration.ofMinutes(1));

  @Test
  void anIdleConsumerNeedsNoReportUntilItStops() {
    idleAt(0);
    long changes = queues.changes();

    idleAt(Duration.ofSeconds(5).toNanos());
    assertEquals(changes, queues.changes());

    queues.expire(Duration.ofMinutes(1).toNanos());
    assertNotEquals(changes, queues.changes());
  }

  private void idleAt(long nanos) {
    queues.pulled("g", "t", 0, 7, nanos);
    queues.committed("g", "t", 0, 7, nanos);
    queues.expire(nanos);
  }
}
