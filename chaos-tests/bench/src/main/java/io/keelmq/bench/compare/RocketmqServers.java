package io.keelmq.bench.compare;

import io.keelmq.local.Node;
import io.keelmq.local.PortPlan;
import io.keelmq.local.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A name server of RocketMQ, and a master that waits for one of its two slaves. */
final class RocketmqServers {

  private static final String COMMON =
      """
      bindAddress=127.0.0.1
      # Connections and registrations must outlast a suspension.
      serverChannelMaxIdleTimeSeconds=0
      clientChannelMaxIdleTimeSeconds=0
      scanNotActiveBrokerInterval=86400000
      haHousekeepingInterval=86400000
      """;

  private static final String BROKER =
      """
      brokerName=bench
      brokerIP1=127.0.0.1
      brokerIP2=127.0.0.1
      totalReplicas=3
      inSyncReplicas=2
      autoCreateTopicEnable=false
      sendMessageThreadPoolNums=16
      # The defaults refuse sends on a busy machine or a rather full disk.
      waitTimeMillsInSendQueue=5000
      diskMaxUsedSpaceRatio=95
      """;

  private RocketmqServers() {}

  static Servers start(Contender contender, Path folder, String flushDiskType) throws IOException {
    var jvms = new Jvms(folder, ClientLibrary.REMOTING.fetch(), contender.jvm());
    List<Node> nodes = new PortPlan.Free(Seed.fresh().random()).place(3, 1);
    Node names = nodes.get(0);
    String namesFile =
        jvms.configure(names.id(), COMMON, Map.of("listenPort", "" + names.clientPort()));
    Process nameServer =
        jvms.builder(
                names.id(),
                "-Xms128m",
                "-Xmx256m",
                "org.apache.rocketmq.namesrv.NamesrvStartup",
                "-c",
                namesFile)
            .start();
    Jvms.awaitPort(nameServer, names.clientPort());
    var pids = new ArrayList<>(List.of(nameServer.pid()));
    // The master starts first. A slave learns its address when it registers, every 30 s.
    for (int id = 0; id < 3; id++) {
      Node node = nodes.get(id + 1);
      // A broker also listens on this port minus 2.
      int port = node.clientPort() + 2;
      var settings = new HashMap<String, String>();
      settings.put("brokerId", "" + id);
      settings.put("brokerRole", id == 0 ? "SYNC_MASTER" : "SLAVE");
      settings.put("flushDiskType", flushDiskType);
      settings.put("namesrvAddr", names.client().toString());
      settings.put("listenPort", "" + port);
      settings.put("haListenPort", "" + node.raftPort());
      settings.putAll(contender.settings());
      Process broker =
          jvms.builder(
                  node.id(),
                  "org.apache.rocketmq.broker.BrokerStartup",
                  "-c",
                  jvms.configure(node.id(), COMMON + BROKER, settings))
              .start();
      Jvms.awaitPort(broker, port);
      pids.add(broker.pid());
    }
    return new Servers.Foreign(names.client().toString(), pids);
  }
}
