package io.keelmq.broker.serve.remoting.consume;

import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.LockOwner;
import io.keelmq.broker.state.model.StateRecords.QueueStart;
import io.keelmq.route.QueueChain;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * What one connection has done with a queue. Requests carry no epoch, so the session supplies it:
 * the one in which the client read its offset. After a reset its commits are therefore ignored.
 * Owned by the connection's loop.
 */
final class QueueSession {

  private static final long NONE = -1;

  /**
   * The queue, broker group and topic from which a pull has read. A topic that is created again has
   * another id, or other queues.
   */
  record Origin(int queue, String brokerGroup, long topicId) {}

  final ConsumedQueue at;
  final OffsetSource source = new OffsetSource();
  BroadcastStart.Place broadcast = new BroadcastStart.Place();

  /** Whether the client has asked for its group's offset, which no broadcast consumer does. */
  boolean askedForOffset;

  /** The group's position when the client took the queue, or brought it to this connection. */
  private Optional<ChainPosition> position = Optional.empty();

  /**
   * Completes when all earlier commits of this session are collected; see {@link Offsets#inOrder}.
   * Never fails.
   */
  CompletableFuture<?> waitingCommits = CompletableFuture.completedFuture(null);

  /**
   * The current series of answers to a push consumer of C++ up to 1.2.4; empty for other clients.
   */
  Optional<AnswerRun> run = Optional.empty();

  /**
   * Counts the old C++ client's pulls and reads of its offset. That client waits only for the
   * answer to its latest request.
   */
  int requests;

  /**
   * True if the old C++ client's last pull lacked the filter's version, which push consumers send.
   */
  boolean isOfPullConsumer;

  /** The watch on the queue that the latest pull has used. */
  Optional<QueueWatch> watch = Optional.empty();

  /**
   * True if a request has used this session since {@link Sessions} last searched for an idle one.
   */
  boolean wasUsed;

  /**
   * The lowest offset that this session has stored as the group's lowest pull; see {@link
   * Starts#note}.
   */
  long noted = QueueStart.NO_PULL;

  /** The queue's first offset at the last {@link Starts#noteDeletion}. */
  long notedFirstOffset;

  /** The queue of the chain whose first messages {@link HandOvers} has judged; -1 if none. */
  int judgedQueue = -1;

  /**
   * The group's offset when a pull last found that another cohort owns the queue. Commits up to it
   * only repeat what the owner has committed, and would lower the group's offset.
   */
  long followedOffset = NONE;

  private Optional<Origin> origin = Optional.empty();

  /** The queue is known to reach this offset. */
  private long knownEnd;

  /** Present from the connection's lock until its unlock. */
  Optional<LockOwner> lockOwner = Optional.empty();

  /**
   * The client's epoch in each queue of the chain. A missing queue gets the first epoch that a
   * replica reports.
   */
  private final Map<Integer, Long> epochs = new HashMap<>();

  /** The last commit in each queue of the chain, as an offset of that queue. */
  private final Map<Integer, Long> lastCommits = new HashMap<>();

  private boolean conflicted;
  private boolean pulls;
  private boolean isOfEarlierTopic;
  private boolean hasShownCommit;

  /** True if the group had neither pulled nor committed in this queue when the client arrived. */
  private boolean wasUntouched;

  private Map<Integer, Long> notifiedEpochs = Map.of();
  private long notifiedNanos;

  /**
   * The first offset that the client got after a reset moved its pulls; {@link #movedTo} is the
   * last. Commits outside this range are ignored: they are for messages that the client had fetched
   * earlier, and would undo the reset.
   */
  private long movedFrom = NONE;

  private long movedTo;

  QueueSession(ConsumedQueue at) {
    this.at = at;
  }

  /** The client takes the queue, and keeps no offset from before. */
  void take(ChainPosition found) {
    origin = Optional.empty();
    isOfEarlierTopic = false;
    hasShownCommit = false;
    wasUntouched = false;
    begin(found.epochs());
    goOnIn(found);
  }

  private void goOnIn(ChainPosition found) {
    knownEnd = found.endOffset();
    position = Optional.of(found);
    noted = QueueStart.NO_PULL;
  }

  /**
   * The client uses the queue with an offset that it has not read on this connection. If it has
   * pulled here before, it keeps its epochs: nothing shows whether it has obeyed a reset elsewhere.
   */
  void arrive(ChainPosition found) {
    if (position.isPresent()) {
      return;
    }
    if (pulls) {
      found.epochs().forEach(epochs::putIfAbsent);
    } else {
      begin(found.epochs());
    }
    goOnIn(found);
  }

