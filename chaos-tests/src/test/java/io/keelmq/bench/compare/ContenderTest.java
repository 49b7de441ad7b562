package io.keelmq.bench.compare;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.keelmq.local.ClusterFailure;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ContenderTest {

  @Test
  void readsOptions() {
    assertEquals(
        new Contender(
            Contender.Kind.KEELMQ_SDK,
            "slow",
            List.of("-Da=b", "-Xmx1g"),
            List.of("-Xint"),
            Map.of("log.sync", "os"),
            Optional.empty(),
            3,
            2,
            1,
            Optional.of(80),
            true,
            true),
        Contender.parse(
            "keelmq-sdk,name=slow,jvm=-Da=b,jvm=-Xmx1g,client-jvm=-Xint,set=log.sync=os,groups=3,sync-ms=2,round-trip-ms=1,standby-ms=80,stable=follower,secure=on"));
  }

  @Test
  void runsOnlyTheLoadsThatItsClientAndServersHave() {
    assertEquals("sync 2mib batch", supported(Contender.Kind.FLOOR));
    assertEquals("sync 2mib half delivery filtered", supported(Contender.Kind.ROCKETMQ_GRPC_HA));
    assertEquals(
        "sync 2mib batch half delivery pop filtered", supported(Contender.Kind.KEELMQ_REMOTING));
    assertEquals("sync 2mib delivery failover", supported(Contender.Kind.KEELMQ));
    assertEquals("sync delivery", supported(Contender.Kind.KAFKA));
  }

  @Test
  void refusesWhatItCannotApply() {
    for (String text :
        List.of(
            "",
            "nats",
            "kafka,sync-ms=2",
            "keelmq,sync-ms=x",
            "keelmq,name=../a",
            "keelmq,set=a",
            "keelmq,groups=0",
            "floor,secure=on",
            "rocketmq-grpc-ha,stable=follower",
            "keelmq,")) {
      assertThrows(ClusterFailure.class, () -> Contender.parse(text), text);
    }
  }

  private static String supported(Contender.Kind kind) {
    return Stream.of("sync", "2mib", "batch", "half", "delivery", "pop", "filtered", "failover")
        .filter(name -> kind.supports(Workload.named(name)))
        .collect(Collectors.joining(" "));
  }
}
