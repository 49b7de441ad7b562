package io.keelmq.broker.serve.remoting.consume;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keelmq.broker.serve.remoting.consume.ConsumerReport.Kind;
import io.keelmq.broker.serve.remoting.consume.OffsetSource.Lookup;
import io.keelmq.broker.serve.remoting.members.Member;
import io.keelmq.remoting.Request;
import io.keelmq.v1.ClientRefusal.Cause;
import java.util.BitSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Where a broadcast consumer has started in a topic. Such a consumer keeps its offsets itself, and
 * falls back to the end of a queue for which it has none. Its pulls do not show that, so the client
 * is asked. For one group and topic of one connection, and owned by its loop.
 */
final class BroadcastStart {

  /** Clients send a heartbeat every 30 s. */
  private static final long MAX_UNDECIDED_MILLIS = 90_000;

  private static final long BEFORE_ALL_MESSAGES = 0;

  /**
   * @param isDecided if not, the pull waits and is checked again
   * @param offset where the client must go on; empty if the pull is served as it is
   */
  record Verdict(boolean isDecided, OptionalLong offset) {
    static final Verdict SERVE = new Verdict(true, OptionalLong.empty());
    static final Verdict WAIT = new Verdict(false, OptionalLong.empty());
  }

  /** The part of one queue. */
  static final class Place {
    /** The offset that the client was given, until a pull shows that it has got it. */
    private OptionalLong given = OptionalLong.empty();

    private OptionalLong undecidedSinceMillis = OptionalLong.empty();
    private boolean isSettled;
    private boolean wasLedByTime;
  }

  /**
   * A pull with its circumstances.
   *
   * @param member from the heartbeat on the pull's connection
   */
  record Asker(Request request, Pulls.Query query, QueueSession session, Optional<Member> member) {

    /** A clustering consumer with the offset 0 looks the same until its heartbeat. */
    boolean mayBroadcast() {
      return request.number("commitOffset", -1) == 0
          && offset() >= 0
          && !ConsumedQueue.isOfTools(request)
          && member.map(Member::broadcast).orElseGet(this::looksLikeBroadcast);
    }

    private boolean looksLikeBroadcast() {
      return !session.askedForOffset
          && (isLite() || (isPush() && (offset() > 0 || place().given.isPresent())));
    }

    /** A pull consumer sends its filter, and no version for a filter by tags. */
    private boolean isPush() {
      return member
          .map(Member::isPush)
          .orElseGet(() -> !isLite() && (!hasFilter() || request.number("subVersion", 0) != 0));
    }

    private boolean isLite() {
      return query.isLite();
    }

    private boolean hasFilter() {
      return (request.smallNumber("sysFlag", 0) & Pulls.HAS_FILTER) != 0;
    }

    private boolean speaks(String language) {
      return request.frame().language().equals(language);
    }

    private long offset() {
      return query.offset();
    }

    private int queue() {
      return session.at.queue();
    }

    private Place place() {
      return session.broadcast;
    }

    private Optional<Lookup> lookup() {
      return Sessions.of(request.connection()).lookupOf(session.at, offset());
    }

    private boolean hasSought() {
      return Sessions.of(request.connection())
          .lookupBefore(session.at, offset())
          .filter(Lookup::checksSeek)
          .isPresent();
    }

    private <T> CompletableFuture<Verdict> after(
        CompletableFuture<T> step, Function<T, CompletableFuture<Verdict>> next) {
      return step.thenComposeAsync(next, request.connection().loop());
    }
  }

  private final QueueBounds bounds;

  /** If so, the consumer's own start is not its start in this topic. */
  private final boolean wasSubscribedLater;

  private long startMillis = Long.MAX_VALUE;

  /** Until then, each offset of the client is from another connection or an earlier run. */
  private boolean hasLed;

  // The pulls of all queues share the answers. Null until the first question.
  private CompletableFuture<Optional<BitSet>> stored;
  private CompletableFuture<Optional<ConsumerReport>> report;

  BroadcastStart(QueueBounds bounds, boolean wasSubscribedLater) {
    this.bounds = bounds;
    this.wasSubscribedLater = wasSubscribedLater;
  }

  CompletableFuture<Verdict> check(Asker asker) {
    Place place = asker.place();
    if (place.wasLedByTime && startMillis == BEFORE_ALL_MESSAGES && !asker.hasSought()) {
      // The pull of another queue has shown since that the consumer is older.
      return leadBack(asker);
    }
    if (place.isSettled || place.given.equals(OptionalLong.of(asker.offset()))) {
      return serve(asker);
    }
    return asker.isPush() ? checkPush(asker) : checkPull(asker);
  }

