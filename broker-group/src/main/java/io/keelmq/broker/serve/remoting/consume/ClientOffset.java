package io.keelmq.broker.serve.remoting.consume;

import io.keelmq.broker.serve.remoting.consume.OffsetState.Event;
import io.keelmq.broker.serve.remoting.consume.Sessions.Lookup;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.StateRecords.QueueStart;
import io.keelmq.route.QueueChain;
import io.keelmq.v1.log.SetOffsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The state machine for a client's offset in one queue on one connection; {@link OffsetState} has
 * its table. It decides whether a pull's offset is a <i>fallback</i>, which the client has chosen
 * by its {@code consumeFromWhere} for lack of a stored offset, and whether a commit counts.
 *
 * <p>Requests carry no epoch, so this class supplies the one in which the client read its offset.
 * After a reset, the client's commits are therefore ignored. Owned by the connection's loop.
 */
final class ClientOffset {

  private static final long NONE = -1;

  /** A restore acts like a reset, also in the first epoch. No commit with this epoch counts. */
  private static final long BEFORE_FIRST_EPOCH = Long.MIN_VALUE;

  /**
   * The queue, broker group and topic from which a pull has read. A topic that is created again has
   * another id, or other queues.
   */
  record Origin(int queue, String brokerGroup, long topicId) {}

  private OffsetState state = OffsetState.BROUGHT;

  // What the client has requested, and what it has got.
  private boolean hasAsked;
  private boolean hasPulled;
  private boolean hasShownCommit;
  private Optional<Lookup> lastLookup = Optional.empty();
  private long lastLitePull = NONE;
  private long nextOffset = NONE;

  /** The highest offset that it has got or requested. A late request does not exceed it. */
  private long highest = NONE;

  /** The fallback that the client has chosen on another connection. */
  private OptionalLong chosenElsewhere = OptionalLong.empty();

  /** The group's position when the client took the queue, or brought it to this connection. */
  private Optional<ChainPosition> position = Optional.empty();

  /** True if the group had neither pulled nor committed in this queue when the client arrived. */
  private boolean wasUntouched;

  /** True if the client's offset is from a deleted topic of this name. */
  private boolean isOfEarlierTopic;

  private Optional<Origin> origin = Optional.empty();

  /** The queue is known to reach this offset. */
  private long knownEnd;

  /** The client's epoch in each queue of the chain, or else the first that a replica reports. */
  private final Map<Integer, Long> epochs = new HashMap<>();

  /** The last commit in each queue of the chain, as an offset of that queue. */
  private final Map<Integer, Long> lastCommits = new HashMap<>();

  private boolean isConflicted;

  /**
   * The first offset that the client got after the broker moved it; {@link #movedTo} is the last.
   * Commits outside this range are ignored: they are for messages that the client had fetched
   * earlier, and would undo the move.
   */
  private long movedFrom = NONE;

  private long movedTo;
  private long followedOffset = NONE;

  // What the broker has reported to the client and to the leader, so that it does that once.
  private Map<Integer, Long> notifiedEpochs = Map.of();
  private long notifiedNanos;
  private long notedPull = QueueStart.NO_PULL;

  // The client takes the queue.

  /** The client asks for its group's offset, which no broadcast consumer does. */
  void asked() {
    hasAsked = true;
    on(Event.ASK);
  }

  boolean hasAsked() {
    return hasAsked;
  }

  /** The client takes the queue, and keeps no offset from before. */
  void take(ChainPosition found) {
    origin = Optional.empty();
    isOfEarlierTopic = false;
    hasShownCommit = false;
    wasUntouched = false;
    begin(found.epochs());
    continueIn(found);
  }

  /** The client gets its group's offset. */
  void got(long offset) {
    highest = Math.max(highest, offset);
    on(Event.ACCEPT);
  }

