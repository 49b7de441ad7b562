package io.keelmq.broker.serve.remoting.consume;

import io.keelmq.broker.serve.offsets.OffsetCalls;
import io.keelmq.broker.serve.remoting.RemotingContext;
import io.keelmq.remoting.Connection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Finds where a consumer must go on whose offset is a fallback; see {@link OffsetSource}. The
 * result is never after the client's choice, so a consumer can still start at the first message or
 * at an earlier time. Runs on the loops of the connections.
 */
record Starts(RemotingContext context, QueueLookup queues, QueueBounds bounds, Offsets offsets) {

  /** Empty while a broadcast consumer has not pulled queue 0, which shows when it has started. */
  Optional<CompletableFuture<Long>> find(
      Connection connection, QueueSession session, Pulls.Query query) {
    ConsumedQueue at = query.at();
    if (query.tracked()) {
      return Optional.of(
          queues
              .position(at, true)
              .thenComposeAsync(
                  position -> ofMember(connection, session, position, query.offset()),
                  connection.loop()));
    }
    QueueSession first = Sessions.of(connection).at(new ConsumedQueue(at.group(), at.topic(), 0));
    return first.source.startMillis().stream()
        .mapToObj(millis -> notAfter(at, millis, query.offset()))
        .findFirst();
  }

  /** The start in a queue without an offset becomes the group's offset there. */
  private CompletableFuture<Long> ofMember(
      Connection connection, QueueSession session, ChainPosition position, long chosen) {
    session.take(position);
    if (position.committed().isPresent() || position.links().isEmpty()) {
      return CompletableFuture.completedFuture(
          Math.min(chosen, position.committed().orElse(position.firstOffset())));
    }
    return withoutOffset(session.at, position, chosen)
        .thenComposeAsync(
            start ->
                offsets
                    .store(connection, session, Math.max(start, position.firstOffset()))
                    .thenApply(stored -> start),
            connection.loop());
  }

  private CompletableFuture<Long> withoutOffset(
      ConsumedQueue at, ChainPosition position, long chosen) {
    if (chosen <= position.firstOffset()) {
      return CompletableFuture.completedFuture(chosen);
    }
    long youngMillis = context.options().youngQueue().toMillis();
    return new OffsetCalls(context.groups())
        .startMillis(at.group(), at.topic(), position.links().keySet(), context.port().nanoClock())
        .thenCompose(
            millis ->
                position.isYoung(millis - youngMillis)
                    ? CompletableFuture.completedFuture(0L)
                    : notAfter(at, millis, chosen));
  }

  private CompletableFuture<Long> notAfter(ConsumedQueue at, long millis, long chosen) {
    return bounds.offsetAt(at, millis).thenApply(start -> Math.min(start, chosen));
  }
}
