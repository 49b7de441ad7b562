package io.keelmq.client.cli.messages;

import io.keelmq.client.ReadMessage;
import io.keelmq.client.Reader;
import io.keelmq.client.StartAt;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.Converters;
import io.keelmq.client.cli.base.Limits;
import io.keelmq.client.cli.base.MessageWriter;
import io.keelmq.client.cli.base.Output;
import io.keelmq.client.cli.base.TopicOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code keelmq read}. */
@Command(
    name = "read",
    description = "Prints the messages of a topic, in offset order within each queue.")
public final class ReadCommand extends CliCommand {
  private static final int MAX_POLL = 1_024;

  /** The longest delay until a stop request is noticed. */
  private static final Duration POLL = Duration.ofMillis(200);

  private static final Duration COMMIT_EVERY = Duration.ofSeconds(1);

  @Mixin TopicOption topic;

  @Option(
      names = "--from",
      paramLabel = "PLACE",
      description =
          "earliest (default), latest, an offset, a time like 2026-01-31T12:00:00Z, or -5m for five"
              + " minutes ago")
  String from;

  @Option(
      names = "--queue",
      paramLabel = "N",
      description = "only this queue; may be repeated; default: all")
  List<Integer> queues = new ArrayList<>();

  @Option(names = "--max", paramLabel = "N", description = "stop after this many messages")
  Long max;

  @Option(names = "--follow", description = "wait for new messages at the end; stop with Ctrl-C")
  boolean follow;

  @Option(
      names = "--group",
      paramLabel = "GROUP",
      description =
          "start at the committed offsets of this consumer group, and commit what was printed")
  String group;

  @Option(names = "--raw", description = "print only bodies, one per line")
  boolean raw;

  @Override
  protected void run() {
    if (max != null) {
      Limits.check("--max", max, 1, Long.MAX_VALUE);
    }
    if (raw && json()) {
      throw CliError.usage("--raw prints only bodies: leave out -o json");
    }
    for (int queue : queues) {
      if (queue < 0) {
        throw CliError.usage("--queue " + queue + ": queues count from 0");
      }
    }
    StartAt place =
        from == null ? StartAt.earliest() : Converters.startAt("--from", from, console().clock());
    StartAt start = group == null ? place : StartAt.committed(group, place);
    // A commit covers everything polled, so with --max a poll must not return more than is printed.
    int maxPoll = group != null && max != null ? 1 : MAX_POLL;
    var form = MessageWriter.Form.of(this, raw);
    try {
      Reader.Builder reading =
          client().reader(topic.name).queues(queues).from(start).follow(follow).maxPoll(maxPoll);
      try (Reader source = reading.open()) {
        read(source, new MessageWriter(out(), form));
      }
    } catch (Output.ReaderGone e) {
      // A reader such as `head -1` has closed the pipe, which is not an error.
    }
  }

  private void read(Reader source, MessageWriter writer) {
    long left = max == null ? Long.MAX_VALUE : max;
    boolean uncommitted = false;
    var interruptions = new ReadInterruptions(follow, root()::report);
    Instant committedAt = console().clock().instant();
    while (left > 0 && !console().stop().requested()) {
      List<ReadMessage> messages = interruptions.survive(() -> source.poll(POLL));
      if (messages.isEmpty() && source.atEnd()) {
        break;
      }
      for (ReadMessage message : messages) {
        if (left == 0) {
          break;
        }
        writer.write(message);
        left--;
        uncommitted = true;
      }
      if (follow) {
        // With --follow the reader waits for each message.
        out().flush();
      }
      Instant now = console().clock().instant();
      if (uncommitted && group != null && !now.isBefore(committedAt.plus(COMMIT_EVERY))) {
        commit(source);
        uncommitted = false;
        committedAt = now;
      }
    }
    out().flush();
    if (uncommitted && group != null) {
      commit(source);
    }
  }

  /** Flushes before the commit: a message may be printed twice, but none is missing. */
  private void commit(Reader source) {
    out().flush();
    source.commitSync(group);
  }
}
