package io.keelmq.bench.compare;

import io.keelmq.bench.access.SecureSetup;
import io.keelmq.common.Json;
import io.keelmq.local.Node;
import io.keelmq.local.PortPlan;
import io.keelmq.local.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A name server of RocketMQ, and a master that waits for one of its two slaves. The gRPC SDK also
 * needs a proxy.
 */
final class RocketmqServers {

  /** The name of the jars with the proxy in {@code scripts/tools}. */
  static final String WITH_PROXY = "rocketmq-proxy";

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

  private static final String USERS =
      """
      authenticationEnabled=true
      authenticationMetadataProvider=org.apache.rocketmq.auth.authentication.provider.LocalAuthenticationMetadataProvider
      authorizationEnabled=true
      authorizationMetadataProvider=org.apache.rocketmq.auth.authorization.provider.LocalAuthorizationMetadataProvider
      initAuthenticationUser={"username":"%1$s","password":"%2$s"}
      innerClientAuthenticationCredentials={"accessKey":"%1$s","secretKey":"%2$s"}
      """;

  private RocketmqServers() {}

  /**
   * @param secret of the only user; empty for no users
   */
  static Servers start(Contender contender, Path folder, String secret) throws IOException {
    var jvms = new Jvms(folder, ClientLibrary.REMOTING.fetch(), contender.jvm());
    List<Node> nodes = new PortPlan.Free(Seed.fresh().random()).place(4, 1);
    String users = secret.isEmpty() ? "" : USERS.formatted(SecureSetup.ROOT, secret);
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
      settings.put(
          "flushDiskType",
          contender.kind() == Contender.Kind.ROCKETMQ_HA_SYNC ? "SYNC_FLUSH" : "ASYNC_FLUSH");
      settings.put("namesrvAddr", names.client().toString());
      settings.put("listenPort", "" + port);
      settings.put("haListenPort", "" + node.raftPort());
      settings.putAll(contender.settings());
      Process broker =
          jvms.builder(
                  node.id(),
                  "org.apache.rocketmq.broker.BrokerStartup",
                  "-c",
                  jvms.configure(node.id(), COMMON + BROKER + users, settings))
              .start();
      Jvms.awaitPort(broker, port);
      pids.add(broker.pid());
    }
    if (contender.kind() != Contender.Kind.ROCKETMQ_GRPC_HA) {
      return new Servers.Foreign(names.client().toString(), pids);
    }
    Node proxy = nodes.get(4);
    pids.add(
        startProxy(
            new Jvms(folder, ClientLibrary.tool(WITH_PROXY), contender.jvm()), proxy, names));
    return new Servers.Foreign(proxy.client().toString(), names.client().toString(), pids);
  }

  /** Returns the id of its process. */
  private static long startProxy(Jvms jvms, Node node, Node names) throws IOException {
    var settings =
        new Json()
            .put("proxyMode", "CLUSTER")
            .put("rocketMQClusterName", "DefaultCluster")
            .put("namesrvAddr", names.client().toString())
            .put("localServeAddr", Node.HOST)
            .put("grpcServerPort", node.clientPort())
            .put("remotingListenPort", node.raftPort());
    Path file = Files.writeString(jvms.home("proxy").resolve("proxy.json"), settings.toString());
    Process proxy =
        jvms.builder("proxy", "org.apache.rocketmq.proxy.ProxyStartup", "-pc", file.toString())
            .start();
    Jvms.awaitPort(proxy, node.clientPort());
    return proxy.pid();
  }
}
