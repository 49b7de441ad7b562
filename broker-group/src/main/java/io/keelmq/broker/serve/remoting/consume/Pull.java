package io.keelmq.broker.serve.remoting.consume;

import io.keelmq.broker.serve.read.QueueReads;
import io.keelmq.broker.serve.remoting.RemotingContext;
import io.keelmq.broker.serve.remoting.RemotingErrors;
import io.keelmq.broker.serve.remoting.message.MessageWriter;
import io.keelmq.broker.serve.remoting.message.StoreHost;
import io.keelmq.broker.serve.rpc.RpcError;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.broker.state.model.FilterText;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.Request;
import io.keelmq.remoting.ResponseCode;
import io.keelmq.route.QueueChain;
import io.keelmq.v1.AwaitChangeRequest;
import io.keelmq.v1.FetchProgress;
import io.keelmq.v1.FetchRequest;
import io.keelmq.v1.FetchResponse;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * One pull, from its first read to its answer. It reads, and while there is nothing, waits for a
 * change and reads again. Owned by its connection's loop, on which each step continues.
 */
final class Pull {

  /** How long after its own wait a pull still waits for quota, memory and its client. */
  private static final long HELD_BACK_MILLIS = 2_000;

  private static final long HELD_BACK_PAUSE_MILLIS = 20;

  /** A pull of a paused group checks this often whether the pause has ended. */
  private static final long PAUSED_MILLIS = 1_000;

  /** Keeps a client from pulling in a loop until it has handled a reset. */
  private static final long RESET_PAUSE_MILLIS = 1_000;

  private final RemotingContext context;
  private final QueueLookup queues;
  private final Resets resets;
  private final Starts starts;
  private final Request request;
  private final Pulls.Query query;
  private final ConsumedQueue at;
  private final QueueSession session;
  private final ScheduledExecutorService loop;
  private final long dueNanos;

  private FilterText filter = Filters.ALL;
  private CompletableFuture<Void> pause = CompletableFuture.completedFuture(null);
  private boolean abandoned;

  /** The queues behind the client's id at the last attempt, and the one that has its offset. */
  private QueueChain chain;

  private QueueChain.Link link;

  /** The leader has messages that this broker's replica did not have. */
  private boolean replicaIsBehind;

  Pull(
      RemotingContext context,
      QueueLookup queues,
      Resets resets,
      Starts starts,
      Request request,
      Pulls.Query query,
      QueueSession session) {
    this.context = context;
    this.queues = queues;
    this.resets = resets;
    this.starts = starts;
    this.request = request;
    this.query = query;
    this.at = query.at();
    this.session = session;
    this.loop = request.connection().loop();
    this.dueNanos = context.port().now() + TimeUnit.MILLISECONDS.toNanos(query.waitMillis());
  }

  CompletableFuture<Answer> start(FilterText itsFilter) {
    filter = itsFilter;
    return starts.note(request.connection(), session, query).thenCompose(noted -> attempt());
  }

  /** For an offset that is a fallback. */
  CompletableFuture<Answer> startChecked(FilterText itsFilter) {
    filter = itsFilter;
    return starts.find(request.connection(), session, query).thenComposeAsync(this::goOnAt, loop);
  }

  private CompletableFuture<Answer> goOnAt(long start) {
    session.source.checked();
    if (query.reader() == Pulls.Reader.MEMBER_IN_DOUBT) {
      session.movedBack(start);
    }
    if (start == query.offset()) {
      return start(filter);
    }
    chain = queues.chain(at);
    link = chain.at(start);
    return answer(ResponseCode.NOTHING_MATCHED, "", FetchResponse.getDefaultInstance(), start);
  }

  /** The connection has closed. */
  void abandon() {
    abandoned = true;
    pause.complete(null);
  }

