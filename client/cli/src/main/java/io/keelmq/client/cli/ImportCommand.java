package io.keelmq.client.cli;

import io.keelmq.client.KeelClient;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.Console;
import io.keelmq.client.cli.base.ExitCodes;
import io.keelmq.client.cli.base.FailureMessages;
import io.keelmq.client.cli.base.ParentCommand;
import io.keelmq.client.cli.base.ProgressLine;
import io.keelmq.client.cli.base.Table;
import io.keelmq.client.migrate.Follower;
import io.keelmq.client.migrate.Migration;
import io.keelmq.client.migrate.MigrationStatus;
import io.keelmq.client.migrate.SingleImport;
import io.keelmq.client.migrate.rocketmq.Rocketmq;
import io.keelmq.client.migrate.source.ImportReport;
import io.keelmq.client.migrate.source.Omission;
import io.keelmq.client.migrate.source.Omission.Kind;
import io.keelmq.client.migrate.source.Pace;
import io.keelmq.common.Daemons;
import io.keelmq.common.Json;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code keelmq import}. */
@Command(
    name = "import",
    description = "Copies data from another broker.",
    subcommands = {
      ImportCommand.Copy.class,
      ImportCommand.Status.class,
      ImportCommand.Group.class,
      ImportCommand.Offsets.class
    })
final class ImportCommand extends ParentCommand {

  @Command(
      name = "rocketmq",
      description = {
        "Copies topics, their messages, and consumer groups with their offsets from RocketMQ 4.9 or later.",
        "A repeat copies only what is new. ROCKETMQ_ACCESS_KEY and ROCKETMQ_SECRET name a user there."
      })
  static final class Copy extends CliCommand {
    private static final long PROGRESS_SECONDS = 10;

    @Mixin SourceOptions source;

    @Mixin PlanOptions plan;

    @Option(names = "--follow", description = "copies until it is stopped, while applications move")
    boolean follow;

    @Option(
        names = "--finish",
        description = "the last step: also copies delayed messages and retries that still wait")
    boolean finish;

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
    protected void run() {
      if ((follow && finish) || (plan.isAsked() && (follow || finish))) {
        throw CliError.usage("expected at most one of --plan, --follow and --finish");
      }
      KeelClient client = client();
      if (plan.isAsked()) {
        source.with(console(), from -> plan.run(this, from, client, source.only));
        return;
      }
      progress = ProgressLine.startIf(!follow, console(), () -> copied.get() + " copied; " + step);
      try {
        source.with(console(), from -> copy(from, client));
      } finally {
        progress.close();
      }
    }

    private void copy(Rocketmq from, KeelClient client) throws IOException {
      Migration.Mode single = finish ? Migration.Mode.FINISH : Migration.Mode.ONCE;
      var pace = new ConsolePace(console());
      try (var migration =
          Migration.open(
              from, client, follow ? Migration.Mode.FOLLOW : single, source.only, report)) {
        if (follow) {
          follow(new Follower(migration, pace), pace);
        } else {
          new SingleImport(migration, pace).run();
        }
      }
      exitWith(report.exitCode());
    }

    /** Another thread prints, because a round lasts for as long as KeelMQ is down. */
    private void follow(Follower follower, Pace pace) throws IOException {
      var timer = Executors.newSingleThreadScheduledExecutor(Daemons.named("keelmq-import-lag"));
      try {
        var _ =
            timer.scheduleWithFixedDelay(
                () -> follower.progress().ifPresent(last -> print(last, pace)),
                PROGRESS_SECONDS,
                PROGRESS_SECONDS,
                TimeUnit.SECONDS);
        follower.run();
      } finally {
        timer.shutdown();
      }
    }

    private void print(Follower.Progress last, Pace pace) {
      Duration age = pace.elapsed().minus(last.time());
      printResult(
          new Json()
              .put("copied", copied.get())
              .put("lag", last.lag())
              .put("problems", last.problems())
              .put("age_ms", age.toMillis()),
          "copied %d, lag %d, problems %d%s"
              .formatted(
                  copied.get(),
                  last.lag(),
                  last.problems(),
                  age.toSeconds() < PROGRESS_SECONDS
                      ? ""
                      : ", measured " + age.toSeconds() + " s ago"));
      out().flush();
    }

    private void print(String topic, ImportReport.Result result) {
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
        progress.without(() ->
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

      @Override
      public synchronized void failed(String text) {
        progress.without(() -> root().report(FailureMessages.oneLine(text), "IMPORT_FAILED"));
        failed = true;
      }

      @Override
      public void began(String topic, int number, int topics) {
        step = "topic %d of %d, %s".formatted(number, topics, topic);
      }

      @Override
      public void completed(String topic, Result result) {
        progress.without(() -> print(topic, result));
      }

      synchronized int exitCode() {
        if (failed) {
          return ExitCodes.FAILED;
        }
        return incomplete ? ExitCodes.PRECONDITION : ExitCodes.OK;
      }
    }
  }