  /** The client has read the group's offset, or continues with its own in another epoch. */
  void begin(Map<Integer, Long> newEpochs) {
    epochs.clear();
    epochs.putAll(newEpochs);
    lastCommits.clear();
    isConflicted = false;
    movedFrom = NONE;
    followedOffset = NONE;
  }

  /** The group is of kind lease. If it is converted, the client must get the group's offset. */
  void conflicted() {
    begin(Map.of());
    isConflicted = true;
  }

  boolean isConflicted() {
    return isConflicted;
  }

  // The client brings its offset from another connection.

  /** Whether the leaders must be asked what has happened before this connection. */
  boolean needsPosition() {
    return position.isEmpty() && !isConflicted;
  }

  /**
   * The client uses the queue with an offset that it has not read on this connection. If it has
   * pulled here before, it keeps its epochs: nothing shows whether it has obeyed a reset elsewhere.
   */
  void arrive(ChainPosition found) {
    if (position.isPresent()) {
      return;
    }
    if (hasPulled) {
      found.epochs().forEach(epochs::putIfAbsent);
    } else {
      begin(found.epochs());
    }
    continueIn(found);
  }

  Optional<ChainPosition> position() {
    return position;
  }

  /** Whether the client has got this offset on another connection, unless it called seek. */
  boolean isFromElsewhere(long offset) {
    return hasPulled && offset > highest && state.isKnown();
  }

  /** The client has read on at another broker, so it gets the checks of a new connection. */
  void returned() {
    on(Event.RETURN);
    position = Optional.empty();
  }

  /**
   * Notes the commit in a request. If the group had never read the queue when the client arrived,
   * the first commit above 0 makes the broker read the position again: the client may have consumed
   * on another connection since then.
   */
  void showsCommit(long offset) {
    if (offset <= 0 || hasShownCommit) {
      return;
    }
    hasShownCommit = true;
    if (state == OffsetState.BROUGHT && position.filter(ChainPosition::isUntouched).isPresent()) {
      wasUntouched = true;
      position = Optional.empty();
    }
  }

  /** Whether a request must be checked against the position on arrival. A seek needs no check. */
  boolean isBroughtAlong(Optional<Lookup> lookup) {
    return state == OffsetState.BROUGHT && position.isPresent() && !Lookup.isSeek(lookup);
  }

  /**
   * Checks a pull whose offset {@linkplain #isBroughtAlong is brought along}.
   *
   * @param commit above 0 if the pull has one, as only those of push consumers have
   * @param isPush whether a heartbeat has announced a push consumer
   */
  void checkBroughtPull(long offset, long commit, boolean isPush) {
    ChainPosition found = position.orElseThrow();
    boolean commits = commit > 0;
    if (found.isResetFrom(offset, isPush || commits)
        || (commits && found.isResetFrom(commit, true))) {
      missedReset(found);
    } else if (commits && (found.isUntouched() || wasUntouched)) {
      isOfEarlierTopic = true;
    } else if (found.committed().isEmpty() && found.awaitsPull()) {
      chosenElsewhere = OptionalLong.of(offset);
      on(Event.ASK);
    }
  }

  /** Checks a commit that is brought along, and returns whether it is from before a reset. */
  boolean commitMissesReset(long commit, boolean mayBePush, boolean isPush) {
    ChainPosition found = position.orElseThrow();
    if (!found.isResetFrom(commit, mayBePush)) {
      return false;
    }
    missedReset(found);
    if (!isPush) {
      // The next commit asks again, because a client that only commits is never moved by a pull.
      position = Optional.empty();
    }
    return true;
  }

  /** Whether a commit that is brought along is for messages that the group has never read. */
  boolean commitIsOfEarlierTopic(long commit) {
    ChainPosition found = position.orElseThrow();
    return (found.isUntouched() || wasUntouched) && commit > found.committed().orElse(0);
  }

  // The client pulls.

