package io.keelmq.broker.serve.remoting.consume;

import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.LockOwner;
import io.keelmq.route.QueueChain;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What one connection has done with a queue. Requests carry no epoch, so the session supplies it:
 * the one in which the client read its offset. After a reset its commits are therefore ignored.
 * Owned by the connection's loop.
 */
final class QueueSession {

  private static final long NONE = -1;

  /** Where a pull has read. A topic that is created again has another id, or other queues. */
  record Origin(int queue, String brokerGroup, long topicId) {}

  final ConsumedQueue at;
  final OffsetSource source = new OffsetSource();

  private Optional<Origin> origin = Optional.empty();

  /** The queue is known to reach this offset. */
  private long knownEnd;

  /** Present from the connection's lock until its unlock. */
  Optional<LockOwner> lockOwner = Optional.empty();

  /** By the queues of the chain. One that is missing gets the first epoch that is reported. */
  private final Map<Integer, Long> epochs = new HashMap<>();

  /** By the queues of the chain, in their own offsets. */
  private final Map<Integer, Long> lastCommits = new HashMap<>();

  private boolean conflicted;
  private boolean pulls;
  private Map<Integer, Long> notifiedEpochs = Map.of();
  private long notifiedNanos;

  /**
   * The offsets that a client was given since a reset moved its pulls. It may still commit messages
   * that it had fetched earlier, and those must not undo the reset.
   */
  private long movedFrom = NONE;

  private long movedTo;

  QueueSession(ConsumedQueue at) {
    this.at = at;
  }

  /** The client takes the queue, and keeps no offset from before. */
  void take(ChainPosition position) {
    begin(position.epochs());
    origin = Optional.empty();
    knownEnd = position.endOffset();
  }

  Optional<Origin> origin() {
    return origin;
  }

  void read(Origin from) {
    origin = Optional.of(from);
  }

  void reaches(long offset) {
    knownEnd = Math.max(knownEnd, offset);
  }

  /**
   * Whether a commit can go to all links. The last link skips an offset beyond its end, but the
   * earlier ones would count as consumed.
   */
  boolean mayCommit(QueueChain chain, long offset) {
    return chain.links().size() == 1 || offset <= Math.max(knownEnd, chain.last().start());
  }

  /** The client has read the group's offset, or goes on with its own in another epoch. */
  void begin(Map<Integer, Long> newEpochs) {
    epochs.clear();
    epochs.putAll(newEpochs);
    lastCommits.clear();
    conflicted = false;
    movedFrom = NONE;
  }

  /** The group is of kind lease. If it is converted, the client must get the group's offset. */
  void conflicted() {
    begin(Map.of());
    conflicted = true;
  }

  boolean isConflicted() {
    return conflicted;
  }

  /** Whether an epoch that a replica has reported may be that of a reset. */
  boolean differsFrom(int queue, long reported) {
    return conflicted || epochs.computeIfAbsent(queue, first -> reported) != reported;
  }

  boolean differsFrom(Map<Integer, Long> reported) {
    return reported.entrySet().stream()
        .anyMatch(link -> differsFrom(link.getKey(), link.getValue()));
  }

  /** Returns the offset to which the group was reset since the client read its own, if it was. */
  OptionalLong resetIn(ChainPosition confirmed) {
    if (!differsFrom(confirmed.epochs())) {
      return OptionalLong.empty();
    }
    // The epoch falls when the topic or the group is deleted.
    boolean hasRisen =
        confirmed.epochs().entrySet().stream()
            .anyMatch(link -> link.getValue() > epochs.getOrDefault(link.getKey(), Long.MAX_VALUE));
    if (confirmed.committed().isEmpty() || (!hasRisen && !conflicted)) {
      begin(confirmed.epochs());
      return OptionalLong.empty();
    }
    return confirmed.committed();
  }

  /** Returns true once for each reset. */
  boolean notifies(Map<Integer, Long> ofEpochs, long nowNanos) {
    if (notifiedEpochs.equals(ofEpochs)) {
      return false;
    }
    notifiedEpochs = ofEpochs;
    notifiedNanos = nowNanos;
    return true;
  }

  boolean wasNotifiedBefore(Map<Integer, Long> ofEpochs, long nanos) {
    return notifiedEpochs.equals(ofEpochs) && notifiedNanos - nanos < 0;
  }

  /** A pull is answered with the offset of a reset. */
  void moved(Map<Integer, Long> newEpochs, long offset) {
    begin(newEpochs);
    knownEnd = offset;
    movedBack(offset);
  }

  /** Commits count again when they are among the offsets that the client gets from here on. */
  void movedBack(long offset) {
    movedFrom = offset;
    movedTo = offset;
  }

  void pulled(long offset) {
    pulls = true;
    if (!isSinceMove(offset)) {
      // The application has chosen another offset.
      movedFrom = NONE;
    }
  }

  void answered(long nextOffset) {
    movedTo = Math.max(movedTo, nextOffset);
    source.answered(nextOffset);
  }

  boolean pulls() {
    return pulls;
  }

  /**
   * Returns what is to be stored in a link for a client's commit; empty if it is unchanged or
   * stale.
   */
  Optional<Command.Commit> commit(QueueChain.Link link, long offset) {
    long inLink = link.nearest(offset);
    if (inLink == lastCommits.getOrDefault(link.queue(), NONE)
        || !isSinceMove(offset)
        || conflicted) {
      return Optional.empty();
    }
    movedFrom = NONE;
    lastCommits.put(link.queue(), inLink);
    return Optional.of(
        new Command.Commit(
            link.queue(),
            inLink,
            epochs.getOrDefault(link.queue(), Command.Commit.ANY_EPOCH),
            origin
                .filter(it -> it.queue() == link.queue())
                .map(Origin::topicId)
                .orElse(Command.Commit.ANY_TOPIC)));
  }

  /** The next commit of this offset does not count as unchanged. Returns whether it would have. */
  boolean forget(QueueChain.Link link, long offset) {
    return lastCommits.remove(link.queue(), link.nearest(offset));
  }

  private boolean isSinceMove(long offset) {
    return movedFrom == NONE || (offset >= movedFrom && offset <= movedTo);
  }
}
