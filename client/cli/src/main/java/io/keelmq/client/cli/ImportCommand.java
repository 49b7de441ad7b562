package io.keelmq.client.cli;

import io.keelmq.client.Admin;
import io.keelmq.client.KeelClient;
import io.keelmq.client.RequestRejected;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.ExitCodes;
import io.keelmq.client.cli.base.FailureMessages;
import io.keelmq.client.cli.base.ParentCommand;
import io.keelmq.client.cli.base.ProgressLine;
import io.keelmq.client.migrate.ImportReport;
import io.keelmq.client.migrate.ImportSource;
import io.keelmq.client.migrate.Omission;
import io.keelmq.client.migrate.Omission.Kind;
import io.keelmq.client.migrate.RocketmqLibrary;
import io.keelmq.client.migrate.TopicImport;
import io.keelmq.common.Json;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.TopicType;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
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
        "Copies topics, their messages, and consumer groups with their offsets from RocketMQ 5.1 or later.",
        "A repeat copies only what is new. ROCKETMQ_ACCESS_KEY and ROCKETMQ_SECRET name a user there."
      })
  static final class Rocketmq extends CliCommand {
    /** In the order in which a message passes them, so that none escapes between two counts. */
    private static final List<Kind> OUTSIDE_QUEUES =
        List.of(Kind.TRANSACTIONS, Kind.TIMERS, Kind.RETRIES, Kind.DEAD_LETTERS, Kind.UNREADABLE);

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

    @Option(
        names = "--skip",
        split = ",",
        paramLabel = "KIND",
        description =
            "messages to leave out without failing; they are still reported:"
                + " ${COMPLETION-CANDIDATES}")
    Set<Kind> skip = Set.of();

    private final Report report = new Report();
    private final AtomicLong copied = new AtomicLong();
    private volatile String step = "reading RocketMQ's topics and groups";
    private ProgressLine progress;

    @Override
    public Integer call() {
      progress = ProgressLine.start(console(), () -> copied.get() + " copied; " + step);
      try {
        return withCluster(cluster -> copyTo(cluster.client()));
      } finally {
        progress.close();
      }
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
        Collection<String> chosen = only.isEmpty() ? topics.keySet() : only;
        // Before the copy: a message that enters its queue meanwhile is then copied or new.
        List<Omission> outside = outsideQueues(source, chosen);
        int number = 0;
        for (String topic : chosen) {
          step = "topic %d of %d, %s".formatted(++number, chosen.size(), topic);
          try {
            TopicImport.Result result =
                new TopicImport(source, client, topic, report).run(topics.get(topic), groups);
            progress.without(() -> print(topic, result));
          } catch (IOException | RequestRejected e) {
            report.failed("topic " + topic + " is not copied completely", e);
          }
        }
        outside.forEach(report::omitted);
        return report.exitCode();
      } catch (IOException e) {
        throw new CliError(ExitCodes.FAILED, "IMPORT_FAILED", e.getMessage(), e);
      }
    }

    private List<Omission> outsideQueues(ImportSource source, Collection<String> topics) {
      var found = new ArrayList<Omission>();
      for (Kind kind : OUTSIDE_QUEUES) {
        try {
          found.addAll(source.outsideQueues(kind, topics));
        } catch (IOException e) {
          String what = "messages of the kind " + kind + " cannot be counted";
          if (report.skips(kind)) {
            report.note(what + ": " + e.getMessage());
          } else {
            report.failed(what + " (--skip " + kind + " accepts that)", e);
          }
        }
      }
      return found;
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
          report.failed("group " + group.getConsumerGroup() + " is not copied completely", e);
        }
      }
      return created;
    }

    private void print(String topic, TopicImport.Result result) {
      printResult(
          new Json()
              .put("topic", topic)
              .put("copied", result.copied())
              .put("present", result.present())
              .put("missed", result.missed())
              .put("skipped", result.skipped())
              .put("groups_moved", result.groupsMoved()),
          "%s: copied %d, present %d, missed %d, groups moved %d"
              .formatted(
                  topic, result.copied(), result.present(), result.missed(), result.groupsMoved()));
      out().flush();
    }

    /** Prints to the error stream, and decides the exit code. Thread-safe. */
    private final class Report implements ImportReport {
      private boolean failed;
      private boolean incomplete;

      @Override
      public boolean skips(Kind kind) {
        return skip.contains(kind);
      }

      @Override
      public synchronized void omitted(Omission omission) {
        Kind kind = omission.kind();
        String what =
            "(%s): %d of %s: %s"
                .formatted(kind, omission.messages(), omission.where(), omission.reason());
        if (skips(kind)) {
          note("skipped " + what);
          return;
        }
        progress.without(
            () ->
                root().report(FailureMessages.oneLine("not copied " + what), "IMPORT_INCOMPLETE"));
        incomplete = true;
        failed |= kind.isLoss();
      }

      @Override
      public synchronized void note(String text) {
        progress.without(() -> console().err().println(FailureMessages.oneLine(text)));
      }

      @Override
      public void copied() {
        copied.incrementAndGet();
      }

      /** The other topics and groups are still copied. */
      synchronized void failed(String what, Exception why) {
        progress.without(
            () ->
                root()
                    .report(
                        FailureMessages.oneLine(what + ": " + why.getMessage()), "IMPORT_FAILED"));
        failed = true;
      }

      synchronized int exitCode() {
        if (failed) {
          return ExitCodes.FAILED;
        }
        return incomplete ? ExitCodes.PRECONDITION : ExitCodes.OK;
      }
    }
  }
}
