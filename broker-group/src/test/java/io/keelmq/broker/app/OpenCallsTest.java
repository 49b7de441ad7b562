package io.keelmq.broker.app;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.edge.guard.AccessRules;
import io.keelmq.raftlog.disk.RealDisk;
import io.keelmq.server.OpsServer;
import io.keelmq.testing.EveryRpc;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Calls each RPC of a broker that has users, without credentials. */
class OpenCallsTest {
  @Test
  void onlyHealthAndReflectionAreOpenToAnybody(@TempDir Path folder) throws Exception {
    Path users = Files.writeString(folder.resolve("users"), "alice=wonderland\n");
    BrokerOptions options = TestBroker.options(folder.resolve("data"), "users.file=" + users);
    try (TestBroker broker = TestBroker.start(options, new RealDisk())) {
      Map<String, String> answers = EveryRpc.answers(broker.channel());
      for (String service :
          Set.of(
              "keelmq.v1.Polls/ReportReached", "keelmq.v1.Inspect/", "apache.rocketmq.v2.Admin/")) {
        assertTrue(answers.keySet().stream().anyMatch(rpc -> rpc.startsWith(service)), service);
      }

      assertEquals(
          List.of(),
          Stream.concat(answers.keySet().stream(), OpsServer.PAGES.stream())
              .filter(name -> !AccessRules.hasRule(name))
              .toList(),
          "add a rule to AccessRules");
      assertFalse(AccessRules.hasRule("keelmq.v1.Admin/Planted"));

      answers.values().removeIf(answer -> answer.contains("asks for credentials"));
      answers.values().removeIf(answer -> answer.contains("only brokers and name servers"));
      answers.keySet().removeIf(rpc -> rpc.startsWith("grpc.health.v1.Health/"));
      assertEquals(
          Set.of("grpc.reflection.v1.ServerReflection/ServerReflectionInfo"), answers.keySet());
    }
  }
}
