package io.keelmq.broker.serve.remoting.consume;

import io.keelmq.broker.serve.offsets.OffsetCalls;
import io.keelmq.broker.serve.remoting.members.ClientDirectory;
import io.keelmq.broker.serve.remoting.members.Member;
import io.keelmq.remoting.Connection;
import io.keelmq.v1.FetchResponse;
import io.keelmq.v1.ReadBatch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * Gives a retry only to members that subscribe to its topic. Members with different topics all read
 * the group's retry queue, which has one committed offset. So a pull reserves the retries that it
 * leaves out, and a commit closes those that its connection has got. If a connection is lost in
 * between, a reserved retry comes again. Thread-safe.
 */
record RetryReaders(OffsetCalls calls, ClientDirectory members, OwedSendBacks owed) {

  /** The retries that one connection has got and not committed. Its lock guards the fields. */
  private static final class Delivered {
    private static final int MAX_OFFSETS = 16_384;

    private final Map<ConsumedQueue, TreeSet<Long>> byQueue = new HashMap<>();
    private int size;

    synchronized void add(ConsumedQueue at, long offset) {
      if (size < MAX_OFFSETS && byQueue.computeIfAbsent(at, first -> new TreeSet<>()).add(offset)) {
        size++;
      }
    }

    synchronized List<Long> take(ConsumedQueue at, long fromOffset, long toOffset) {
      TreeSet<Long> all = byQueue.get(at);
      if (all == null) {
        return List.of();
      }
      List<Long> taken = List.copyOf(all.subSet(fromOffset, toOffset));
      taken.forEach(all::remove);
      size -= taken.size();
      if (all.isEmpty()) {
        byQueue.remove(at);
      }
      return taken;
    }
  }

  /** The part of any read that a connection gets. */
  CompletableFuture<FetchResponse> select(
      Connection connection, ConsumedQueue at, FetchResponse found) {
    if (!found.getProgress().getMarksRetries()) {
      return CompletableFuture.completedFuture(found);
    }
    Delivered delivered = connection.attachment(Delivered.class, Delivered::new);
    // Until its heartbeat arrives, a connection gets all retries.
    Optional<Member> member = members.member(connection, at.group()).filter(Member::isPush);
    FetchResponse.Builder own = found.toBuilder().clearBatches();
    var others = new ArrayList<Long>();
    for (ReadBatch retry : found.getBatchesList()) {
      long offset = retry.getFirstOffset();
      if (member.map(known -> wants(known, retry.getSource().getTopic())).orElse(true)) {
        own.addBatches(retry);
        delivered.add(at, offset);
      } else {
        others.add(offset);
        // An earlier response may have been too small for it.
        delivered.take(at, offset, offset + 1);
      }
    }
    return calls
        .markRetries(at.group(), at.queue(), others, false)
        .thenApply(reserved -> own.build());
  }

  /** A client commits an offset of any queue. The result never fails. */
  CompletableFuture<Void> committed(Connection connection, ConsumedQueue at, long offset) {
    if (!QueueLookup.isRetries(at.topic()) || owed.hasAny(at.group(), at.topic(), at.queue())) {
      return CompletableFuture.completedFuture(null);
    }
    Delivered delivered = connection.attachment(Delivered.class, Delivered::new);
    List<Long> consumed = delivered.take(at, 0, Math.max(0, offset));
    return calls
        .markRetries(at.group(), at.queue(), consumed, true)
        .exceptionally(
            failure -> {
              consumed.forEach(again -> delivered.add(at, again));
              return null;
            });
  }

  /** Any member gets a client's own copy, whose topic the application may have changed. */
  private static boolean wants(Member member, String source) {
    return source.isEmpty()
        || QueueLookup.isRetries(source)
        || member.subscriptions().containsKey(source);
  }
}
