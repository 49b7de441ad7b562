package io.keelmq.chaos.workload;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class GrowthTest {

  private static List<String> differences(Integer... found) {
    return Growth.differences(List.of(0, 1, 2, 3), List.of(found), 2);
  }

  @Test
  void acceptsAnyOrderBetweenMessageGroups() {
    assertEquals(List.of(), differences(1, 3, 0, 2));
  }

  @Test
  void reportsALossADuplicateAndAWrongOrder() {
    assertEquals(List.of("expected message 3, found nothing"), differences(0, 1, 2));
    assertEquals(List.of("expected nothing, found message 2"), differences(0, 1, 2, 2, 3));
    assertEquals(List.of("expected message 0, found message 2"), differences(2, 1, 0, 3));
  }
}
