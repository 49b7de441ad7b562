package io.keelmq.client.route;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.KeelClient;
import io.keelmq.client.RequestRejected;
import io.keelmq.client.testing.FakeNameServer;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.Code;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaRoute;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class CallsTest {
  @Test
  void waitsForTheRouteOfAGroupThatWasJustInitialized() throws Exception {
    try (var names = new FakeNameServer()) {
      names.say(
          BrokerGroupRoute.newBuilder()
              .setBrokerGroup("g0")
              .addReplicas(
                  ReplicaRoute.newBuilder().setNode("n1").setRole(ReplicaRole.UNINITIALIZED))
              .build());
      try (var client =
          KeelClient.builder()
              .endpoints(names.address())
              .callTimeout(Duration.ofMinutes(1))
              .build()) {
        client.awaitNameServer(Duration.ofMinutes(1));
        long began = System.nanoTime();

        var refusal = assertThrows(RequestRejected.class, () -> client.admin().createTopic("t", 1));

        assertEquals(Code.NOT_INITIALIZED, refusal.code());
        assertTrue(
            System.nanoTime() - began > Duration.ofSeconds(2).toNanos(), "it gave up at once");
      }
    }
  }
}
