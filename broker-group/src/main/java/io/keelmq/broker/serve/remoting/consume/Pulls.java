package io.keelmq.broker.serve.remoting.consume;

import io.keelmq.broker.serve.remoting.RemotingContext;
import io.keelmq.broker.serve.remoting.RemotingErrors;
import io.keelmq.broker.serve.remoting.members.ClientDirectory;
import io.keelmq.broker.serve.remoting.members.Member;
import io.keelmq.broker.serve.rpc.ClientLimits;
import io.keelmq.broker.state.model.FilterText;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.Connection;
import io.keelmq.remoting.RemotingException;
import io.keelmq.remoting.Request;
import io.keelmq.remoting.ResponseCode;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Accepts pulls, finds out what kind of consumer sends each, and starts a {@link Pull} for it. Runs
 * on the loops of the connections.
 */
final class Pulls {

  /** Clients give up after 30 s. A pull also needs time to confirm that the queue has ended. */
  private static final long MAX_WAIT_MILLIS = 20_000;

  /** The most bytes in a response. A single message may be larger. */
  private static final int MAX_BYTES = 512 << 10;

  /** The time between the empty answers that ask whether a listener has finished. */
  private static final long LISTENER_PAUSE_MILLIS = 500;

  private static final int HAS_COMMIT = 1;
  private static final int MAY_WAIT = 2;
  static final int HAS_FILTER = 4;
  private static final int CLASS_FILTER = 8;
  private static final int LITE = 16;

  /** A clustering push consumer of any language sends this commit while it knows no offset. */
  private static final long NO_OFFSET = -1;

  /**
   * The kind of consumer that pulls. A member belongs to a group whose offsets the brokers store.
   */
  enum Reader {
    MEMBER,
    MEMBER_WITHOUT_OFFSET,
    /**
     * A member that may have missed an answer, so its offset is not trusted. See {@link AnswerRun}
     * and {@link QueueSession#isBeyondMove}.
     */
    MEMBER_IN_DOUBT,
    /** A tool, or a broadcast consumer. */
    OTHER
  }

  /**
   * What a pull asks for.
   *
   * @param isLite whether it comes from Java's lite pull consumer
   */
  record Query(
      ConsumedQueue at,
      Reader reader,
      boolean isLite,
      long offset,
      int maxMessages,
      int maxBytes,
      long waitMillis) {
    boolean tracked() {
      return reader != Reader.OTHER;
    }
  }

  private final RemotingContext context;
  private final QueueLookup queues;
  private final Offsets offsets;
  private final Resets resets;
  private final Starts starts;
  private final HandOvers handOvers;
  private final Broadcasts broadcasts;
  private final ClientDirectory members;
  private final ClientLimits.Limit open;

  Pulls(
      RemotingContext context,
      QueueLookup queues,
      Offsets offsets,
      Resets resets,
      Starts starts,
      HandOvers handOvers,
      ClientDirectory members) {
    this.context = context;
    this.queues = queues;
    this.offsets = offsets;
    this.resets = resets;
    this.starts = starts;
    this.handOvers = handOvers;
    this.broadcasts = new Broadcasts(starts.bounds());
    this.members = members;
    this.open = context.port().clientLimits().pulls;
  }

  CompletionStage<Answer> pull(Request request) {
    int flags = request.smallNumber("sysFlag", 0);
    ConsumedQueue at = ConsumedQueue.of(request);
    QueueSession session = Sessions.of(request.connection()).at(at);
    Optional<Member> member = members.member(request.connection(), at.group());
    if (request.frame().isOfOldCpp()) {
      session.isOfPullConsumer = request.number("subVersion", -1) == 0;
      if (belongsInRun(request, session, member)) {
        return pullInRun(request, session, flags);
      }
    }
    Reader reader = reader(request, session, member, flags);
    Query query = query(request, session.at, reader, request.number("queueOffset"), flags);
    long commit = (flags & HAS_COMMIT) == 0 ? NO_OFFSET : request.number("commitOffset", NO_OFFSET);
    var asker = new BroadcastStart.Asker(request, query, session, member);
    return asker.mayBroadcast()
        ? broadcasts
            .check(asker, () -> serve(request, session, query, flags, commit))
            .exceptionally(failure -> RemotingErrors.of(failure).answer())
        : serve(request, session, query, flags, commit);
  }