  /** A command that says whether the next step of a migration can be taken. */
  abstract static class Gate extends CliCommand {
    @Mixin SourceOptions source;

    @Option(
        names = "--wait",
        paramLabel = "TIME",
        description = "how long to wait; default: not at all")
    Duration limit = Duration.ZERO;

    @Override
    protected final void run() {
      var status = new MigrationStatus(client(), new ConsolePace(console()));
      source.with(
          console(),
          from -> {
            List<String> waitsFor = check(status, from);
            out().flush();
            waitsFor.forEach(
                reason -> root().report(FailureMessages.oneLine(reason), "IMPORT_INCOMPLETE"));
            exitWith(waitsFor.isEmpty() ? ExitCodes.OK : ExitCodes.PRECONDITION);
          });
    }

    /** Returns what the step still waits for. */
    abstract List<String> check(MigrationStatus status, Rocketmq from) throws IOException;
  }

  @Command(
      name = "status",
      description = {
        "Shows how far the topics are copied, and which groups have moved.",
        "Ends with 5 unless all messages that RocketMQ has at the start are copied."
      })
  static final class Status extends Gate {
    @Option(names = "--consumed", description = "their groups must also have consumed the topics")
    boolean consumed;

    @Override
    List<String> check(MigrationStatus status, Rocketmq from) throws IOException {
      MigrationStatus.Overview overview = status.awaitCopies(from, source.only, consumed, limit);
      var table = new Table("TOPIC", "COPIED", "LAG", "GROUPS_HERE", "GROUPS_TO_MOVE");
      for (MigrationStatus.TopicStatus topic : overview.topics()) {
        table.rowAndJson(
            topic.topic(), topic.copied(), topic.lag(), topic.groupsHere(), topic.groupsToMove());
      }
      printRows(table);
      return overview.waitsFor();
    }
  }

  @Command(
      name = "group",
      description = {
        "Sets the offsets of a consumer group that has stopped in RocketMQ.",
        "Ends with 5 while it has consumers there, or what it has consumed is not copied."
      })
  static final class Group extends Gate {
    @Parameters(paramLabel = "GROUP", description = "the consumer group")
    String group;

    @Option(
        names = "--consumes",
        split = ",",
        paramLabel = "TOPIC",
        description = "topics of the group in which RocketMQ has no offsets of it")
    List<String> consumes = List.of();

    @Override
    List<String> check(MigrationStatus status, Rocketmq from) throws IOException {
      MigrationStatus.GroupMove move = status.moveGroup(from, source.only, group, consumes, limit);
      if (move.waitsFor().isEmpty()) {
        printResult(
            new Json()
                .put("group", group)
                .putTexts("moved", move.moved())
                .putTexts("begun", move.begun())
                .put("repeated", move.repeated()),
            String.join("\n", move.describe(group)));
      }
      return move.waitsFor();
    }
  }

  @Command(
      name = "offsets",
      description = "Translates offsets of RocketMQ that an application keeps itself.")
  static final class Offsets extends CliCommand {
    private static final Pattern OFFSET = Pattern.compile("(.+)/(\\d{1,9})@(\\d{1,18})");

    @Parameters(index = "0", paramLabel = "TOPIC", description = "the topic")
    String topic;

    @Parameters(
        index = "1..*",
        arity = "1..*",
        paramLabel = "BROKER/QUEUE@OFFSET",
        description = "the next message to read in RocketMQ")
    List<String> offsets;

    @Override
    protected void run() {
      List<Matcher> parsed = offsets.stream().map(Offsets::parse).toList();
      try {
        print(new MigrationStatus(client(), new ConsolePace(console())), parsed);
      } catch (IOException e) {
        throw SourceOptions.failure(e);
      }
    }

    private static Matcher parse(String text) {
      Matcher parts = OFFSET.matcher(text);
      if (!parts.matches()) {
        throw CliError.usage("expected an offset such as broker-a/0@1500, found " + text);
      }
      return parts;
    }

    private void print(MigrationStatus status, List<Matcher> parsed) throws IOException {
      var table = new Table("FROM", "QUEUE", "OFFSET", "REPEATED");
      for (Matcher from : parsed) {
        MigrationStatus.Translation to =
            status.translate(
                topic,
                from.group(1),
                Integer.parseInt(from.group(2)),
                Long.parseLong(from.group(3)));
        table.rowAndJson(from.group(), to.queue(), to.offset(), to.repeated());
      }
      printRows(table);
    }
  }

  private record ConsolePace(Console console) implements Pace {
    @Override
    public Duration elapsed() {
      return Duration.ofNanos(console.nanos().getAsLong());
    }

    @Override
    public void pause(Duration time) {
      LockSupport.parkNanos(time.toNanos());
    }

    @Override
    public boolean isStopped() {
      return console.stop().requested();
    }
  }
}