  private CompletableFuture<Answer> attempt() {
    session.idlePull = Optional.empty();
    if (abandoned) {
      return CompletableFuture.completedFuture(Answer.SILENCE);
    }
    if (queues.isStopped()) {
      throw RemotingErrors.of(RpcError.shuttingDown());
    }
    chain = queues.chain(at);
    // A pull from -1 asks for the group's offset, which needs a link that has a broker group.
    link = query.offset() < 0 ? chain.last() : chain.at(query.offset());
    Optional<ServerContext> home = queues.homeOf(at.topic(), link.queue());
    if (home.isEmpty()) {
      return afterLink(FetchResponse.getDefaultInstance());
    }
    // Most pulls find nothing. That takes no permit, quota or memory, and no other thread.
    Optional<FetchResponse> atEnd = QueueReads.atEnd(home.get(), filteredFetch().build());
    if (atEnd.isPresent()) {
      return decide(home.get(), Pulled.of(request, query, atEnd.get(), this::writer));
    }
    ReadPermits permits = queues.permitsOf(home.get());
    return permits
        .take()
        .thenComposeAsync(permit -> read(home.get()), loop)
        // On the loop, so that the connection's next read sees this response among its unsent
        // bytes.
        .whenCompleteAsync((read, failure) -> permits.release(), loop)
        .thenCompose(
            read -> read.map(found -> decide(home.get(), found)).orElseGet(this::heldBack));
  }

  /**
   * The link has nothing more. The pull goes on in the next one, or waits until this broker knows
   * it.
   */
  private CompletableFuture<Answer> afterLink(FetchResponse found) {
    if (!link.isLast()) {
      return answer(ResponseCode.NOTHING_MATCHED, "", found, link.end());
    }
    BooleanSupplier hasChanged =
        () ->
            !queues.chain(at).equals(chain)
                || (!found.getExists() && queues.stored(at.topic(), chain).contains(link));
    return millisLeft() > 0
        ? after(millisLeft(), changed -> queues.awaitLayout(hasChanged, changed), this::attempt)
        : nothingNew(found);
  }

  private long offsetInLink() {
    return query.offset() < 0 ? query.offset() : query.offset() - link.start();
  }

