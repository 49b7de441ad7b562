package io.keelmq.chaos;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.KeelClient;
import io.keelmq.common.Json;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.ScratchCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A short run of {@link FilteredGroupRun}. */
@Tag("chaos")
@Tag("long")
class FilteredGroupTest {

  @Test
  void deliversEachMessageOnceToAConsumerWithAMatchingFilter() {
    var run = new FilteredGroupRun();
    run.messages = Integer.getInteger("messages", 100_000);
    run.bodyBytes = 100;
    try (var scratch = ScratchCluster.create(options -> options)) {
      scratch.cluster().start(LocalCluster.START_DEADLINE);
      try (var client = KeelClient.connect(scratch.cluster().endpoints())) {

        Json result = run.measure(scratch.cluster(), client);

        System.out.println(result);
        assertTrue(run.holds(), result::toString);
      }
    }
  }
}
