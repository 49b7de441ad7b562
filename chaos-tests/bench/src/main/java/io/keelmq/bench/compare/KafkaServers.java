package io.keelmq.bench.compare;

import io.keelmq.bench.load.Testbed;
import io.keelmq.local.Node;
import io.keelmq.local.PortPlan;
import io.keelmq.local.Seed;
import io.keelmq.local.SystemCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.stream.Collectors;

/** Three nodes of Kafka, each both broker and controller. */
final class KafkaServers {

  /** Any 16 bytes in Base64. */
  private static final String CLUSTER_ID = "a2VlbG1xLWNvbXBhcmUtMQ";

  private static final String SETTINGS =
      """
      process.roles=broker,controller
      controller.listener.names=CONTROLLER
      min.insync.replicas=2
      auto.create.topics.enable=false
      # Sessions and replicas must outlast a suspension.
      broker.session.timeout.ms=86400000
      replica.lag.time.max.ms=86400000
      """;

  private KafkaServers() {}

  static Servers start(Contender contender, Path folder) throws IOException {
    var jvms = new Jvms(folder, ClientLibrary.KAFKA.fetch(), contender.jvm());
    List<Node> nodes = new PortPlan.Free(Seed.fresh().random()).place(3, 0);
    String voters =
        nodes.stream()
            .map(node -> nodes.indexOf(node) + "@" + node.raft())
            .collect(Collectors.joining(","));
    var builders = new ArrayList<ProcessBuilder>();
    for (Node node : nodes) {
      var settings = new HashMap<String, String>();
      settings.put("node.id", "" + nodes.indexOf(node));
      settings.put("controller.quorum.voters", voters);
      settings.put("listeners", "PLAINTEXT://" + node.client() + ",CONTROLLER://" + node.raft());
      settings.put("log.dirs", jvms.home(node.id()).resolve("data").toString());
      settings.putAll(contender.settings());
      String file = jvms.configure(node.id(), SETTINGS, settings);
      SystemCommand.output(
          jvms.builder(
                  node.id(),
                  "-XX:TieredStopAtLevel=1",
                  "kafka.tools.StorageTool",
                  "format",
                  "-t",
                  CLUSTER_ID,
                  "-c",
                  file)
              .command(),
          Testbed.DEADLINE);
      builders.add(jvms.builder(node.id(), "kafka.Kafka", file));
    }
    var processes = new LinkedHashMap<Process, Integer>();
    for (int i = 0; i < nodes.size(); i++) {
      processes.put(builders.get(i).start(), nodes.get(i).clientPort());
    }
    processes.forEach(Jvms::awaitPort);
    return new Servers.Foreign(
        nodes.stream().map(node -> node.client().toString()).collect(Collectors.joining(",")),
        processes.keySet().stream().map(Process::pid).toList());
  }
}
