package io.keelmq.client.cli;

import io.keelmq.client.Admin;
import io.keelmq.client.KeelClient;
import io.keelmq.client.RequestRejected;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.ExitCodes;
import io.keelmq.client.cli.base.Failures;
import io.keelmq.client.cli.base.ParentCommand;
import io.keelmq.client.migrate.ImportSource;
import io.keelmq.client.migrate.RocketmqLibrary;
import io.keelmq.client.migrate.TopicImport;
import io.keelmq.common.Json;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.TopicType;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code keelmq import}. */
@Command(
    name = "import",
    description = "Copies data from another broker.",
    subcommands = ImportCommand.Rocketmq.class)
final class ImportCommand extends ParentCommand {

  @Command(
      name = "rocketmq",
      description = {
        "Copies topics, their messages, and consumer groups with their offsets from RocketMQ 5.",
        "A repeat copies only what is new. ROCKETMQ_ACCESS_KEY and ROCKETMQ_SECRET name a user there."
      })
  static final class Rocketmq extends CliCommand {
    @Option(
        names = "--from",
        required = true,
        paramLabel = "HOST:PORT",
        description = "RocketMQ's name servers")
    String from;

    @Option(
        names = "--rocketmq-home",
        required = true,
        paramLabel = "FOLDER",
        description = "an installation of RocketMQ 5, whose SDK is used")
    Path home;

    @Option(names = "--topics", split = ",", paramLabel = "TOPIC", description = "default: all")
    List<String> only = List.of();

    private int exitCode = ExitCodes.OK;

    @Override
    public Integer call() {
      return withCluster(cluster -> copyTo(cluster.client()));
    }

    private int copyTo(KeelClient client) {
      Map<String, String> variables = console().variables();
      try (ImportSource source =
          RocketmqLibrary.connect(
              home,
              from.replace(',', ';'),
              variables.getOrDefault("ROCKETMQ_ACCESS_KEY", ""),
              variables.getOrDefault("ROCKETMQ_SECRET", ""))) {
        Map<String, TopicType> topics = source.topics();
        for (String topic : only) {
          if (!topics.containsKey(topic)) {
            throw new CliError(
                ExitCodes.NOT_FOUND, "TOPIC_NOT_FOUND", "RocketMQ has no topic " + topic);
          }
        }
        List<ConsumerGroup> groups = create(source.groups(), client.admin());
        for (String topic : only.isEmpty() ? topics.keySet() : only) {
          try {
            print(topic, new TopicImport(source, client, topic).run(topics.get(topic), groups));
          } catch (IOException | RequestRejected e) {
            failed("topic " + topic, e);
          }
        }
        console()
            .err()
            .println(
                "not copied: dead letters, and messages that wait for a retry, their time or their transaction");
        return exitCode;
      } catch (IOException e) {
        throw new CliError(ExitCodes.FAILED, "IMPORT_FAILED", e.getMessage(), e);
      }
    }

    /** Returns those that exist afterwards. */
    private List<ConsumerGroup> create(List<ConsumerGroup> groups, Admin admin) {
      Set<String> present =
          admin.consumerGroups().stream()
              .map(ConsumerGroup::getConsumerGroup)
              .collect(Collectors.toSet());
      var created = new ArrayList<ConsumerGroup>();
      for (ConsumerGroup group : groups) {
        try {
          created.add(
              present.contains(group.getConsumerGroup())
                  ? group
                  : admin.createConsumerGroup(group));
        } catch (RequestRejected e) {
          failed("group " + group.getConsumerGroup(), e);
        }
      }
      return created;
    }

    /** The others are still copied. */
    private void failed(String what, Exception why) {
      root()
          .tell(
              Failures.oneLine(what + " is not copied completely: " + why.getMessage()),
              "IMPORT_FAILED");
      exitCode = ExitCodes.FAILED;
    }

    private void print(String topic, TopicImport.Result result) {
      printResult(
          new Json()
              .put("topic", topic)
              .put("copied", result.copied())
              .put("present", result.present())
              .put("missed", result.missed())
              .put("groups_moved", result.groupsMoved()),
          "%s: copied %d, present %d, missed %d, groups moved %d"
              .formatted(
                  topic, result.copied(), result.present(), result.missed(), result.groupsMoved()));
      out().flush();
    }
  }
}