  /**
   * Java's lite pull consumer forgets a {@code seek} if the next pull fails, but keeps an offset
   * that it gets in an answer. Returns true for the first pull from an offset that no answer has
   * named, so that the caller can confirm it with an empty answer.
   */
  boolean isUnconfirmed(long offset) {
    boolean isNew = offset != nextOffset && offset != lastLitePull;
    lastLitePull = offset;
    return isNew;
  }

  /** Whether a client that cannot seek may have missed the answer that moved it. */
  boolean isBeyondMove(long offset) {
    return movedFrom != NONE && offset > movedTo;
  }

  /** The client may have missed an answer, so an earlier check of its offset does not count. */
  void doubt() {
    on(Event.DOUBT);
  }

  /** Notes a pull and the lookup before it, and returns whether its offset is a fallback. */
  boolean pulled(Pulls.Reader reader, long offset, Optional<Lookup> lookup) {
    hasPulled = true;
    highest = Math.max(highest, offset);
    if (reader != Pulls.Reader.MEMBER_IN_DOUBT && !isSinceMove(offset)) {
      // The application has chosen another offset.
      movedFrom = NONE;
    }
    if (offset != nextOffset || !lookup.equals(lastLookup)) {
      on(Event.JUMP);
    }
    lastLookup = lookup;
    boolean isFallback =
        !state.isChecked()
            && offset >= 0
            && switch (reader) {
              case MEMBER_WITHOUT_OFFSET, MEMBER_IN_DOUBT -> true;
              case MEMBER -> state == OffsetState.ASKED && wasChosen(offset, lookup);
              case OTHER -> false;
            };
    if (!isFallback) {
      on(Event.ACCEPT);
    }
    return isFallback;
  }

  boolean hasPulled() {
    return hasPulled;
  }

  /** {@link Starts} has found the offset at which the client continues instead of a fallback. */
  void checked(long start) {
    highest = Math.max(highest, start);
    on(Event.CHECK);
  }

  /** Notes from where a pull has read, and the end of the queue that it has found. */
  void read(Origin from, long endOffset) {
    if (origin.isEmpty() || !origin.get().equals(from)) {
      origin = Optional.of(from);
    }
    isOfEarlierTopic = false;
    wasUntouched = false;
    reaches(endOffset);
  }

  Optional<Origin> origin() {
    return origin;
  }

  boolean isOfEarlierTopic() {
    return isOfEarlierTopic;
  }

  /** The highest offset at which a client of a deleted topic skips no unconsumed message. */
  long safeOffset() {
    return isOfEarlierTopic ? position.map(it -> it.committed().orElse(0)).orElse(0L) : 0;
  }

  /** The answer to a pull names the next offset, and commits up to it count. */
  void answered(long next) {
    movedTo = Math.max(movedTo, next);
    sentTo(next);
  }

  /** An answer names the next offset. */
  void sentTo(long next) {
    nextOffset = next;
    highest = Math.max(highest, next);
  }

  /** Whether the answers on this connection have led the client to an offset. */
  boolean hasReached(long offset) {
    return offset <= movedTo;
  }

  /** Whether {@link Starts#note} has yet to store a pull from this offset or a lower one. */
  boolean mustNotePull(long offset) {
    return offset >= 0 && offset < notedPull && position.isPresent();
  }

  void notedPull(long offset) {
    notedPull = offset;
  }

  // The group is reset.

  long epoch(int queue) {
    return epochs.getOrDefault(queue, 0L);
  }

  /** Whether a replica reports another epoch than the client's, which may mean a reset. */
  boolean differsFrom(int queue, long reported) {
    if (isConflicted) {
      return true;
    }
    Long known = epochs.putIfAbsent(queue, reported);
    return known != null && known != reported;
  }

