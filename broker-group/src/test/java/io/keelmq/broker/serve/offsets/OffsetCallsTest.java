package io.keelmq.broker.serve.offsets;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.UncheckedExecutionException;
import io.keelmq.broker.serve.api.testing.ApiCluster;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class OffsetCallsTest {

  @Test
  void aConsumerGetsNoPositionWhileItsCommitsWouldBeRefused() throws Exception {
    try (var cluster = new ApiCluster(7, 1)) {
      var calls = new OffsetCalls(cluster.context(0).groups());

      var refusal =
          assertThrows(
              UncheckedExecutionException.class,
              () -> cluster.await(calls.position("g", "%RETRY%g", 0)));
      assertTrue(refusal.getMessage().contains("need feature level 5"), refusal::getMessage);

      cluster.group.raised();
      assertEquals(
          OptionalLong.of(0), cluster.await(calls.position("g", "%RETRY%g", 0)).committed());
    }
  }
}