  /**
   * Whether a pull of the old C++ client comes from a clustering push consumer. Pull and broadcast
   * consumers store the offsets that they get, so these must not be shifted. They always send the
   * commit 0. A push consumer that sends 0 too is recognized and led back at its first other
   * commit.
   */
  private static boolean belongsInRun(
      Request request, QueueSession session, Optional<Member> member) {
    return !isOther(request, member)
        && (request.number("commitOffset", 0) != 0
            || AnswerRun.isShifted(request.number("queueOffset"))
            || (session.run.isPresent() && member.filter(Member::isPush).isPresent()));
  }

  private CompletionStage<Answer> pullInRun(Request request, QueueSession session, int flags) {
    long number = request.number("queueOffset");
    int ordinal = ++session.requests;
    session.run = session.run.filter(run -> run.isContinuedAt(number));
    CompletionStage<Answer> served;
    if (session.run.isPresent()) {
      served = continueRun(request, session, session.run.get(), flags);
    } else {
      session.source.doubt();
      Query query = query(request, session.at, Reader.MEMBER_IN_DOUBT, number, flags);
      served = serve(request, session, query, flags, NO_OFFSET);
    }
    // The client can still take its commit from an answer that it has stopped waiting for.
    // Such an answer gets a shift of its own, so that this commit counts in no run.
    return served.thenApply(
        answer ->
            ordinal == session.requests
                ? inRun(session, answer)
                : AnswerRun.shifted(answer, offsets.newShift()));
  }

