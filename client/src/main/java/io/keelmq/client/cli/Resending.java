package io.keelmq.client.cli;

import io.keelmq.client.DeadLetterCopies;
import io.keelmq.client.MessagePlace;
import io.keelmq.client.ReadMessage;
import io.keelmq.client.Receipt;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.Cluster;
import io.keelmq.client.cli.base.ExitCodes;
import io.keelmq.common.Json;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Resends dead letters to their original topics, a bounded number at once. For one thread. */
final class Resending {

  private static final int MAX_IN_FLIGHT = 64;
  private static final int MAX_FAILURES = 100;

  private record Sent(long offset, CompletableFuture<Receipt> receipt) {}

  private final String group;
  private final Optional<String> to;
  private final Cluster.Once once;
  private final ArrayDeque<Sent> inFlight = new ArrayDeque<>();
  private long read;
  private long resent;
  private long duplicates;
  private long failed;
  private long firstFailedOffset;
  private Throwable firstFailure;

  /**
   * @param to target topic; empty: the original topic of each message
   */
  Resending(String group, Optional<String> to, Cluster cluster) {
    this.group = group;
    this.to = to;
    once = cluster.openOnce(DeadLetterCopies.CLIENT_ID);
  }

  /** Returns false after too many failures. */
  boolean send(ReadMessage dead) {
    read++;
    Optional<MessagePlace> source = dead.source();
    String topic = to.or(() -> source.map(MessagePlace::topic)).orElse("");
    if (topic.isEmpty()) {
      failed(
          dead.offset(),
          new CliError(
              ExitCodes.PRECONDITION,
              "PRECONDITION_FAILED",
              "its original topic is unknown or was deleted: choose a topic with --to"));
    } else {
      // Uses the original queue, so that messages of one key stay together.
      OptionalInt queue =
          to.isEmpty() && source.isPresent()
              ? OptionalInt.of(source.get().queue())
              : OptionalInt.empty();
      if (inFlight.size() >= MAX_IN_FLIGHT) {
        settle(inFlight.pollFirst(), Duration.ofMinutes(1));
      }
      try {
        inFlight.addLast(
            new Sent(dead.offset(), once.send(topic, queue, new DeadLetterCopies(group).of(dead))));
      } catch (RuntimeException e) {
        failed(dead.offset(), e);
      }
    }
    return failed < MAX_FAILURES;
  }

  /** Waits for all receipts. */
  void finish(Duration patience) {
    while (!inFlight.isEmpty()) {
      settle(inFlight.pollFirst(), patience);
    }
  }

  long failed() {
    return failed;
  }

  long firstFailedOffset() {
    return firstFailedOffset;
  }

  Optional<Throwable> firstFailure() {
    return Optional.ofNullable(firstFailure);
  }

  Json json() {
    return new Json()
        .put("consumer_group", group)
        .put("read", read)
        .put("resent", resent)
        .put("duplicates", duplicates)
        .put("failed", failed);
  }

  String text() {
    return "read %d, resent %d, duplicates %d, failed %d"
        .formatted(read, resent, duplicates, failed);
  }

  private void settle(Sent sent, Duration patience) {
    try {
      Receipt receipt = sent.receipt().get(patience.toNanos(), TimeUnit.NANOSECONDS);
      if (receipt.duplicate()) {
        duplicates++;
      } else {
        resent++;
      }
    } catch (ExecutionException e) {
      failed(sent.offset(), e.getCause());
    } catch (TimeoutException e) {
      failed(sent.offset(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      failed(sent.offset(), e);
    }
  }

  private void failed(long offset, Throwable why) {
    failed++;
    if (firstFailure == null) {
      firstFailure = why;
      firstFailedOffset = offset;
    }
  }
}
