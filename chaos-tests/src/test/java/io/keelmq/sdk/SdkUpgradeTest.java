package io.keelmq.sdk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.client.GroupLevels;
import io.keelmq.client.KeelClient;
import io.keelmq.local.CatchUp;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.Distribution;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.ReachedLevels;
import io.keelmq.local.Release;
import io.keelmq.local.RollingRestart;
import io.keelmq.local.ScratchCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Goal: users of RocketMQ's clients do not notice an upgrade. Method: the Java SDK and a Remoting
 * client send and consume while all nodes restart in turn from this version. Then {@link
 * SdkVerdict} checks the history. No send may have failed.
 */
@Tag("chaos")
@Tag("long")
class SdkUpgradeTest {

  private static final Duration WITHIN = Duration.ofMinutes(3);
  private static final int GROUPS = 2;

  /** Leaves processor time for the nodes that start. */
  private static final int SLOWDOWN = 3;

  @Test
  void noSendFailsAndNoMessageIsDeliveredTwice() throws Exception {
    try (var scratch = ScratchCluster.create(options -> options)) {
      LocalCluster cluster = scratch.cluster();
      cluster.start(LocalCluster.START_DEADLINE);
      try (var client = KeelClient.connect(cluster.endpoints());
          var load = new SdkLoad(cluster, client, SdkLoad.DEFAULT_TIMEOUT, 1, Toolchain.BUILD)) {
        load.start(SdkLoad.Client.of(Toolchain.JAVA));

        upgrade(cluster, client, load);
      } finally {
        NodeLogs.keep(cluster, "SdkUpgradeTest");
      }
    }
  }

  @Test
  void bothProtocolsWorkDuringAnUpgradeFromTheNewestRelease() throws Exception {
    Distribution released = Distribution.at(CachedTool.folder("release"));
    try (var scratch =
        ScratchCluster.create(
            options -> new ClusterOptions(options.dir(), released, options.ports()))) {
      LocalCluster cluster = scratch.cluster();
      cluster.start(GROUPS, WITHIN);
      try (var client = KeelClient.connect(cluster.endpoints());
          var load =
              new SdkLoad(cluster, client, SdkLoad.DEFAULT_TIMEOUT, SLOWDOWN, Toolchain.BUILD)) {
        load.start(SdkLoad.Client.of(Toolchain.JAVA));
        load.start(SdkLoad.Client.of(RemotingJava.V4_9));

        upgrade(cluster, client, load);
      } finally {
        NodeLogs.keep(cluster, "SdkUpgradeTest-release");
      }
    }
  }

  private static void upgrade(LocalCluster cluster, KeelClient client, SdkLoad load) {
    var thisVersion = new Release(Distribution.find(), Map.of());
    load.awaitSends();
    new RollingRestart(cluster, new CatchUp(client)::await, RollingRestart.Limits.DEFAULT)
        .run(node -> cluster.install(node, thisVersion), step -> {});
    assertEquals(
        List.of(LevelRange.NEWEST),
        ReachedLevels.await(client, WITHIN).values().stream()
            .map(GroupLevels::now)
            .distinct()
            .toList());
    load.awaitSends();
    load.stopSending();

    SdkLoad.Result result = load.judge(WITHIN, name -> SdkLoad.SENDS, (name, kind) -> List.of());
    result.lines().forEach(System.out::println);
    assertEquals(List.of(), result.broken());
  }
}
