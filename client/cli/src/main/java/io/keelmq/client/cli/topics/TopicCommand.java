package io.keelmq.client.cli.topics;

import io.keelmq.client.TopicListing;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.Confirmation;
import io.keelmq.client.cli.base.Converters;
import io.keelmq.client.cli.base.ParentCommand;
import io.keelmq.client.cli.base.Previews;
import io.keelmq.client.cli.base.Table;
import io.keelmq.common.DeduplicationWord;
import io.keelmq.common.Json;
import io.keelmq.route.TopicLayout;
import io.keelmq.v1.AlterTopicRequest;
import io.keelmq.v1.Baseline;
import io.keelmq.v1.Deduplication;
import io.keelmq.v1.PreviewTopicChangeRequest;
import io.keelmq.v1.QueueState;
import io.keelmq.v1.Spread;
import io.keelmq.v1.Topic;
import io.keelmq.v1.TopicDescription;
import io.keelmq.v1.TopicType;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code keelmq topic}. */
@Command(
    name = "topic",
    description = "Creates, shows, changes and deletes topics.",
    subcommands = {
      TopicCommand.Create.class,
      TopicCommand.ListAll.class,
      TopicCommand.Describe.class,
      TopicCommand.Alter.class,
      LiteNamesCommand.class,
      TopicSpace.ShowSizes.class,
      TopicSpace.Purge.class,
      TopicCommand.Release.class,
      TopicCommand.Delete.class,
    })
public final class TopicCommand extends ParentCommand {
  /** The types, as spelled on the command line. */
  enum Type {
    NORMAL,
    FIFO,
    DELAY,
    TRANSACTION,
    PRIORITY,
    LITE,
    MIXED;

    TopicType value() {
      return TopicType.valueOf(name());
    }
  }

  /** Who chooses the queue of a message from a Remoting producer. */
  enum QueueChoice {
    CLIENT,
    BROKER
  }

  /** The values of {@code --deduplicate}. */
  enum Deduplicate {
    ON(Deduplication.DEDUPLICATION_ON),
    OFF(Deduplication.DEDUPLICATION_OFF),
    DEFAULT(Deduplication.DEDUPLICATION_DEFAULT);

    static final String HELP =
        "on: Remoting sends with the same id and content within 10 minutes are one message; off; or default: as the brokers' remoting.deduplicate";

    final Deduplication value;

    Deduplicate(Deduplication value) {
      this.value = value;
    }
  }

  @Command(
      name = "create",
      description = "Creates a topic. Succeeds if it exists with the same settings.")
  static final class Create extends CliCommand {
    @Parameters(paramLabel = "NAME", converter = Converters.TopicName.class)
    String name;

    @Option(
        names = "--queues",
        paramLabel = "N",
        defaultValue = "4",
        description = "1 to 1024; default 4. Queues can be added later, but not removed")
    int queues;

    @Option(
        names = "--type",
        paramLabel = "TYPE",
        defaultValue = "normal",
        description =
            "normal (default), fifo, delay, transaction, priority, lite, or mixed: the first four")
    Type type;

    @Option(
        names = "--retention",
        paramLabel = "TIME",
        defaultValue = "forever",
        converter = Converters.Retention.class,
        description = "how long messages can be read, e.g. 12h, 7d, forever (default)")
    Duration retention;

    @Option(
        names = "--retention-bytes",
        paramLabel = "SIZE",
        defaultValue = "unlimited",
        converter = Converters.Size.class,
        description = "maximum size of each queue, e.g. 512MiB, 10GiB, unlimited (default)")
    long retentionBytes;

    @Option(
        names = "--queue-choice",
        paramLabel = "WHO",
        defaultValue = "client",
        description =
            "who chooses the queues of Remoting sends: client (default), or broker, which ignores selectors")
    QueueChoice queueChoice;

    @Option(
        names = "--deduplicate",
        paramLabel = "WHEN",
        defaultValue = "default",
        description = Deduplicate.HELP)
    Deduplicate deduplicate;

    @Option(
        names = "--groups",
        paramLabel = "GROUP",
        split = ",",
        description = "broker groups that get the queues in turn, e.g. g0,g2; default: all")
    List<String> groups = List.of();

    @Option(
        names = "--lite-expiry",
        paramLabel = "TIME",
        defaultValue = "forever",
        converter = Converters.Retention.class,
        description =
            "type lite: how long a lite topic stays after its last send, up to 30d, or forever (default)")
    Duration liteExpiry;

    @Override
    protected void run() {
      checkQueues(queues);
      var wanted =
          Topic.newBuilder()
              .setTopic(name)
              .setType(type.value())
              .setQueues(queues)
              .setRetentionMillis(retention.toMillis())
              .setLiteExpiryMillis(liteExpiry.toMillis())
              .setRetentionBytes(retentionBytes)
              .setBrokerChoosesQueue(queueChoice == QueueChoice.BROKER)
              .setDeduplication(deduplicate.value)
              .build();
      Topic created = admin().createTopic(wanted, groups);
      print(this, List.of(created));
      if (created.getPendingGroupsCount() > 0) {
        note(
            "not reached: %s; these broker groups get the topic by themselves"
                .formatted(String.join(", ", created.getPendingGroupsList())));
      }
    }
  }