  /** Empty if nothing may be read now. */
  private CompletableFuture<Optional<Pulled>> read(ServerContext home) {
    long allowed = Math.min(query.maxMessages(), request.permit().allowedMessages());
    if (allowed <= 0
        || (isOverdue() && !replicaIsBehind)
        || !request.connection().isWritable()
        || context.port().deliveries().isFull()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    FetchRequest.Builder fetch =
        filteredFetch().setMaxMessages((int) allowed).setMaxBytes(query.maxBytes());
    return queues
        .fetchFor(request.connection(), at, home, fetch)
        .thenApplyAsync(
            found -> Optional.of(Pulled.of(request, query, found, this::writer)),
            context.port().bodyReads());
  }

  private MessageWriter writer() {
    return new MessageWriter(
        at.topic(),
        request.scope().clientTopic(at.topic()),
        StoreHost.of(context.firstBrokerOf(request.connection()).toString()),
        context.options().cluster(),
        query.maxBytes(),
        placement -> placement.at(chain.id(), link.start() + placement.offset()));
  }

  private FetchRequest.Builder filteredFetch() {
    return fetch()
        .setFilter(filter.expression())
        .setSql(filter.kind() == FilterText.Kind.SQL)
        .setConfirmEnd(replicaIsBehind);
  }

  private FetchRequest.Builder fetch() {
    return at.fetch(link).setOffset(offsetInLink()).setConsumerGroup(trackedGroup());
  }

  private String trackedGroup() {
    return query.tracked() ? at.group() : "";
  }

  private CompletableFuture<Answer> heldBack() {
    return isOverdue()
        ? CompletableFuture.completedFuture(
            Answer.of(
                ResponseCode.FLOW_CONTROL,
                "the pull was held back by a quota, by unread responses or by the broker's load"))
        : after(HELD_BACK_PAUSE_MILLIS, changed -> {}, this::attempt);
  }

  private CompletableFuture<Answer> decide(ServerContext home, Pulled pulled) {
    FetchProgress progress = pulled.found().getProgress();
    if (progress.getLeases()) {
      session.conflicted();
      throw Failures.conflict(at.group());
    }
    if (pulled.found().getExists() && readsAnotherTopic(home, pulled.found())) {
      long first = firstOffset(pulled.found());
      session.moved(Map.of(), first);
      return answer(
          ResponseCode.OFFSET_OUT_OF_RANGE, "the topic was created again", pulled.found(), first);
    }
    if (query.offset() < 0 && pulled.found().hasProgress()) {
      return resume(pulled.found());
    }
    if (progress.getPaused()) {
      return after(
          PAUSED_MILLIS,
          changed -> {},
          () -> millisLeft() > 0 ? attempt() : nothingNew(pulled.found()));
    }
    if (!pulled.found().hasProgress() || !session.differsFrom(link.queue(), progress.getEpoch())) {
      return deliver(home, pulled);
    }
    // The messages are dropped, so that none are kept while the leader is asked.
    FetchResponse bounds = pulled.found().toBuilder().clearBatches().build();
    return resets
        .find(request.connection(), session)
        .thenComposeAsync(
            reset -> reset.map(found -> move(found, bounds)).orElseGet(this::heldBack), loop);
  }

  /** Whether the offset stems from an earlier topic of this name, and would skip messages. */
  private boolean readsAnotherTopic(ServerContext home, FetchResponse found) {
    long topicId = found.getTopicId();
    // A sealed last link shows that the layout is outdated. Earlier versions report no id.
    boolean isAnother =
        (queues.isReplaced(session) && !(found.getSealed() && link.isLast()))
            || session
                .origin()
                .filter(
                    it -> it.queue() == link.queue() && it.topicId() != 0 && it.topicId() < topicId)
                .isPresent();
    session.read(new QueueSession.Origin(link.queue(), home.group(), topicId));
    session.reaches(endOffset(found));
    return isAnother && query.offset() > firstOffset(found);
  }

  /**
   * An orderly consumer of 4.x pulls from -1 if its request for the offset has timed out. From the
   * first offset it would consume the whole queue again.
   */
  private CompletableFuture<Answer> resume(FetchResponse bounds) {
    return queues
        .position(at)
        .thenComposeAsync(
            position -> {
              session.begin(position.epochs());
              long offset = position.committed().orElse(position.firstOffset());
              return answer(ResponseCode.NOTHING_MATCHED, "", bounds, offset);
            },
            loop);
  }

  private CompletableFuture<Answer> move(Resets.Reset reset, FetchResponse bounds) {
    if (resets.takesAgain(request.connection(), reset)) {
      resets.notifyClient(request, at);
      return after(
          RESET_PAUSE_MILLIS,
          changed -> {},
          () -> answer(ResponseCode.NOTHING_MATCHED, "", bounds, query.offset()));
    }
    session.moved(reset.epochs(), reset.offset());
    return answer(
        ResponseCode.OFFSET_OUT_OF_RANGE, "the consumer group was reset", bounds, reset.offset());
  }

  private CompletableFuture<Answer> deliver(ServerContext home, Pulled pulled) {
    FetchResponse found = pulled.found();
    long nextOffset = found.getExists() ? link.start() + pulled.nextOffset() : query.offset();
    if (pulled.messages() > 0) {
      request.permit().delivered(pulled.messages(), pulled.recordBytes());
      pulled.count(context, home, query);
      return answer(ResponseCode.SUCCESS, "", found, nextOffset)
          .thenApply(answer -> answer.withBody(pulled.body()));
    }
    pulled.deniedSource().ifPresent(request.permit()::requireBodyFrom);
    if (found.getSealed() && offsetInLink() >= found.getEndOffset()) {
      return afterLink(found);
    }
    if (found.getExists() && offsetInLink() > found.getEndOffset()) {
      // The leader has confirmed the end, so the offset belongs to an earlier topic of this name.
      return answer(
          ResponseCode.OFFSET_OUT_OF_RANGE,
          "the queue ends at offset " + endOffset(found),
          found,
          firstOffset(found));
    }
    if (found.getExists() && query.offset() < 0) {
      return answer(ResponseCode.NOTHING_MATCHED, "", found, firstOffset(found));
    }
    if (nextOffset != query.offset() || pulled.deniedSource().isPresent()) {
      return answer(ResponseCode.NOTHING_MATCHED, "", found, nextOffset);
    }
    return idle(home, found);
  }

  private CompletableFuture<Answer> idle(ServerContext home, FetchResponse found) {
    long millis = millisLeft();
    if (millis > 0) {
      AwaitChangeRequest change =
          AwaitChangeRequest.newBuilder()
              .setTopic(at.topic())
              .setQueue(link.queue())
              .setOffset(offsetInLink())
              .setUntilSealed(true)
              .setConsumerGroup(trackedGroup())
              .setEpoch(found.getProgress().getEpoch())
              .setWaitMillis(millis)
              .build();
      if (query.tracked() && context.hosts(home)) {
        OptionalLong topicId =
            found.getExists() ? OptionalLong.of(found.getTopicId()) : OptionalLong.empty();
        session.idlePull = Optional.of(new IdlePull(session, home, chain, topicId, query.offset()));
      }
      return after(millis, changed -> queues.await(home, change, changed), this::attempt);
    }
    if (replicaIsBehind) {
      return nothingNew(found);
    }
    // A replica that is cut off has nothing new either. This read has no bodies, and needs no turn.
    FetchRequest.Builder end = fetch().setConfirmEnd(true);
    return (query.waitMillis() > 0
            ? queues.fetchUnhurried(home, end, loop)
            : QueueLookup.fetch(home, end))
        .thenComposeAsync(
            confirmed -> {
              replicaIsBehind =
                  confirmed.getExists()
                      && (confirmed.getEndOffset() > offsetInLink() || confirmed.getSealed());
              return replicaIsBehind ? attempt() : nothingNew(confirmed);
            },
            loop);
  }

  private CompletableFuture<Answer> nothingNew(FetchResponse found) {
    return answer(ResponseCode.NOTHING_NEW, "", found, query.offset());
  }

  private CompletableFuture<Answer> answer(
      ResponseCode code, String remark, FetchResponse bounds, long nextOffset) {
    session.answered(nextOffset);
    return CompletableFuture.completedFuture(
        answer(code, remark, nextOffset, firstOffset(bounds), endOffset(bounds)));
  }

  static Answer answer(ResponseCode code, String remark, long next, long first, long end) {
    return Answer.of(code, remark)
        .withFields(
            Map.of(
                "nextBeginOffset", Long.toString(next),
                "minOffset", Long.toString(first),
                "maxOffset", Long.toString(end),
                "suggestWhichBrokerId", "0"));
  }

  /**
   * Not after the first message of the chain. A pull does not ask the earlier links for their
   * bounds.
   */
  private long firstOffset(FetchResponse bounds) {
    return link.start() == 0 ? bounds.getFirstOffset() : 0;
  }

  private long endOffset(FetchResponse bounds) {
    return chain.last().start() + (link.isLast() ? bounds.getEndOffset() : 0);
  }

  /**
   * Continues after a time, or earlier.
   *
   * @param watch gets a future that it may complete to end the wait
   */
  private CompletableFuture<Answer> after(
      long millis,
      Consumer<CompletableFuture<Void>> watch,
      Supplier<CompletableFuture<Answer>> next) {
    if (abandoned) {
      return CompletableFuture.completedFuture(Answer.SILENCE);
    }
    var ended = new CompletableFuture<Void>();
    pause = ended;
    Future<?> timer = loop.schedule(() -> ended.complete(null), millis, TimeUnit.MILLISECONDS);
    watch.accept(ended);
    return ended.thenComposeAsync(
        woken -> {
          timer.cancel(false);
          return next.get();
        },
        loop);
  }

  /** Rounded up, so that a pull never ends early. */
  private long millisLeft() {
    return Math.floorDiv(dueNanos - context.port().now() + 999_999, 1_000_000);
  }

  private boolean isOverdue() {
    return millisLeft() < -HELD_BACK_MILLIS;
  }
}
