package io.keelmq.embedded;

import io.keelmq.client.Admin;
import io.keelmq.client.KeelException;
import io.keelmq.common.ConfigurationException;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.LocalProgram;
import io.keelmq.server.Shutdown;
import io.keelmq.v1.Topic;
import io.keelmq.v1.TopicType;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The program of {@code bin/dev}. */
@Command(
    name = "dev",
    showDefaultValues = true,
    description =
        "Runs one broker with its name server, for development. Ctrl-C stops it, and its data stays.")
public final class DevMain implements Callable<Integer> {
  private static final Duration STOP_WITHIN = Duration.ofSeconds(30);

  @Option(names = "--dir", paramLabel = "FOLDER", description = "For the data.")
  Path folder = Path.of("keelmq-dev");

  @Option(names = "--port-offset", paramLabel = "N", description = "Added to all ports.")
  int offset;

  @Option(
      names = "--topics",
      split = ",",
      paramLabel = "NAME",
      description = "Topics of type mixed to create.")
  List<String> topics = List.of();

  @Option(names = "--set", paramLabel = "KEY=VALUE", description = "A setting of the broker.")
  Map<String, String> settings = new HashMap<>();

  public static void main(String[] args) {
    LocalProgram.main(new DevMain(), args);
  }

  @Override
  public Integer call() throws InterruptedException {
    var own = new HashMap<>(settings);
    own.putIfAbsent("remoting.create.topics", "on");
    var node =
        new SingleNode(
            folder,
            new SingleNode.Ports(
                9876 + offset, 8081 + offset, 8081 + offset, 10911 + offset, 8091 + offset),
            own);
    try {
      node.start();
      Admin admin = node.client().admin();
      List<String> present = admin.topics().stream().map(Topic::getTopic).toList();
      topics.stream()
          .filter(topic -> !present.contains(topic))
          .forEach(topic -> admin.createTopic(topic, TopicType.MIXED, 4, Duration.ZERO));
    } catch (IOException | ConfigurationException | KeelException e) {
      node.close();
      throw new ClusterFailure(e.getMessage());
    }
    var shutdown = new Shutdown();
    shutdown.step("stop the broker", STOP_WITHIN, node::close);
    shutdown.onSignal();
    System.out.printf(
        "endpoints  %s%nconsole    %s%ndata       %s%n",
        node.endpoints(), node.console(), folder.toAbsolutePath());
    shutdown.awaitEnd();
    return 0;
  }
}