  @Command(name = "list", description = "Lists all topics.")
  static final class ListAll extends CliCommand {
    @Override
    protected void run() {
      TopicListing list = admin().topicListing();
      print(this, list.topics());
      end("topics of dead letters and retries can be missing", list.unreachableGroups());
    }
  }

  @Command(name = "describe", description = "Shows a topic and the offsets of its queues.")
  static final class Describe extends CliCommand {
    @Parameters(paramLabel = "NAME", converter = Converters.TopicName.class)
    String name;

    @Override
    protected void run() {
      TopicDescription description = admin().describeTopic(name);
      if (json()) {
        out().line(toJson(description));
        end(description.getUnreachableGroupsList());
        return;
      }
      print(this, List.of(description.getTopic()));
      if (description.getTopic().getLiteExpiryMillis() > 0) {
        out()
            .line(
                "A lite topic is deleted %s after its last send."
                    .formatted(retention(description.getTopic().getLiteExpiryMillis())));
      }
      if (description.getTopic().getBrokerChoosesQueue()) {
        out().line("The broker chooses the queues of Remoting sends.");
      }
      if (description.getTopic().getDeduplication() != Deduplicate.DEFAULT.value) {
        out()
            .line(
                "Deduplication of Remoting sends is "
                    + DeduplicationWord.of(description.getTopic())
                    + ".");
      }
      out().line("");
      var table = new Table("QUEUE", "GROUP", "FIRST", "END", "MESSAGES", "STATE");
      for (QueueState queue : description.getQueuesList()) {
        table.row(
            queue.getQueue(),
            queue.getBrokerGroup(),
            queue.getFirstOffset(),
            queue.getEndOffset(),
            queue.getEndOffset() - queue.getFirstOffset() - queue.getExpired(),
            takesMessages(description.getTopic(), queue.getQueue()) ? "open" : "closed");
      }
      table.print(out());
      end(description.getUnreachableGroupsList());
    }
  }

  /** Ends a command that has printed what the reachable broker groups know. */
  static void end(List<String> unreachableGroups) {
    end("queues are missing", unreachableGroups);
  }

  private static void end(String effect, List<String> unreachableGroups) {
    if (!unreachableGroups.isEmpty()) {
      throw CliError.noLeader(
          effect
              + ", because these broker groups did not answer: "
              + String.join(", ", unreachableGroups));
    }
  }

  @Command(
      name = "alter",
      description =
          "Adds queues to a topic, moves them to other broker groups, or changes its settings.")
  static final class Alter extends CliCommand {
    @Parameters(paramLabel = "NAME", converter = Converters.TopicName.class)
    String name;

    @Option(
        names = "--queues",
        paramLabel = "N",
        description = "new number of queues that take messages, not below the current one")
    Integer queues;

    @Option(
        names = "--type",
        paramLabel = "TYPE",
        description = "mixed: also take the messages of other types. This cannot be undone")
    Type type;

    @Option(
        names = "--retention",
        paramLabel = "TIME",
        converter = Converters.Retention.class,
        description = "e.g. 12h, 7d, forever")
    Duration retention;

    @Option(
        names = "--retention-bytes",
        paramLabel = "SIZE",
        converter = Converters.Size.class,
        description = "maximum size of each queue, e.g. 512MiB, 10GiB, unlimited")
    Long retentionBytes;

    @Option(
        names = "--queue-choice",
        paramLabel = "WHO",
        description = "who chooses the queues of Remoting sends: client or broker")
    QueueChoice queueChoice;

    @Option(names = "--deduplicate", paramLabel = "WHEN", description = Deduplicate.HELP)
    Deduplicate deduplicate;

    @Option(
        names = "--groups",
        paramLabel = "GROUP",
        split = ",",
        description =
            "broker groups that take new messages, e.g. g0,g2. Queues move in the background")
    List<String> groups = List.of();

    @Option(
        names = "--lite-expiry",
        paramLabel = "TIME",
        converter = Converters.Retention.class,
        description =
            "type lite: how long a lite topic stays after its last send, up to 30d, or forever")
    Duration liteExpiry;

    @Mixin Confirmation confirmation;

