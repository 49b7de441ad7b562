package io.keelmq.chaos.power;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.failpoint.Failpoint;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PowerCutTargetTest {

  private final long active = SegmentTail.firstIndex(Path.of("log", "00000000000000007309.seg"));

  @Test
  void selectsTheFailpointsOfTheTruncatedSegment() {
    assertEquals(7309, active);
    assertEquals(
        PowerCutTarget.TRUNCATE_IN_SEALED,
        PowerCutTarget.onTheWay(OptionalLong.of(active - 1), active));
    assertEquals(
        PowerCutTarget.TRUNCATE_IN_ACTIVE,
        PowerCutTarget.onTheWay(OptionalLong.of(active), active));
  }

  @Test
  void everyTruncationLowersTheFloor() {
    assertEquals(
        Set.of(Failpoint.TRUNCATE_FLOOR_LOWERED),
        PowerCutTarget.onTheWay(OptionalLong.empty(), active));
  }
}
