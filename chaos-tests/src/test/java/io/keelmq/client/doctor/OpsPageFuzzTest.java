package io.keelmq.client.doctor;

import io.keelmq.fuzz.Fuzz;
import io.keelmq.v1.Problem;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The metrics page of a broker, as {@code keelmq doctor} reads it. */
class OpsPageFuzzTest {

  @Test
  void readsAnyPage() {
    String problem = Problem.Cause.forNumber(1).name();

    Fuzz.of(
            "keelmq_clock_seconds 1.79E9\nkeelmq_disk_free_bytes{group=\"g0\"} 5 17",
            "keelmq_log_recent_force_seconds 0.5",
            "keelmq_last_exit_out_of_memory{reason=\"heap\"} 1.0",
            "keelmq_problem{cause=\"" + problem + "\",consumer_group=\"g\",topic=\"t\"} 2")
        .text(text -> {
          var page = new OpsPage(text.lines().toList(), 0, 1);
          return List.of(
              page.skewMillis(),
              page.fsyncMillis(),
              page.diskFreeBytes(),
              page.outOfMemory(),
              page.problems());
        });
  }
}