    @Override
    protected void run() {
      var unchanged =
          AlterTopicRequest.newBuilder().setTopic(name).setCountsOpenQueues(true).build();
      var change = unchanged.toBuilder().addAllGroups(groups);
      var preview = PreviewTopicChangeRequest.newBuilder().setTopic(name);
      if (queues != null) {
        checkQueues(queues);
        change.setQueues(queues);
      }
      if (type != null) {
        change.setType(type.value());
      }
      if (retention != null) {
        change.setRetentionMillis(retention.toMillis());
        preview.setRetentionMillis(retention.toMillis());
      }
      if (retentionBytes != null) {
        change.setRetentionBytes(retentionBytes);
        preview.setRetentionBytes(retentionBytes);
      }
      if (liteExpiry != null) {
        change.setLiteExpiryMillis(liteExpiry.toMillis());
      }
      if (deduplicate != null) {
        change.setDeduplication(deduplicate.value);
      }
      if (queueChoice != null) {
        change.setBrokerChoosesQueue(queueChoice == QueueChoice.BROKER);
      }
      if (change.build().equals(unchanged)) {
        throw CliError.usage(
            "nothing to change: give --queues, --type, --retention, --retention-bytes, --queue-choice, --deduplicate, --lite-expiry or --groups");
      }
      Baseline baseline = confirmation.baseline(cluster(), name);
      confirmation.askAbout(() -> new Previews(cluster()).ofRetention(preview.build()));
      if (change.getLiteExpiryMillis() > 0) {
        confirmation.ask(
            "deletes each lite topic of %s that has had no send for %s, consumed or not"
                .formatted(name, retention(change.getLiteExpiryMillis())));
      }
      Topic altered = admin().withBaseline(baseline).alterTopic(change.build());
      print(this, List.of(altered));
    }
  }

  @Command(
      name = "release",
      description =
          "Lets the RocketMQ clients of a namespace change between a topic and NAMESPACE%%NAME.")
  static final class Release extends CliCommand {
    @Parameters(paramLabel = "NAME", converter = Converters.TopicName.class)
    String name;

    @Option(
        names = "--namespace",
        paramLabel = "NAMESPACE",
        required = true,
        description = "the namespace in the clients' configuration")
    String namespace;

    @Override
    protected void run() {
      admin().releaseNamespace(name, namespace);
      printResult(
          new Json().put("topic", name).put("namespace", namespace).put("released", true),
          "released namespace " + namespace + " from " + name);
    }
  }

  @Command(name = "delete", description = "Deletes a topic and all its messages.")
  static final class Delete extends CliCommand {
    @Parameters(paramLabel = "NAME", converter = Converters.TopicName.class)
    String name;

    @Mixin Confirmation confirmation;

    @Override
    protected void run() {
      Baseline baseline = confirmation.baseline(cluster(), name);
      confirmation.askAbout(() -> new Previews(cluster()).ofDeletion(name));
      admin().withBaseline(baseline).deleteTopic(name);
      printResult(new Json().put("topic", name).put("deleted", true), "deleted " + name);
    }
  }

  private static void checkQueues(int queues) {
    if (queues < 1 || queues > 1_024) {
      throw CliError.usage("--queues " + queues + ": a topic has 1 to 1024 queues");
    }
  }

  private static void print(CliCommand command, List<Topic> topics) {
    var table = new Table("TOPIC", "TYPE", "QUEUES", "RETENTION", "QUEUE-BYTES");
    for (Topic topic : topics) {
      table
          .row(
              topic.getTopic(),
              type(topic),
              TopicLayout.openQueues(topic),
              retention(topic.getRetentionMillis()),
              topic.getRetentionBytes() == 0 ? "unlimited" : topic.getRetentionBytes())
          .orJson(toJson(topic));
    }
    command.printRows(table);
  }

  private static Json toJson(Topic topic) {
    Json json =
        new Json()
            .put("topic", topic.getTopic())
            .put("type", type(topic))
            .put("queues", topic.getQueues())
            .put("retention_ms", topic.getRetentionMillis())
            .put("retention_bytes", topic.getRetentionBytes())
            .put("open_queues", TopicLayout.openQueues(topic))
            .put("broker_chooses_queue", topic.getBrokerChoosesQueue())
            .put("deduplicate", DeduplicationWord.of(topic));
    return topic.getType() == TopicType.LITE
        ? json.put("lite_expiry_ms", topic.getLiteExpiryMillis())
        : json;
  }

  private static Json toJson(TopicDescription description) {
    return toJson(description.getTopic())
        .putTexts("unreachable_groups", description.getUnreachableGroupsList())
        .putObjects(
            "queue_states",
            description.getQueuesList(),
            queue ->
                new Json()
                    .put("queue", queue.getQueue())
                    .put("broker_group", queue.getBrokerGroup())
                    .put("first_offset", queue.getFirstOffset())
                    .put("end_offset", queue.getEndOffset())
                    .put(
                        "takes_messages", takesMessages(description.getTopic(), queue.getQueue())));
  }

  /**
   * A queue that moved to another broker group takes none, but its messages can be read. Without a
   * version, no queue has moved: the topic is in one group, or holds dead letters.
   */
  private static boolean takesMessages(Topic topic, int queue) {
    Spread spread = topic.getSpread();
    return spread.getVersion() == 0 || spread.getHeadsList().contains(queue);
  }

  private static String type(Topic topic) {
    return topic.getType().name().toLowerCase(Locale.ROOT);
  }

  private static String retention(long millis) {
    if (millis == 0) {
      return "forever";
    }
    var time = Duration.ofMillis(millis);
    if (time.equals(Duration.ofDays(time.toDays()))) {
      return time.toDays() + "d";
    }
    if (time.equals(Duration.ofHours(time.toHours()))) {
      return time.toHours() + "h";
    }
    return time.equals(Duration.ofSeconds(time.toSeconds()))
        ? time.toSeconds() + "s"
        : millis + "ms";
  }
}
