package io.keelmq.broker.serve.remoting.consume;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keelmq.broker.serve.offsets.OffsetCalls;
import io.keelmq.broker.serve.remoting.RecentCalls;
import io.keelmq.broker.serve.remoting.RemotingContext;
import io.keelmq.broker.serve.remoting.members.ClientDirectory;
import io.keelmq.broker.serve.remoting.members.Cohorts;
import io.keelmq.broker.serve.remoting.members.Member;
import io.keelmq.broker.serve.rpc.FilterLists;
import io.keelmq.broker.state.model.FilterText;
import io.keelmq.remoting.Connection;
import io.keelmq.route.TopicLayout;
import io.keelmq.v1.FetchProgress;
import io.keelmq.v1.FetchResponse;
import io.keelmq.v1.StoredFilters;
import io.keelmq.v1.log.HandOver;
import io.keelmq.v1.log.SetMemberFilters;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Keeps a pull from skipping a message that only another member of its group wants. Each broker
 * group stores the members' filters while they differ. A pull then makes such messages retries
 * before it passes them, and {@link RetryReaders} gives them to a member that wants them.
 *
 * <p>The stored filters decide which messages are kept. The list of members, which can be outdated,
 * decides only who gets them. Thread-safe.
 */
final class HandOvers {

  /** What a pull may do with the messages that it has read. */
  enum Verdict {
    /** It delivers them. Those of other members are stored. */
    DELIVER,
    /**
     * Another cohort owns the queue, or has read further. The pull gets nothing, and follows the
     * group's offset.
     */
    FOLLOW,
    /** The read has missed a filter that is stored by now. */
    READ_AGAIN,
    /** The client's filter is in doubt until its heartbeat arrives. */
    WAIT
  }

  /**
   * The sender of a pull.
   *
   * @param version of its subscription; 0 if the pull has none
   * @param namesFilter whether the filter is in the pull, and not from a heartbeat
   */
  record Puller(Connection connection, QueueSession session, long version, boolean namesFilter) {}

  private record Update(String brokerGroup, SetMemberFilters command) {}

  private final RemotingContext context;
  private final OffsetCalls calls;
  private final ClientDirectory members;
  private final RecentCalls<Update, List<FilterText>> updates;

  HandOvers(RemotingContext context, OffsetCalls calls, ClientDirectory members) {
    this.context = context;
    this.calls = calls;
    this.members = members;
    this.updates =
        new RecentCalls<>(
            update -> calls.setFilters(update.brokerGroup(), update.command()),
            context.port().nanoClock());
  }

  /** Stores the filters of a group's members in all broker groups of their topics. */
  CompletableFuture<Void> storeFilters(String group, Cohorts cohorts) {
    var stored = new ArrayList<CompletableFuture<?>>();
    for (String topic : cohorts.topics()) {
      if (cohorts.filters(topic).size() > 1) {
        for (String home :
            context.groups().topic(topic).map(TopicLayout::groups).orElse(Set.of())) {
          stored.add(storeFilters(home, group, topic, cohorts));
        }
      }
    }
    return CompletableFuture.allOf(stored.toArray(CompletableFuture<?>[]::new));
  }

  private CompletableFuture<List<FilterText>> storeFilters(
      String home, String group, String topic, Cohorts cohorts) {
    return updates.callAnyway(
        new Update(
            home,
            SetMemberFilters.newBuilder()
                .setConsumerGroup(group)
                .setTopic(topic)
                .addAllFilters(cohorts.filters(topic).stream().map(FilterText::toProto).toList())
                .build()));
  }

  /**
   * Whether a read needs a {@link #judge}. A broker group gets the filters only when the consumer
   * group has started in it, so the first messages of a queue need one too. Runs on the
   * connection's loop.
   */
  static boolean concerns(QueueSession session, QueueWatch.Target target, FetchResponse found) {
    FetchProgress progress = found.getProgress();
    return progress.containsMemberFilters(session.at.topic())
        || (progress.getMayLackFilters() && session.judgedQueue != target.link().queue());
  }

  /**
   * Runs on the connection's loop.
   *
   * @param toOffset the pull would pass the messages before this offset of its link
   */
  CompletableFuture<Verdict> judge(
      Puller puller, QueueWatch.Target target, FetchResponse found, long toOffset) {
    var read = new Read(puller, target, found, toOffset);
    if (read.hasFilterOfItsOwn()) {
      return completedFuture(Verdict.DELIVER);
    }
    return members
        .cohorts(read.at.group())
        .thenCompose(cohorts ->
            read.currentFilters(cohorts).thenCompose(current -> read.judge(cohorts, current)));
  }

