package io.keelmq.broker.serve.catalogue;

import io.keelmq.broker.Leadership;
import io.keelmq.broker.serve.catalogue.SpreadChanges.Move;
import io.keelmq.broker.serve.rpc.Peers;
import io.keelmq.broker.serve.rpc.RpcError;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.machine.TopicSelection;
import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.RemovalStage;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.model.StateRecords.BrokerGroups;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.route.TopicLayout;
import io.keelmq.v1.CatalogueGrpc;
import io.keelmq.v1.FollowRequest;
import io.keelmq.v1.ListMessageIdsRequest;
import io.keelmq.v1.ListMessageIdsResponse;
import io.keelmq.v1.PrepareQueueRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves heads of topics to the broker groups that are to have them, one at a time, until each of
 * these groups has about as many as the others. Drops the queues of groups that leave the cluster.
 * Runs at the leader of the first group. Nothing survives a crash: the catalogue shows what is left
 * to do.
 *
 * <p>Thread-safe: each round makes one step, and owns the pauses and the fields that are not final.
 */
public final class TopicMoves {

  /** The pause of all topics after a step that failed. */
  private static final long SHORT_PAUSE_MILLIS = 2_000;

  /**
   * A move that copies no ids for so long may have lost an answer, so the next one begins. If both
   * go on, the catalogue decides between them.
   */
  private static final long STUCK_MILLIS = 60_000;

  /** Longer than a busy group needs to answer, which includes a call of its own and a commit. */
  private static final long CALL_MILLIS = 5_000;

  private static final long REPORT_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final Logger LOG = LoggerFactory.getLogger(TopicMoves.class);

  private final ServerContext context;
  private final TopicPlacer placer;
  private final FollowingBrokerGroups others;
  private final Peers peers;
  private final MoveObstacles obstacles;
  private final MovePauses pauses = new MovePauses();
  private final LeaderTask task;
  private final AtomicLong pages = new AtomicLong();
  private BrokerGroups knownBefore = BrokerGroups.NONE;
  private TopicSelection unsettled = unsettled(BrokerGroups.NONE);
  private long pausedUntilNanos;

  /** The pause holds only in this term, and for this version of the catalogue. */
  private long pausedTerm;

  private long pausedVersion;

  /** The number of queues that the topic of the last attempt had before its move began. */
  private int queuesBefore;

  /** Up to this version of the catalogue, the leadership of this term has nothing to move. */
  private long doneVersion = -1;

  private long doneTerm = -1;

  /** When a failure was last reported. */
  private long reportedNanos;

  /** The topic of the last attempt, so that one that cannot move does not delay the others. */
  private String last = "";

  /**
   * These topics take their turn like any other, because their closed head may wait for a group
   * that is away.
   */
  private final Set<String> triedToReopen = ConcurrentHashMap.newKeySet();

  /**
   * @param context of the first broker group
   */
  public TopicMoves(ServerContext context) {
    this.context = context;
    this.placer = new TopicPlacer(context);
    this.obstacles = new MoveObstacles(context);
    this.others = new FollowingBrokerGroups(context);
    this.peers = context.groups().peers();
    this.task = new LeaderTask(context, this::round);
    this.reportedNanos = context.now() - REPORT_NANOS;
    this.pausedUntilNanos = context.now();
  }

  public void start() {
    // Messages may wait for a queue that the last leader has closed.
    task.startWithLeadership();
    task.repeat();
  }

  public void stop() {
    task.stop();
  }

  /** Makes the next step, if there is one. */
  private CompletableFuture<Void> round() {
    Leadership leadership = context.replica().leadership();
    long version = context.replica().state().catalogueVersion();
    boolean isDone = doneVersion == version && doneTerm == leadership.term();
    boolean isPaused =
        pausedVersion == version
            && pausedTerm == leadership.term()
            && context.now() - pausedUntilNanos < 0;
    if (isDone || isPaused) {
      return CompletableFuture.completedFuture(null);
    }
    BrokerGroups known = context.replica().state().brokerGroups();
    if (!known.equals(knownBefore)) {
      // The operator may have drained or removed the group because of which moves were cancelled.
      knownBefore = known;
      unsettled = unsettled(known);
      pauses.clear();
    }
    List<Topic> topics = unsettled.in(context.replica().state());
    Optional<String> unnamed =
        known.at(RemovalStage.LEAVING).stream()
            .filter(
                group -> topics.stream().noneMatch(topic -> spread(topic).groups().contains(group)))
            .findFirst();
    Optional<Topic> next =
        topics.stream()
            .filter(topic -> hasClosedHead(topic) && !triedToReopen.contains(topic.name()))
            .findFirst()
            .or(
                () ->
                    Stream.concat(
                            topics.stream().filter(topic -> topic.name().compareTo(last) > 0),
                            topics.stream())
                        .filter(topic -> isUnfinished(topic, known))
                        .filter(
                            topic ->
                                !pauses.waits(topic.name(), spread(topic).version(), context.now()))
                        .findFirst());
    if (unnamed.isPresent()) {
      var removal = new Command.RemoveBrokerGroup(unnamed.get(), version);
      return step(
          done ->
              Proposals.propose(
                  context.replica(), List.of(removal), failure -> done.accept(failure.isEmpty())));
    }
    if (next.isPresent()) {
      last = next.get().name();
      queuesBefore = next.get().queues() - (hasClosedHead(next.get()) ? 1 : 0);
      return step(done -> begin(last, spread(next.get()), known, done));
    }
    if (topics.stream().noneMatch(topic -> isUnfinished(topic, known))) {
      pauses.clear();
      triedToReopen.clear();
      doneVersion = version;
      doneTerm = leadership.term();
    }
    return CompletableFuture.completedFuture(null);
  }

