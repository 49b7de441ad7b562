package io.keelmq.chaos.retention;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.local.DiskUse;
import java.util.List;
import org.junit.jupiter.api.Test;

class DiskUseHistoryTest {

  private static final long LIVE = 1_000;

  private final DiskUseHistory course = new DiskUseHistory();

  /** Adds a sample of a node that writes 100 bytes each second. */
  private void sample(String node, int second, long folderBytes) {
    course.add(
        new DiskUseHistory.Sample(
            second, node, new DiskUse(folderBytes / 2, 10, folderBytes), 100L * second, LIVE));
  }

  @Test
  void acceptsADiskWhoseUseFollowsTheRetainedBytes() {
    for (int second = 1; second <= 60; second++) {
      sample("n1", second, Math.min(100L * second, 3_000));
    }

    assertEquals(List.of(), course.problems());
    String reported = course.json().toString();
    assertTrue(reported.contains("\"log_to_live_in_the_end\":1.5"), reported);
    assertTrue(reported.contains("\"written_bytes\":6000"), reported);
    assertTrue(course.thinned().size() <= 40, "the report must have at most 40 samples");
  }

  @Test
  void reportsADiskThatGrowsWithEveryWrite() {
    for (int second = 1; second <= 60; second++) {
      sample("n1", second, Math.min(100L * second, 3_000));
      sample("n2", second, 100L * second);
    }

    List<String> problems = course.problems();

    assertEquals(1, problems.size(), problems::toString);
    assertTrue(problems.get(0).startsWith("BROKEN: n2 never freed disk space"), problems::toString);
  }

  @Test
  void reportsGrowthEvenIfTheDiskWasEmptyAtFirst() {
    sample("n1", 1, 0);
    for (int second = 2; second <= 60; second++) {
      sample("n1", second, 100L * second);
    }

    assertEquals(1, course.problems().size());
  }

  @Test
  void reportsThatNoDiskWasChecked() {
    assertEquals(List.of("VOID: no disk was checked"), course.problems());
  }
}