  /** One read of a pull. Immutable. */
  private final class Read {
    private final Puller puller;
    private final QueueWatch.Target target;
    private final ConsumedQueue at;
    private final long topicId;
    private final boolean passesAny;
    private final List<Long> wantedByOthers;
    private final List<FilterText> comparedWith;
    private final Optional<FilterText> filter;
    private final Optional<Member> member;
    private final boolean isOrderly;

    /** A client that takes the queue over begins where its last owner has stopped. */
    private final boolean catchesUp;

    Read(Puller puller, QueueWatch.Target target, FetchResponse found, long toOffset) {
      this.puller = puller;
      this.target = target;
      this.at = puller.session().at;
      this.topicId = found.getTopicId();
      this.passesAny = toOffset > target.offsetInLink();
      this.wantedByOthers =
          found.getWantedByOthersList().stream().filter(offset -> offset < toOffset).toList();
      this.comparedWith = storedFilters(found, at.topic());
      this.filter = Cohorts.canonical(target.filter());
      this.member = members.member(puller.connection(), at.group());
      this.isOrderly = puller.session().lockOwner.isPresent();
      this.catchesUp =
          member.isPresent() && found.getProgress().getCommittedOffset() > target.offsetInLink();
    }

    /** An application can name any filter in each call of a pull consumer. */
    boolean hasFilterOfItsOwn() {
      return member.filter(its -> !its.isPush() && !isFilterOf(its)).isPresent();
    }

    private boolean isFilterOf(Member announced) {
      return announced.filter(at.topic()).flatMap(Cohorts::canonical).equals(filter);
    }

    /** This also lets the filters of members that have left expire. */
    CompletableFuture<List<FilterText>> currentFilters(Cohorts cohorts) {
      int inUse = cohorts.filters(at.topic()).size();
      if (inUse == 0 || (inUse == 1 && comparedWith.isEmpty())) {
        return completedFuture(comparedWith);
      }
      // A filter beyond the limit stops only its own members.
      return storeFilters(target.home().group(), at.group(), at.topic(), cohorts)
          .exceptionallyCompose(failure ->
              filter.filter(comparedWith::contains).isPresent()
                  ? completedFuture(comparedWith)
                  : CompletableFuture.failedFuture(failure));
    }

    CompletableFuture<Verdict> judge(Cohorts cohorts, List<FilterText> current) {
      if (!passesAny || current.isEmpty()) {
        return completedFuture(Verdict.DELIVER);
      }
      if (!comparedWith.containsAll(current)) {
        return completedFuture(Verdict.READ_AGAIN);
      }
      if (isInDoubt(cohorts)) {
        return completedFuture(Verdict.WAIT);
      }
      Optional<String> obstacle =
          Cohorts.obstacle(isOrderly, member.map(Member::isPush).orElse(true))
              .or(cohorts::obstacle);
      if (obstacle.isEmpty() && (catchesUp || !ownsQueue(cohorts))) {
        return completedFuture(Verdict.FOLLOW);
      }
      var handOver =
          HandOver.newBuilder()
              .setConsumerGroup(at.group())
              .setTopicId(topicId)
              .setQueue(target.link().queue())
              .addAllOffsets(wantedByOthers)
              .setObstacle(obstacle.orElse(""))
              .build();
      return calls.handOver(at.topic(), handOver).thenApply(stored -> Verdict.DELIVER);
    }

    /**
     * A pull whose tags are not known reads all messages, and its client drops those with other
     * tags. The broker would not see which ones.
     */
    private boolean isInDoubt(Cohorts cohorts) {
      if (puller.namesFilter() || !target.filter().equals(Filters.ALL)) {
        return false;
      }
      return member
          .map(its ->
              !isFilterOf(its) || its.subscriptions().get(at.topic()).version() < puller.version())
          .orElseGet(
              () -> !cohorts.announced(at.topic(), puller.version()).equals(List.of(Filters.ALL)));
    }

    /** If two cohorts believe that they own a queue, messages come twice, and none is lost. */
    private boolean ownsQueue(Cohorts cohorts) {
      return cohorts
          .owner(at.topic(), at.queue())
          .map(owner ->
              member
                  .flatMap(its -> cohorts.of(its.client().id()))
                  .map(owner::equals)
                  .orElse(filter.equals(Optional.of(owner.filters().get(at.topic())))))
          .orElse(true);
    }
  }

  static List<FilterText> storedFilters(FetchResponse found, String topic) {
    return FilterLists.decode(
        found.getProgress().getMemberFiltersOrDefault(topic, StoredFilters.getDefaultInstance()));
  }
}
