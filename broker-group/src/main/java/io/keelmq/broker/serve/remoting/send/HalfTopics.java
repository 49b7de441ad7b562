package io.keelmq.broker.serve.remoting.send;

import io.keelmq.broker.serve.remoting.RemotingContext;
import io.keelmq.broker.serve.remoting.RemotingErrors;
import io.keelmq.remoting.Connection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Finds the topic of a {@link HalfAddress}, first among those that a connection has used.
 * Thread-safe.
 */
final class HalfTopics {

  private static final int MAX_TOPICS = 64;

  private final Map<Integer, String> byHash = new ConcurrentHashMap<>();

  static HalfTopics of(Connection connection) {
    return connection.attachment(HalfTopics.class, HalfTopics::new);
  }

  void add(String topic) {
    if (byHash.size() >= MAX_TOPICS) {
      byHash.clear();
    }
    byHash.put(HalfAddress.hash(topic), topic);
  }

  /** The result is empty if no topic has the hash, or several have it. */
  CompletableFuture<Optional<String>> find(RemotingContext context, int hash) {
    String known = byHash.get(hash);
    if (known != null) {
      return CompletableFuture.completedFuture(Optional.of(known));
    }
    var mayReadRows = new CompletableFuture<Void>();
    CompletableFuture<Optional<String>> found = mayReadRows.thenApply(now -> search(context, hash));
    context
        .port()
        .call(
            () -> mayReadRows.complete(null),
            full -> found.completeExceptionally(RemotingErrors.of(full)));
    return found;
  }

  private Optional<String> search(RemotingContext context, int hash) {

    List<String> matches =
        context.groups().topicNames().stream()
            .filter(topic -> HalfAddress.hash(topic) == hash)
            .toList();
    if (matches.size() != 1) {
      return Optional.empty();
    }
    add(matches.get(0));
    return Optional.of(matches.get(0));
  }
}
