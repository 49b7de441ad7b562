package io.keelmq.client.cli.bench;

import io.keelmq.client.RequestRejected;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.Converters;
import io.keelmq.client.cli.base.ExitCodes;
import io.keelmq.client.cli.base.FailureMessages;
import io.keelmq.client.cli.base.Limits;
import io.keelmq.client.cli.base.Session;
import io.keelmq.common.Durations;
import io.keelmq.v1.Code;
import io.keelmq.v1.Topic;
import io.keelmq.v1.TopicType;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A benchmark that creates its topic and sends to it. */
abstract class SendingCommand extends CliCommand {

  static final Duration DEFAULT_TIME = Duration.ofSeconds(10);

  private static final Duration DRAIN = Duration.ofSeconds(30);
  private static final long BUFFER_BYTES = 64L << 20;

  @Mixin BenchScope scope;

  @Option(
      names = "--queues",
      paramLabel = "N",
      defaultValue = "4",
      description = "queues of the topic if it is created; default 4")
  int queues;

  @Option(
      names = "--size",
      paramLabel = "SIZE",
      defaultValue = "1024",
      converter = Converters.Size.class,
      description = "size of a message body, e.g. 1024, 64KiB; default 1024")
  long size;

  void check() {
    scope.check();
    Limits.check("--size", size, 0, 4 << 20);
    Limits.check("--queues", queues, 1, 1_024);
  }

  void createTopic(Session cluster) {
    try {
      cluster
          .admin()
          .createTopic(
              Topic.newBuilder()
                  .setTopic(scope.topic)
                  .setType(TopicType.NORMAL)
                  .setQueues(queues)
                  .build(),
              List.of());
    } catch (RequestRejected e) {
      // A topic with other settings serves as well.
      if (e.code() != Code.TOPIC_EXISTS) {
        throw e;
      }
    }
  }

  LoadRun load(Session cluster, int producers, int inFlight, double perSecond) {
    return new LoadRun(
        new LoadRun.Settings(scope.topic, (int) size, inFlight, perSecond),
        Stream.generate(() -> cluster.openProducer(BUFFER_BYTES, DRAIN)).limit(producers).toList());
  }

  /** Stops sending, and waits for the last receipts. */
  static void drain(LoadRun run) {
    run.drain(DRAIN.toNanos());
  }

  /** Ends the command with an error if a send of a drained run has no receipt. */
  void requireReceipts(LoadRun run, String prefix) {
    Throwable failure = run.firstFailure();
    if (failure != null) {
      throw new CliError(
          FailureMessages.exitCode(failure),
          FailureMessages.code(failure),
          prefix + FailureMessages.line(failure, root().endpoints()),
          failure);
    }
    if (run.pending() > 0) {
      throw new CliError(
          ExitCodes.UNAVAILABLE,
          "OUTCOME_UNKNOWN",
          "some messages had no receipt %s after the last send: see `keelmq cluster status`"
              .formatted(Durations.text(DRAIN)));
    }
  }
}