  /** Returns the offset to which the group was reset since the client read its own, if it was. */
  OptionalLong resetIn(ChainPosition confirmed) {
    if (!differsInAny(confirmed.epochs())) {
      return OptionalLong.empty();
    }
    // The epoch falls when the topic or the group is deleted.
    boolean hasRisen =
        confirmed.epochs().entrySet().stream()
            .anyMatch(link -> link.getValue() > epochs.getOrDefault(link.getKey(), Long.MAX_VALUE));
    if (confirmed.committed().isEmpty() || (!hasRisen && !isConflicted)) {
      begin(confirmed.epochs());
      return OptionalLong.empty();
    }
    position = Optional.of(confirmed);
    return confirmed.committed();
  }

  /** Whether the client must be notified of the reset with these epochs. It is true only once. */
  boolean notifies(Map<Integer, Long> ofEpochs, long nowNanos) {
    if (!differsInAny(ofEpochs) || notifiedEpochs.equals(ofEpochs)) {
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
    notedPull = QueueStart.NO_PULL;
    movedBack(offset);
  }

  /** Ignores commits until one lies between this offset and the highest one answered later. */
  void movedBack(long offset) {
    movedFrom = offset;
    movedTo = offset;
  }

  // The client commits.

  /** Ignores commits up to that of the cohort that owns the queue: they would lower its offset. */
  void follow(long committed) {
    followedOffset = committed;
  }

  void reaches(long endOffset) {
    knownEnd = Math.max(knownEnd, endOffset);
  }

  /**
   * Whether a commit can go to all links. The last link skips an offset beyond its end, but the
   * earlier ones would count as consumed.
   */
  boolean mayCommit(QueueChain chain, long offset) {
    return chain.links().size() == 1 || offset <= Math.max(knownEnd, chain.last().start());
  }

  /** Returns what is to be stored in a link for a commit; empty if it is unchanged or stale. */
  Optional<SetOffsets.Commit> commit(QueueChain.Link link, long offset) {
    long inLink = link.nearest(offset);
    if (inLink == lastCommits.getOrDefault(link.queue(), NONE)
        || !isSinceMove(offset)
        || offset <= followedOffset
        || isConflicted) {
      return Optional.empty();
    }
    movedFrom = NONE;
    lastCommits.put(link.queue(), inLink);
    return Optional.of(
        SetOffsets.Commit.newBuilder()
            .setQueue(link.queue())
            .setOffset(inLink)
            .setEpoch(epochs.getOrDefault(link.queue(), Commands.ANY_EPOCH))
            .setTopicId(
                origin
                    .filter(it -> it.queue() == link.queue())
                    .map(Origin::topicId)
                    .orElse(Commands.ANY_TOPIC))
            .build());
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

  /** Forgets a commit, so that a repeat is stored. Returns whether it was the last commit. */
  boolean forget(QueueChain.Link link, long offset) {
    return lastCommits.remove(link.queue(), link.nearest(offset));
  }

  void forget(QueueChain.Link link) {
    lastCommits.remove(link.queue());
  }

  private void on(Event event) {
    state = state.after(event);
  }

  private void continueIn(ChainPosition found) {
    knownEnd = found.endOffset();
    position = Optional.of(found);
    notedPull = QueueStart.NO_PULL;
  }

  /** Takes the epochs from before the last reset, so that the next request reveals that reset. */
  private void missedReset(ChainPosition found) {
    found
        .epochs()
        .forEach((queue, epoch) -> epochs.put(queue, epoch > 0 ? epoch - 1 : BEFORE_FIRST_EPOCH));
  }

  /** Whether the client has chosen this offset by its {@code consumeFromWhere}. */
  private boolean wasChosen(long offset, Optional<Lookup> lookup) {
    return !Lookup.isSeek(lookup)
        && (lookup.filter(it -> it.offset() == offset).isPresent()
            || chosenElsewhere.equals(OptionalLong.of(offset)));
  }

  private boolean differsInAny(Map<Integer, Long> reported) {
    return reported.entrySet().stream().anyMatch(it -> differsFrom(it.getKey(), it.getValue()));
  }

  private boolean isSinceMove(long offset) {
    return movedFrom == NONE || (offset >= movedFrom && offset <= movedTo);
  }
}