  Optional<ChainPosition> position() {
    return position;
  }

  void forgetPosition() {
    position = Optional.empty();
  }

  /**
   * Notes the commit in a request. If the group had never read the queue when the client arrived,
   * the first commit above 0 makes the session read the position again: the client may have
   * consumed on another connection since then.
   */
  void showsCommit(long offset) {
    if (offset <= 0 || hasShownCommit) {
      return;
    }
    hasShownCommit = true;
    if (source.isBroughtAlong(Optional.empty())
        && position.filter(ChainPosition::isUntouched).isPresent()) {
      wasUntouched = true;
      forgetPosition();
    }
  }

  /** Whether the group has never read the queue, or had not when the client arrived. */
  boolean findsUntouched(ChainPosition found) {
    return found.isUntouched() || wasUntouched;
  }

  /** Whether the leaders must be asked what has happened before this connection. */
  boolean isNew() {
    return position.isEmpty() && !conflicted;
  }

  /**
   * The client's offsets are from before the last reset, so the next pull or commit reveals that
   * reset.
   */
  void missedReset() {
    position.ifPresent(
        found ->
            found.epochs().forEach((queue, epoch) -> epochs.put(queue, Math.max(0, epoch - 1))));
  }

  long epoch(int queue) {
    return epochs.getOrDefault(queue, 0L);
  }

  Optional<Origin> origin() {
    return origin;
  }

  void read(Origin from) {
    if (origin.isEmpty() || !origin.get().equals(from)) {
      origin = Optional.of(from);
    }
    isOfEarlierTopic = false;
    wasUntouched = false;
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
    followedOffset = NONE;
  }

  /** The group is of kind lease. If it is converted, the client must get the group's offset. */
  void conflicted() {
    begin(Map.of());
    conflicted = true;
  }

  boolean isConflicted() {
    return conflicted;
  }

  /** Whether a replica reports another epoch than the client's, which may mean a reset. */
  boolean differsFrom(int queue, long reported) {
    if (conflicted) {
      return true;
    }
    Long known = epochs.putIfAbsent(queue, reported);
    return known != null && known != reported;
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
    position = Optional.of(confirmed);
    return confirmed.committed();
  }

  /** Whether the client must be notified of the reset with these epochs. It is true only once. */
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
    noted = QueueStart.NO_PULL;
    movedBack(offset);
  }

  /**
   * Ignores commits until one lies between this offset and the highest one that is answered later.
   */
  void movedBack(long offset) {
    movedFrom = offset;
    movedTo = offset;
  }

  /** Whether a client that cannot seek may have missed the answer that moved it. */
  boolean isBeyondMove(long offset) {
    return movedFrom != NONE && offset > movedTo;
  }

  /** Notes a pull whose offset the application has not chosen. Stale commits stay ignored. */
  void pulledInDoubt() {
    pulls = true;
  }

  void pulled(long offset) {
    pulls = true;
    if (!isSinceMove(offset)) {
      // The application has chosen another offset.
      movedFrom = NONE;
    }
  }

  /** Whether the answers of this session have led the client to an offset. */
  boolean hasReached(long offset) {
    return offset <= movedTo;
  }

  void answered(long nextOffset) {
    movedTo = Math.max(movedTo, nextOffset);
    source.answered(nextOffset);
  }

  /**
   * Notes that the client's offset is from a deleted topic of this name: the client has a commit,
   * although its group has never read this queue.
   */
  void readEarlierTopic() {
    isOfEarlierTopic = true;
  }

  boolean isOfEarlierTopic() {
    return isOfEarlierTopic;
  }

  /**
   * The highest offset at which a client with an offset of a deleted topic can continue without
   * skipping a message that the group has not consumed.
   */
  long safeOffset() {
    return isOfEarlierTopic ? position.map(it -> it.committed().orElse(0)).orElse(0L) : 0;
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
        || offset <= followedOffset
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

  /** Whether this offset was the last commit in each link. */
  boolean hasCommitted(QueueChain chain, long offset) {
    for (QueueChain.Link link : chain.links()) {
      if (link.start() < link.end()
          && lastCommits.getOrDefault(link.queue(), NONE) != link.nearest(offset)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Forgets that this offset was committed, so that a repeat is stored. Returns whether it was the
   * last commit.
   */
  boolean forget(QueueChain.Link link, long offset) {
    return lastCommits.remove(link.queue(), link.nearest(offset));
  }

  void forget(QueueChain.Link link) {
    lastCommits.remove(link.queue());
  }

  private boolean isSinceMove(long offset) {
    return movedFrom == NONE || (offset >= movedFrom && offset <= movedTo);
  }
}
