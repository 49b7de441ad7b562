package io.keelmq.chaos.report;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.chaos.faults.Fault;
import io.keelmq.sdk.SdkVerdict.Outage;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a silent machine excuses behind HAProxy. */
class EpisodeTest {

  private final Episode silence =
      new Episode(
          Fault.SILENT_LEADER,
          "n1",
          1_000,
          0,
          20_000,
          30_000,
          OptionalLong.empty(),
          1,
          0,
          Map.of());

  @ParameterizedTest
  @ValueSource(strings = {"java", "go", "python", "node"})
  void noSendOfAnSdkMayFail(String sdk) {
    assertTrue(silence.excuse(sdk, "send-fifo").isPresent());
    assertEquals(Optional.empty(), silence.excuseBehindHaproxy(sdk, "send-fifo"));
  }

  @Test
  void remotingSendsMayFailOnlyUntilTheReset() {
    assertEquals(
        Optional.of(new Outage(1_000, 6_000)),
        silence.excuseBehindHaproxy("remoting", "send-normal"));
  }
}
