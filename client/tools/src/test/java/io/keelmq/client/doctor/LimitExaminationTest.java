package io.keelmq.client.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class LimitExaminationTest {

  @Test
  void warnsFromEightyPercentOn() {
    assertEquals(List.of(), findings(799));
    assertEquals(List.of("WARNING g0 uses 80 % of the limit topics: 800 of 1,000"), findings(800));
    assertEquals(
        List.of("CRITICAL g0 uses 100 % of the limit topics: 1,000 of 1,000"), findings(1_000));
  }

  private static List<String> findings(long used) {
    var cluster = new SoundCluster();
    cluster.statuses.get("n1").addLimitsBuilder().setName("topics").setLimit(1_000).setUsed(used);
    return Examination.once(cluster::observation).findings().stream()
        .map(each -> each.severity() + " " + each.subject() + " " + each.found())
        .toList();
  }
}