  /**
   * @param attempt reports whether it has succeeded
   */
  private CompletableFuture<Void> step(Consumer<Consumer<Boolean>> attempt) {
    var succeeded = new CompletableFuture<Boolean>();
    attempt.accept(succeeded::complete);
    failIfStuck(succeeded);
    return succeeded.thenAcceptAsync(this::proceed, context.port().calls());
  }

  private void failIfStuck(CompletableFuture<Boolean> step) {
    long pagesBefore = pages.get();
    context.callLater(
        () -> {
          if (pages.get() == pagesBefore) {
            step.complete(false);
          } else if (!step.isDone()) {
            failIfStuck(step);
          }
        },
        STUCK_MILLIS);
  }

  /** The topics that have a step left, or keep a broker group from leaving. */
  private static TopicSelection unsettled(BrokerGroups known) {
    return new TopicSelection(
        topic ->
            topic.isInCatalogue()
                && (isUnfinished(topic, known)
                    || !Collections.disjoint(
                        spread(topic).groups(), known.at(RemovalStage.LEAVING))));
  }

  private static Spread spread(Topic topic) {
    return topic.spread().orElseThrow();
  }

  private static boolean hasClosedHead(Topic topic) {
    return spread(topic).moves().opening() >= 0;
  }

  private static boolean isUnfinished(Topic topic, BrokerGroups known) {
    return hasClosedHead(topic)
        || groupToDrop(spread(topic), known).isPresent()
        || nextOf(topic.name(), spread(topic), known).isPresent();
  }

  private static Optional<String> groupToDrop(Spread spread, BrokerGroups known) {
    return spread.groups().stream()
        .filter(group -> !known.stage(group).stays() && !spread.hasHeadIn(group))
        .findFirst();
  }

  private static Optional<Move> nextOf(String topic, Spread spread, BrokerGroups known) {
    var open = new ArrayList<>(known.open());
    // So that the topics of a drained group do not all go to the same group.
    Collections.rotate(open, TopicLayout.headFor(topic, open.size()));
    return open.isEmpty() ? Optional.empty() : SpreadChanges.next(spread, open);
  }

  private void begin(String topic, Spread spread, BrokerGroups known, Consumer<Boolean> done) {
    if (spread.moves().opening() >= 0) {
      reopen(topic, spread, known, done);
      return;
    }
    Optional<String> leaving = groupToDrop(spread, known);
    if (leaving.isPresent()) {
      change(topic, now -> SpreadChanges.without(now, leaving.get(), context.group()), done);
      return;
    }
    Move move = nextOf(topic, spread, known).orElseThrow();
    if (!spread.groups().contains(move.to())) {
      change(topic, now -> SpreadChanges.joinedBy(now, move.to(), context.group()), done);
      return;
    }
    boolean continues = context.replica().state().features().allows(Feature.CONTINUED_QUEUES);
    if (!known.stage(move.from()).stays()) {
      // An operator has forced the removal of a group that does not answer.
      change(topic, now -> SpreadChanges.replaced(now, continues ? move.continuing() : move), done);
    } else if (continues) {
      moveIfUpgraded(topic, spread, move.continuing(), done);
    } else {
      obstacles.whenKnown(
          () ->
              context.call(
                  () -> moveIfHarmless(topic, spread, move, done), full -> done.accept(false)));
    }
  }

  /** Ends a move that was interrupted. Messages wait for its queue. */
  private void reopen(String topic, Spread spread, BrokerGroups known, Consumer<Boolean> done) {
    int opening = spread.moves().opening();
    triedToReopen.add(topic);
    if (known.stage(SpreadChanges.current(spread).from()).stays()) {
      HeadMove.cancelInterrupted(new Groups(), topic, spread, () -> done.accept(false));
    } else {
      change(
          topic,
          now -> SpreadChanges.opened(SpreadChanges.sealedAt(now, SpreadChanges.LOST_END), opening),
          done);
    }
  }

