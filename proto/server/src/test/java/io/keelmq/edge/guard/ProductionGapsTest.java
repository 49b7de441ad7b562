package io.keelmq.edge.guard;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.common.HostPort;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ProductionGapsTest {

  private static final HostPort OPEN = new HostPort("0.0.0.0", 1);
  private static final HostPort LOOPBACK = new HostPort("127.0.0.1", 2);

  @Test
  void warnsOnlyOfPortsThatOthersCanReach() {
    assertEquals(
        Optional.empty(),
        ProductionGaps.warning(SecurityOptions.parse(), Map.of("client.listen", LOOPBACK)));
    assertEquals(
        Optional.of(
            "other machines can use client.listen=0.0.0.0:1 without a user or TLS, raft.listen=0.0.0.0:1 without a secret or a certificate: `keelmq doctor --production` says what to do"),
        ProductionGaps.warning(
            SecurityOptions.parse(),
            Map.of("client.listen", OPEN, "raft.listen", OPEN, "ops.listen", LOOPBACK)));
  }

  @Test
  void doesNotWarnOfProtectedPorts() {
    var options =
        SecurityOptions.parse(
            "users.file=u",
            "tls.certificate=c",
            "tls.key=k",
            "tls.ca=a",
            "tls.members=require",
            "tls.clients=require",
            "ops.tls=on");

    assertEquals(
        Optional.empty(),
        ProductionGaps.warning(
            options, Map.of("client.listen", OPEN, "raft.listen", OPEN, "ops.listen", OPEN)));
  }
}