  private CompletableFuture<Verdict> checkPush(Asker asker) {
    if (stored == null) {
      stored =
          asker.speaks("CPP")
              ? completedFuture(Optional.empty())
              : ConsumerReport.askStored(asker.request());
    }
    return asker.after(
        stored,
        ids -> {
          if (ids.filter(it -> it.get(asker.queue())).isPresent()) {
            return serveOwn(asker);
          }
          ids.ifPresent(this::noteStored);
          // A clustering consumer would have listed the offset 0 of its pull.
          boolean mayAsk = asker.member().isPresent() || (ids.isPresent() && asker.speaks("JAVA"));
          return mayAsk ? ask(asker) : undecided(asker);
        });
  }

  /** A lite pull consumer looks the end up before each attempt, until a pull is answered. */
  private CompletableFuture<Verdict> checkPull(Asker asker) {
    if (asker.hasSought()) {
      asker.place().wasLedByTime = false;
      // If the answer is lost, the client forgets its seek, and is led back to it.
      return asker.isLite() ? give(asker, asker.offset()) : serve(asker);
    }
    if (asker.lookup().isPresent()) {
      return asker.speaks("JAVA") ? ask(asker) : serve(asker);
    }
    return asker.offset() > 0 ? serveOwn(asker) : serve(asker);
  }

  private CompletableFuture<Verdict> ask(Asker asker) {
    Predicate<ConsumerReport> covers = it -> it.covers(asker.queue());
    boolean isShared =
        report != null && (!report.isDone() || report.join().filter(covers).isPresent());
    if (!isShared) {
      String clientId = asker.member().map(member -> member.client().id()).orElse("unknown");
      report = ConsumerReport.ask(asker.request(), clientId);
    }
    return asker.after(
        report,
        answer ->
            answer
                .map(it -> isShared && !covers.test(it) ? ask(asker) : decide(asker, it))
                .orElseGet(() -> unreported(asker)));
  }

  private CompletableFuture<Verdict> decide(Asker asker, ConsumerReport its) {
    if (its.kind() == Kind.OTHER) {
      return serve(asker);
    }
    noteStored(its.stored());
    if (its.stored().get(asker.queue())) {
      return serve(asker);
    }
    if (!its.covers(asker.queue())) {
      return undecided(asker);
    }
    if (its.kind() == Kind.BROADCAST_LITE_PULL && asker.lookup().isEmpty()) {
      return serve(asker);
    }
    if (!wasSubscribedLater) {
      startMillis = Math.min(startMillis, Math.max(BEFORE_ALL_MESSAGES, its.startMillis()));
    }
    return leadBack(asker);
  }

  private void noteStored(BitSet ids) {
    if (!hasLed && !ids.isEmpty()) {
      startMillis = BEFORE_ALL_MESSAGES;
    }
  }

  private CompletableFuture<Verdict> undecided(Asker asker) {
    long now = bounds.wall().millis();
    long since = asker.place().undecidedSinceMillis.orElse(now);
    asker.place().undecidedSinceMillis = OptionalLong.of(since);
    return now - since < MAX_UNDECIDED_MILLIS ? completedFuture(Verdict.WAIT) : unreported(asker);
  }

  /** Only the history of the connection is left. */
  private CompletableFuture<Verdict> unreported(Asker asker) {
    if (asker.lookup().isPresent()) {
      boolean fallsBack = asker.member().isPresent() && (asker.isPush() || asker.isLite());
      return fallsBack ? leadBack(asker) : serve(asker);
    }
    asker
        .request()
        .ignored(
            Cause.NOT_SERVED,
            "the consumer does not report its offsets, so its start in a queue was not checked");
    return serveOwn(asker);
  }

  private CompletableFuture<Verdict> leadBack(Asker asker) {
    long askedMillis = asker.lookup().map(Lookup::askedMillis).orElse(bounds.wall().millis());
    startMillis = Math.min(startMillis, askedMillis);
    long millis = startMillis;
    Place place = asker.place();
    return asker.after(
        bounds.offsetAtWallTime(asker.session().at, millis),
        start -> {
          place.wasLedByTime = millis != BEFORE_ALL_MESSAGES;
          return give(asker, Math.min(Math.min(start, asker.offset()), place.given.orElse(start)));
        });
  }

  /** Also if the offset is that of the pull: a client keeps it only when it gets an answer. */
  private CompletableFuture<Verdict> give(Asker asker, long offset) {
    hasLed = true;
    asker.place().isSettled = false;
    asker.place().given = OptionalLong.of(offset);
    return completedFuture(new Verdict(true, OptionalLong.of(offset)));
  }

  /** The consumer has brought an offset along, so it has read the topic since an unknown time. */
  private CompletableFuture<Verdict> serveOwn(Asker asker) {
    if (asker.place().given.isEmpty()) {
      startMillis = BEFORE_ALL_MESSAGES;
    }
    return serve(asker);
  }

  private static CompletableFuture<Verdict> serve(Asker asker) {
    asker.place().isSettled = true;
    asker.place().given = OptionalLong.empty();
    return completedFuture(Verdict.SERVE);
  }
}