  private CompletionStage<Answer> continueRun(
      Request request, QueueSession session, AnswerRun run, int flags) {
    long offset = run.pulled();
    if (session.lockOwner.isPresent()) {
      run.skipWait();
    }
    long brought = request.number("commitOffset", 0);
    long commit = brought > 0 ? run.commit(brought).orElse(NO_OFFSET) : NO_OFFSET;
    if (!run.hasEarlierMessages()) {
      return serve(
          request,
          session,
          query(request, session.at, Reader.MEMBER, offset, flags),
          flags,
          commit);
    }
    var later = new CompletableFuture<Answer>();
    Answer empty = Pull.answer(ResponseCode.NOTHING_MATCHED, "", offset, 0, offset);
    var unused =
        request
            .connection()
            .loop()
            .schedule(() -> later.complete(empty), LISTENER_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    return later;
  }

  /**
   * Shifts the answer's next offset. An empty answer that leads the client back begins an {@link
   * AnswerRun}, and the answer "out of range" ends it.
   */
  private Answer inRun(QueueSession session, Answer answer) {
    if (answer.is(ResponseCode.OFFSET_OUT_OF_RANGE)) {
      session.run = Optional.empty();
    } else if (session.run.isEmpty() && answer.is(ResponseCode.NOTHING_MATCHED)) {
      long end = session.position().map(ChainPosition::endOffset).orElse(Long.MAX_VALUE);
      session.run =
          Optional.of(AnswerRun.ledBack(offsets.newShift(), Pull.nextOffset(answer), end));
    }
    return session.run.map(run -> run.answered(answer)).orElse(answer);
  }

  private CompletionStage<Answer> serve(
      Request request, QueueSession session, Query query, int flags, long commitOffset) {
    Connection connection = request.connection();
    ConsumedQueue at = query.at();
    members.pulled(connection, at.group(), at.topic(), at.queue(), query.offset());
    if (query.isLite() && session.source.isUnconfirmed(query.offset())) {
      return CompletableFuture.completedFuture(
          Pull.answer(ResponseCode.NOTHING_MATCHED, "", query.offset(), 0, query.offset()));
    }
    CompletableFuture<FilterText> filter = filter(request, at, flags);
    CompletableFuture<?> known = queues.known(at.topic());
    if (!open.allows(1)) {
      throw new RemotingException(ResponseCode.BUSY, open.refusal().message());
    }
    if (query.reader() == Reader.MEMBER) {
      session.showsCommit(commitOffset);
    }
    CompletableFuture<Boolean> isFallback =
        Offsets.inOrder(
            connection,
            session,
            query.reader() == Reader.MEMBER && session.isNew()
                ? offsets.arrive(connection, session)
                : CompletableFuture.completedFuture(null),
            () -> begin(connection, session, query, commitOffset));
    var puller =
        new HandOvers.Puller(
            connection, session, request.number("subVersion", 0), (flags & HAS_FILTER) != 0);
    return new Pull(context, queues, resets, starts, handOvers, request, query, puller)
        .start(known, filter, isFallback);
  }

  /** Takes the pull's commit, and returns whether its offset is a fallback. */
  private boolean begin(
      Connection connection, QueueSession session, Query query, long commitOffset) {
    Optional<OffsetSource.Lookup> lookup =
        Sessions.of(connection).lookupBefore(query.at(), query.offset());
    boolean isMember = query.reader() == Reader.MEMBER;
    if (isMember && session.source.isBroughtAlong(lookup)) {
      boolean isPush =
          members.member(connection, query.at().group()).filter(Member::isPush).isPresent();
      session
          .position()
          .ifPresent(
              position ->
                  Starts.checkArrival(session, position, query.offset(), commitOffset, isPush));
    }
    if (query.reader() == Reader.MEMBER_IN_DOUBT) {
      session.pulledInDoubt();
    } else {
      session.pulled(query.offset());
    }
    boolean isFallback = session.source.pulled(query, lookup);
    if (isMember && commitOffset >= 0 && !isFallback) {
      offsets.commitOfPull(connection, session, commitOffset);
    }
    return isFallback;
  }

  private Query query(Request request, ConsumedQueue at, Reader reader, long offset, int flags) {
    // Go's pull consumer asks for 0 by default, and RocketMQ always returns the first message.
    int maxMessages = Math.max(1, request.smallNumber("maxMsgNums"));
    long maxBytes = request.number("maxMsgBytes", 0);
    long waitMillis = (flags & MAY_WAIT) == 0 ? 0 : request.number("suspendTimeoutMillis", 0);

    return new Query(
        at,
        reader,
        (flags & LITE) != 0,
        offset,
        Math.min(maxMessages, context.options().pullMessages()),
        maxBytes > 0 ? (int) Math.min(maxBytes, MAX_BYTES) : MAX_BYTES,
        Math.max(0, Math.min(waitMillis, MAX_WAIT_MILLIS)));
  }

  /** Classifies the consumer, and notes in the session if its offset is from another connection. */
  private Reader reader(Request request, QueueSession session, Optional<Member> member, int flags) {
    if (isOther(request, member)) {
      return Reader.OTHER;
    }
    long commitOffset = request.number("commitOffset", 0);
    long offset = request.number("queueOffset");
    boolean isPush = member.map(Member::isPush).orElse(commitOffset > 0);
    if (isPush || (flags & LITE) != 0) {
      Sessions.of(request.connection()).noteReturn(session, offset);
    }
    if (isPush && session.isBeyondMove(offset)) {
      session.source.doubt();
      return Reader.MEMBER_IN_DOUBT;
    }
    // A tool's status request makes the client load the stored offset, which it then sends as
    // its commit. But it still pulls from the fallback that it had chosen before.
    boolean readTooLate =
        commitOffset > 0
            && commitOffset < offset
            && !session.pulls()
            && Sessions.of(request.connection()).lookupOf(session.at, offset).isPresent();
    return commitOffset == NO_OFFSET || readTooLate ? Reader.MEMBER_WITHOUT_OFFSET : Reader.MEMBER;
  }

  private static boolean isOther(Request request, Optional<Member> member) {
    return member.filter(Member::broadcast).isPresent() || ConsumedQueue.isOfTools(request);
  }

  private CompletableFuture<FilterText> filter(Request request, ConsumedQueue at, int flags) {
    if ((flags & CLASS_FILTER) != 0) {
      throw new RemotingException(
          ResponseCode.BAD_FILTER, "filter classes are not supported: use tags or SQL92");
    }
    FilterText.Kind kind = Filters.kind(request.find("expressionType"));
    if ((flags & HAS_FILTER) != 0) {
      return CompletableFuture.completedFuture(
          new FilterText(kind, request.find("subscription").orElse("")));
    }
    if (QueueLookup.isRetries(at.topic())) {
      return CompletableFuture.completedFuture(Filters.ALL);
    }
    return members
        .filter(request.connection(), at.group(), at.topic(), kind, request.number("subVersion", 0))
        .thenApply(
            known ->
                known.orElseThrow(
                    () ->
                        new RemotingException(
                            ResponseCode.NO_SUBSCRIPTION,
                            "the consumer's SQL92 filter arrives with its next heartbeat")));
  }
}