  /** A group of an earlier feature level would not seal its queue. */
  private void moveIfUpgraded(String topic, Spread spread, Move move, Consumer<Boolean> done) {
    var request = FollowRequest.newBuilder().setVersion(spread.version()).build();
    List<String> both = List.of(move.from(), move.to());
    peers
        .callAll(both, CatalogueGrpc.getFollowMethod(), request, CALL_MILLIS)
        .thenAccept(
            answers -> {
              if (answers.keySet().containsAll(both)
                  && answers.values().stream()
                      .allMatch(it -> it.getFeatureLevel() >= Feature.CONTINUED_QUEUES.level())) {
                move(topic, spread, move, done);
              } else {
                report(topic, move, false);
                done.accept(false);
              }
            });
  }

  /** A consumer may have connected since the operator asked for the move. */
  private void moveIfHarmless(String topic, Spread spread, Move move, Consumer<Boolean> done) {
    Optional<RpcError> obstacle = obstacles.ofTopic(topic);
    if (obstacle.isEmpty()) {
      move(topic, spread, move, done);
      return;
    }
    if (isReportDue()) {
      LOG.warn("{}", obstacle.get().message());
    }
    done.accept(false);
  }

  private void move(String topic, Spread spread, Move move, Consumer<Boolean> done) {
    triedToReopen.remove(topic);
    new HeadMove(
            new Groups(),
            topic,
            move,
            moved -> {
              report(topic, move, moved);
              done.accept(moved);
            })
        .start(spread.version());
  }

  /** Makes a change of one step, and asks the topic's groups to follow it. */
  private void change(
      String topic, Function<Spread, Optional<Spread>> change, Consumer<Boolean> done) {
    placer.move(
        topic,
        change,
        changed -> {
          changed.ifPresent(
              spread ->
                  others.follow(spread.version(), spread.groups(), CALL_MILLIS, pending -> {}));
          done.accept(changed.isPresent());
        });
  }

  /** A move that fails is tried again for as long as a group is away. */
  private void report(String topic, Move move, boolean moved) {
    String text = "topic={} queue={} {} from={} to={}";
    if (moved) {
      LOG.info(text, topic, move.queue(), "moved", move.from(), move.to());
    } else if (isReportDue()) {
      LOG.warn(text, topic, move.queue(), "could not move, trying again", move.from(), move.to());
    }
  }

  private boolean isReportDue() {
    boolean isDue = context.now() - reportedNanos >= REPORT_NANOS;
    if (isDue) {
      reportedNanos = context.now();
    }
    return isDue;
  }

  private void proceed(boolean succeeded) {
    if (succeeded) {
      pauses.moved(last);
      task.wake();
    } else {
      pause();
    }
  }

  /** There is no pause while messages wait for a closed head. */
  private void pause() {
    StateView state = context.replica().state();
    pausedTerm = context.replica().leadership().term();
    pausedVersion = state.catalogueVersion();
    Optional<Topic> topic = state.topic(last).filter(Topic::isInCatalogue);
    long pauseMillis = SHORT_PAUSE_MILLIS;
    if (topic.filter(TopicMoves::hasClosedHead).isPresent()) {
      pauseMillis = 0;
      task.retry();
    } else if (topic.filter(now -> now.queues() > queuesBefore).isPresent()
        && !pauses.cancelled(last, spread(topic.get()).version(), context.now())) {
      LOG.error(
          "topic={} stops moving after {} cancelled moves in a row: check its broker groups,"
              + " then change any setting of the topic to continue",
          last,
          MovePauses.MAX_CANCELLED);
    }
    pausedUntilNanos = context.now() + TimeUnit.MILLISECONDS.toNanos(pauseMillis);
  }

  private final class Groups implements HeadMove.Cluster {

    @Override
    public void change(
        String topic, Function<Spread, Optional<Spread>> change, Consumer<Optional<Spread>> done) {
      placer.move(topic, change, done);
    }

    @Override
    public void follow(long version, Collection<String> groups, Consumer<Boolean> done) {
      others.follow(version, groups, CALL_MILLIS, pending -> done.accept(pending.isEmpty()));
    }

    @Override
    public void messageIds(
        String group,
        ListMessageIdsRequest request,
        Consumer<Optional<ListMessageIdsResponse>> done) {
      pages.incrementAndGet();
      peers
          .callLeader(group, CatalogueGrpc.getListMessageIdsMethod(), request, CALL_MILLIS)
          .whenComplete((page, failure) -> done.accept(Optional.ofNullable(page)));
    }

    @Override
    public void prepare(String group, PrepareQueueRequest request, Consumer<Boolean> done) {
      peers
          .callLeader(group, CatalogueGrpc.getPrepareQueueMethod(), request, CALL_MILLIS)
          .whenComplete((prepared, failure) -> done.accept(failure == null));
    }
  }
}
