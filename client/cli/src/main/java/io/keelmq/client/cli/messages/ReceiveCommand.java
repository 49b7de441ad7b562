package io.keelmq.client.cli.messages;

import io.keelmq.client.ConsumedMessage;
import io.keelmq.client.Consumer;
import io.keelmq.client.LeaseLost;
import io.keelmq.client.MessagesTrimmed;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.FailureMessages;
import io.keelmq.client.cli.base.Limits;
import io.keelmq.client.cli.base.MessageWriter;
import io.keelmq.client.cli.base.Output;
import io.keelmq.client.cli.base.TopicOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code keelmq receive}. */
@Command(
    name = "receive",
    description = {
      "Receives messages for a consumer group of kind lease, prints them, and acknowledges what"
          + " was printed."
    })
public final class ReceiveCommand extends CliCommand {
  private static final int MAX_MESSAGES = 10_000;

  /** The longest delay until a stop request is noticed. */
  private static final Duration POLL = Duration.ofMillis(200);

  @Mixin TopicOption topic;

  @Option(
      names = "--group",
      paramLabel = "GROUP",
      required = true,
      description = "created with default settings if missing")
  String group;

  @Option(
      names = "--max",
      paramLabel = "N",
      defaultValue = "1",
      description = "stop after this many messages, 1 to 10000; default 1")
  int max;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      defaultValue = "20s",
      description = "stop after this time with the messages received so far; default 20s")
  Duration wait;

  @Option(
      names = "--no-ack",
      description =
          "do not acknowledge: the messages are redelivered after the command ends, and this counts as a failed attempt")
  boolean noAck;

  @Option(
      names = "--tags",
      paramLabel = "A||B",
      defaultValue = "",
      description =
          "only messages with one of these tags; other consumers of the group may get the rest. For"
              + " a while after the command ends, such messages wait for this filter: see `group"
              + " show`")
  String tags;

  @Option(names = "--raw", description = "print only bodies, one per line")
  boolean raw;

  @Override
  protected void run() {
    Limits.check("--max", max, 1, MAX_MESSAGES);
    Limits.checkTime("--wait", wait);
    if (raw && json()) {
      throw CliError.usage("--raw prints only bodies: leave out -o json");
    }
    var form = MessageWriter.Form.of(this, raw);
    // Leases no more messages than will be printed, as far as the broker can tell.
    try (Consumer receiver =
        client()
            .consumer()
            .group(group)
            .topic(topic.name)
            .tags(tags)
            .maxInFlight(max)
            .onTrimmed(this::lost)
            .open()) {
      receive(receiver, new MessageWriter(out(), form));
    } catch (Output.ReaderGone e) {
      // A reader such as `head -1` has closed the pipe. Messages that were not printed are
      // released.
    }
  }

  private void lost(MessagesTrimmed range) {
    root().report(FailureMessages.oneLine(range.getMessage()), range.code().name());
  }

  private void receive(Consumer receiver, MessageWriter writer) {
    long deadline = console().nanos().getAsLong() + wait.toNanos();
    var acks = new ArrayList<CompletableFuture<Void>>();
    var failed = new ArrayList<ConsumedMessage>();
    int left = max;
    boolean timeLeft = true;
    while (left > 0 && timeLeft && !console().stop().requested()) {
      Duration rest = Duration.ofNanos(Math.max(0, deadline - console().nanos().getAsLong()));
      timeLeft = !rest.isZero();
      List<ConsumedMessage> batch = receiver.receive(left, rest.compareTo(POLL) < 0 ? rest : POLL);
      for (ConsumedMessage each : batch) {
        write(writer, each);
      }
      // Flush before the acks: a message may be printed twice, but none is missing.
      out().flush();
      if (noAck) {
        failed.addAll(batch);
      } else {
        batch.forEach(each -> acks.add(each.ack()));
      }
      left -= batch.size();
    }
    // Only at the end, or this command would get them again.
    failed.forEach(each -> acks.add(fail(each)));
    await(acks);
  }

  /** In a FIFO group, the later messages of a message group go back with its first one. */
  private static CompletableFuture<Void> fail(ConsumedMessage message) {
    return message
        .nack(Duration.ZERO, "keelmq receive --no-ack")
        .exceptionallyCompose(failure ->
            failure instanceof LeaseLost || failure.getCause() instanceof LeaseLost
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.failedFuture(failure));
  }

  private void write(MessageWriter writer, ConsumedMessage leased) {
    writer.write(
        leased,
        new MessageWriter.Extra(
            "ATTEMPT",
            7,
            Integer.toString(leased.attempt()),
            json -> json.put("consumer_group", group).put("attempt", leased.attempt())));
  }

  private void await(List<CompletableFuture<Void>> acks) {
    int failed = 0;
    Throwable first = null;
    long deadline = System.nanoTime() + root().timeout().toNanos();
    for (CompletableFuture<Void> ack : acks) {
      try {
        ack.get(Math.max(0, deadline - System.nanoTime()), TimeUnit.NANOSECONDS);
      } catch (ExecutionException e) {
        failed++;
        first = first == null ? e.getCause() : first;
      } catch (TimeoutException e) {
        throw CliError.outcomeUnknown(
            "printed messages were not acknowledged in time and may be redelivered: see `keelmq"
                + " cluster status`");
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
    if (first != null) {
      throw failure(
          failed
              + " printed messages were not acknowledged and may be redelivered, the first one: ",
          first);
    }
  }
}
