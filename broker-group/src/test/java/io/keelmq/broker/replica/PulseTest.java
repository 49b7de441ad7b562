package io.keelmq.broker.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.server.Scheduler;
import io.keelmq.testing.Progress;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class PulseTest {

  private final Pulse pulse = new Pulse(Scheduler.SYSTEM);
  private final AtomicInteger calls = new AtomicInteger();

  @Test
  void callsTheOthersAlsoWhenACheckFails() {
    Runnable broken =
        () -> {
          throw new IllegalStateException("planted");
        };
    Runnable check = calls::incrementAndGet;
    pulse.add(broken);
    pulse.add(check);

    Progress.until(calls::get, found -> found >= 3);

    pulse.remove(broken);
    pulse.remove(check);
  }

  @Test
  void callsNothingThatWasRemovedAndBeginsAgain() {
    Runnable check = calls::incrementAndGet;
    for (int round = 0; round < 3; round++) {
      int before = calls.get();
      pulse.add(check);
      Progress.until(calls::get, found -> found > before);

      pulse.remove(check);
      int after = calls.get();

      awaitBeats(3);
      assertEquals(after, calls.get());
    }
  }

  private void awaitBeats(int count) {
    var beats = new AtomicInteger();
    Runnable counter = beats::incrementAndGet;
    pulse.add(counter);
    Progress.until(beats::get, found -> found >= count);
    pulse.remove(counter);
  }
}
