package io.keelmq.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.slf4j.event.Level;

class RateLimitedLogTest {

  private final AtomicLong clockMillis = new AtomicLong(1_000);
  private final List<String> lines = new ArrayList<>();
  private final RateLimitedLog log =
      new RateLimitedLog((level, line) -> lines.add(line), clockMillis::get);

  @Test
  void writesALineOnceInAnInterval() {
    for (int second = 0; second < 90; second++) {
      log.write(Level.WARN, "older_boot", "node n1");
      clockMillis.addAndGet(1_000);
    }

    assertEquals(List.of("node n1", "node n1", "node n1"), lines);
  }

  /** As when a broker with replicas of thirty groups belongs to another cluster. */
  @Test
  void writesAFewLinesForEachReason() {
    for (int group = 0; group < 30; group++) {
      log.write(Level.WARN, "IDENTITY_MISMATCH", "group g" + group);
    }
    log.write(Level.ERROR, "leaders", "group g0");

    assertEquals(
        List.of(
            "group g0",
            "group g1",
            "group g2",
            "group g3",
            "group g4",
            "more lines with reason=IDENTITY_MISMATCH are left out for up to 30 s",
            "group g0"),
        lines);
  }
}
