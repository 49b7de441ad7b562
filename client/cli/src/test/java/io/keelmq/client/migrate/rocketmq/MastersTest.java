package io.keelmq.client.migrate.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class MastersTest {
  @Test
  void onlyTheFirstRefreshWaitsForASlowNameServer() throws IOException {
    var sdk = new ScriptedSdk();
    sdk.delay = Duration.ofSeconds(10);
    var masters = new Masters(sdk, List.of("names"));

    assertEquals("a", masters.address("a"));

    assertThrows(IOException.class, masters::refresh);
    assertEquals("b", masters.address("b"));
  }
}
