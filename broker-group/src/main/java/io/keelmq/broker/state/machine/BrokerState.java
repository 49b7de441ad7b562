package io.keelmq.broker.state.machine;

import io.keelmq.broker.state.leases.AwaitedMessageGroups;
import io.keelmq.broker.state.leases.FinishedLetters;
import io.keelmq.broker.state.leases.Grants;
import io.keelmq.broker.state.leases.LeaseStep;
import io.keelmq.broker.state.leases.Leases;
import io.keelmq.broker.state.leases.LiteGroups;
import io.keelmq.broker.state.leases.LiteSubscriptions;
import io.keelmq.broker.state.leases.LiteSweep;
import io.keelmq.broker.state.leases.MissedSweep;
import io.keelmq.broker.state.leases.Redeliveries;
import io.keelmq.broker.state.leases.ResetSkips;
import io.keelmq.broker.state.leases.Settlements;
import io.keelmq.broker.state.model.Applied;
import io.keelmq.broker.state.model.Capacity;
import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.CommandOrigin;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.Features;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.offsets.Conversions;
import io.keelmq.broker.state.offsets.ImportedRetries;
import io.keelmq.broker.state.offsets.KeptMessages;
import io.keelmq.broker.state.offsets.MemberFilters;
import io.keelmq.broker.state.offsets.QueueLocks;
import io.keelmq.broker.state.offsets.Retries;
import io.keelmq.broker.state.rows.Capacities;
import io.keelmq.broker.state.rows.Counters;
import io.keelmq.broker.state.rows.Deadlines;
import io.keelmq.broker.state.rows.Deadlines.Deadline;
import io.keelmq.broker.state.rows.FeatureLevels;
import io.keelmq.broker.state.rows.LeaseSweeps;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.rows.TimelineRow;
import io.keelmq.broker.state.rows.Timers;
import io.keelmq.broker.state.sends.LiteSends;
import io.keelmq.broker.state.sends.MessageIds;
import io.keelmq.broker.state.sends.Producers;
import io.keelmq.broker.state.sends.Sends;
import io.keelmq.broker.state.table.Digest;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.broker.state.topics.AddedQueues;
import io.keelmq.broker.state.topics.Catalogue;
import io.keelmq.broker.state.topics.ConsumerGroupFilters;
import io.keelmq.broker.state.topics.ConsumerGroups;
import io.keelmq.broker.state.topics.DeadLetterTopics;
import io.keelmq.broker.state.topics.DeadLetters;
import io.keelmq.broker.state.topics.HeldMessages;
import io.keelmq.broker.state.topics.HeldStep;
import io.keelmq.broker.state.topics.NamespaceBindings;
import io.keelmq.broker.state.topics.Placements;
import io.keelmq.broker.state.topics.Queues;
import io.keelmq.broker.state.topics.Relocations;
import io.keelmq.broker.state.topics.RetryDrops;
import io.keelmq.broker.state.topics.RetryMarks;
import io.keelmq.broker.state.topics.RetryTopics;
import io.keelmq.broker.state.topics.Topics;
import io.keelmq.broker.state.topics.Trims;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The state machine of a broker group. It makes every decision that clients can observe.
 *
 * <p>Owned by the apply thread. Invalid input is answered with {@link Reply.Rejected}, never with
 * an exception. An exception from this class is a defect and stops the replica. Nothing is kept in
 * memory that is not in the rows, so a restarted replica continues from its applied index.
 */
public final class BrokerState {

  private final Tables raw;
  private final ChangedRows changes;
  private final Digest tables;
  private final Deadlines deadlines;
  private final Timers timers;
  private final Catalogue catalogue;
  private final AccessRows access;
  private final Topics topics;
  private final DeadLetterTopics deadLetterTopics;
  private final Placements placements;
  private final AddedQueues addedQueues;
  private final Queues queues;
  private final HeldMessages held;
  private final ConsumerGroups groups;
  private final LeaseSweeps leaseSweeps;
  private final Leases leases;
  private final ConsumerGroupFilters filters;
  private final Grants grants;
  private final LiteSubscriptions liteSubscriptions;
  private final AwaitedMessageGroups awaited;
  private final Settlements settlements;
  private final MessageIds messageIds;
  private final Sends sends;
  private final StoredReplies replies;
  private final Members members;
  private final FeatureLevels levels;
  private final Relocations relocations;
  private final Trims trims;
  private final QueueLocks locks;
  private final Retries retries;
  private final RetryMarks retryMarks;
  private final RetryDrops retryDrops;
  private final Conversions conversions;
  private final ImportedRetries importedRetries;
  private final FinishedLetters finishedLetters;

  private Applied applied;

  /** No command gets a lower log time: that of the last entry, or the end of a jump. */
  private long leastMillis;

  /** Numbers the message ids of the entry that is being applied. */
  private int ordinal;

  public BrokerState(Tables tables) {
    this(tables, new ChangedRows());
  }

  /**
   * @param changes records the writes; the caller reports their commits to it
   */
  public BrokerState(Tables tables, ChangedRows changes) {
    this.changes = changes;
    this.raw = tables;
    this.applied =
        tables.get(Table.META, Keys.applied()).map(Rows::applied).orElse(Applied.NOTHING);
    this.leastMillis = applied.timeMillis();
    this.tables = new Digest(changes.observe(tables), applied.digest());
    var counters = new Counters(this.tables);
    this.deadlines = new Deadlines(this.tables);
    this.leaseSweeps = new LeaseSweeps(this.tables, deadlines);
    this.queues = new Queues(this.tables, deadlines);
    this.timers = new Timers(this.tables, deadlines);
    this.held = new HeldMessages(this.tables, counters, timers, queues);
    this.catalogue = new Catalogue(this.tables);
    this.access = new AccessRows(this.tables, counters, catalogue);
    this.topics = new Topics(this.tables, counters, deadlines, leaseSweeps, held, catalogue);
    this.deadLetterTopics = new DeadLetterTopics(this.tables, counters, topics);
    this.placements = new Placements(this.tables, topics, catalogue);
    this.addedQueues = new AddedQueues(this.tables);
    var retryTopics = new RetryTopics(this.tables, deadlines, topics);
    this.groups =
        new ConsumerGroups(this.tables, counters, deadlines, leaseSweeps, catalogue, retryTopics);
    var deadLetters = new DeadLetters(this.tables, counters, deadLetterTopics, queues);
    this.leases = new Leases(this.tables, deadlines, deadLetters);
    this.filters = new ConsumerGroupFilters(this.tables);
    this.grants = new Grants(this.tables, leases);
    this.liteSubscriptions = new LiteSubscriptions(this.tables, counters, deadlines, leases);
    this.awaited = new AwaitedMessageGroups(this.tables, leases);
    this.settlements = new Settlements(this.tables, leases);
    this.messageIds = new MessageIds(this.tables, counters);
    this.sends =
        new Sends(
            this.tables,
            queues,
            held,
            new Producers(this.tables, counters),
            messageIds,
            new LiteSends(this.tables, counters, deadlines));
    this.locks = new QueueLocks(this.tables, counters, deadlines, groups);
    this.retries =
        new Retries(
            this.tables,
            groups,
            queues,
            retryTopics,
            deadLetterTopics,
            deadLetters,
            held,
            messageIds);
    this.retryMarks = new RetryMarks(this.tables, queues, groups);
    this.retryDrops = new RetryDrops(this.tables, deadlines, held);
    this.conversions = new Conversions(this.tables, deadlines, groups, retryTopics);
    this.replies = new StoredReplies(this.tables, counters);
    this.members = new Members(this.tables);
    this.levels = new FeatureLevels(this.tables);
    this.relocations = new Relocations(this.tables);
    this.trims = new Trims(this.tables, deadlines);
    var redeliveries = new Redeliveries(this.tables, leases, queues, retryTopics);
    this.finishedLetters = new FinishedLetters(this.tables, trims, redeliveries);
    this.importedRetries =
        new ImportedRetries(this.tables, deadlines, retryTopics, held, redeliveries, messageIds);
  }

  /** Turns the rows of a backup into those of a new cluster, before any entry is applied. */
  public static void beginNewCluster(Tables tables) {
    Members.forgetAll(tables);
    TimelineRow.markRestored(tables);
  }

  /**
   * Applies one command.
   *
   * @param entry the log entry of the command; the same for all commands of an entry
   * @param origin identifies the command across retries; absent if the command itself identifies
   *     repeats
   */
  public Outcome apply(LogEntryInfo entry, Optional<CommandOrigin> origin, Command command) {
    if (entry.index() <= applied.index()) {
      throw new IllegalStateException(
          "entry " + entry.index() + " comes after " + applied.index() + " was applied");
    }
    LogEntryInfo stamped = neverBack(entry);
    if (origin.isEmpty()) {
      return decide(stamped, command);
    }
    Optional<Reply> given = replies.find(origin.get());
    if (given.isPresent()) {
      return Outcome.of(given.get());
    }
    if (!replies.hasCapacity(stamped)) {
      return Capacities.reached(
          tables,
          Capacity.RECENT_CHANGES,
          Capacities.limit(tables, Capacity.RECENT_CHANGES)
              + " commands of the last "
              + Limits.REPLY_MILLIS / 1_000
              + " s are remembered, more do not fit: try again later");
    }
    Outcome outcome = decide(stamped, command);
    // The leader repeats such a change with the same origin, and no copy of the old command can
    // succeed.
    if (!(outcome.reply() instanceof Reply.Rejected rejected
        && rejected.reason() == Rejection.ACCESS_CHANGED)) {
      replies.remember(stamped, origin.get(), outcome.reply());
    }
    return outcome;
  }

  /** Ends an entry: writes its index, log time and digest to the rows. */
  public void finish(LogEntryInfo entry) {
    LogEntryInfo stamped = neverBack(entry);
    messageIds.finish(stamped);
    keepDigest(stamped);
    applied = new Applied(stamped.index(), stamped.term(), stamped.timeMillis(), tables.value());
    leastMillis = stamped.timeMillis();
    // Not part of the digest, because the row contains the digest itself.
    raw.put(Table.META, Keys.applied(), Rows.applied(applied));
    ordinal = 0;
  }

  /** The last log entry that the rows include. */
  public Applied applied() {
    return applied;
  }

  public ChangedRows changes() {
    return changes;
  }

  /** The group's feature level after the last applied command. */
  public Features features() {
    return FeatureLevels.read(raw);
  }

  private Outcome decide(LogEntryInfo entry, Command command) {
    return levels.allow(command)
        ? deadlines.finish(entry, command.accept(new Rules(entry)))
        : levels.refused(command);
  }

  /** Gives each command of an entry to the part of the state that decides it. */
  private final class Rules implements Command.Visitor<Outcome> {
    private final LogEntryInfo entry;

    Rules(LogEntryInfo entry) {
      this.entry = entry;
    }

    @Override
    public Outcome visit(Command.SendMessages send) {
      int firstOrdinal = ordinal;
      ordinal += send.runs().size();
      return sends.apply(entry, send, firstOrdinal);
    }

    @Override
    public Outcome visit(Command.AdoptMessageIds adopt) {
      int firstOrdinal = ordinal;
      ordinal += adopt.ids().size();
      return sends.adopt(entry, adopt, firstOrdinal);
    }

    @Override
    public Outcome visit(Command.LocateSend locate) {
      return sends.locate(entry, locate, ordinal++);
    }

    @Override
    public Outcome visit(Command.CreateTopic create) {
      return topics.create(entry, create);
    }

    @Override
    public Outcome visit(Command.AlterTopic alter) {
      return withLiteSweeps(
          entry, topics.alter(entry, alter), Topics.find(tables, alter.topic()).stream());
    }

    @Override
    public Outcome visit(Command.DeleteTopic delete) {
      Optional<Topic> before = Topics.find(tables, delete.topic());
      return retryDrops.afterDeletion(entry, before, topics.delete(entry, delete));
    }

    @Override
    public Outcome visit(Command.BindNamespace bind) {
      return NamespaceBindings.apply(tables, entry, bind);
    }

    @Override
    public Outcome visit(Command.Guarded guarded) {
      return Guards.check(tables, guarded.guard())
          .map(rejected -> Outcome.of(rejected))
          .orElseGet(() -> guarded.change().accept(this));
    }

    @Override
    public Outcome visit(Command.PlaceTopic place) {
      return placements.apply(entry, place);
    }

    @Override
    public Outcome visit(Command.PutBrokerGroups put) {
      return catalogue.put(entry, put);
    }

    @Override
    public Outcome visit(Command.DrainBrokerGroup drain) {
      return catalogue.drain(entry, drain);
    }

    @Override
    public Outcome visit(Command.RemoveBrokerGroup remove) {
      return catalogue.remove(entry, remove);
    }

    @Override
    public Outcome visit(Command.PutAccess put) {
      return access.put(put);
    }

    @Override
    public Outcome visit(Command.SetLimits set) {
      Outcome outcome = Capacities.set(tables, set);
      messageIds.readLimit();
      return outcome;
    }

    @Override
    public Outcome visit(Command.EarlierQueuesConsumed consumed) {
      return groups.earlierConsumed(consumed);
    }

    @Override
    public Outcome visit(Command.AwaitMessageGroups await) {
      return awaited.apply(entry, await);
    }

    @Override
    public Outcome visit(Command.InheritSubscription inherit) {
      return groups.inherit(entry, inherit);
    }

    @Override
    public Outcome visit(Command.SubscriptionsInherited inherited) {
      return addedQueues.inherited(inherited);
    }

    @Override
    public Outcome visit(Command.CatalogueFollowed followed) {
      return catalogue.followed(followed);
    }

    @Override
    public Outcome visit(Command.CreateConsumerGroup create) {
      return groups.create(entry, create);
    }

    @Override
    public Outcome visit(Command.DeleteConsumerGroup delete) {
      return groups.delete(entry, delete);
    }

    @Override
    public Outcome visit(Command.CommitOffsets commit) {
      return groups.commit(entry, commit);
    }

    @Override
    public Outcome visit(Command.SetOffsets set) {
      return retryMarks.commit(entry, set);
    }

    @Override
    public Outcome visit(Command.MarkRetries mark) {
      return retryMarks.mark(entry, mark);
    }

    @Override
    public Outcome visit(Command.SetMemberFilters set) {
      return MemberFilters.set(tables, entry, set);
    }

    @Override
    public Outcome visit(Command.HandOver handOver) {
      var known = new RetryView(tables, handOver.consumerGroup());
      return retries.handOver(
          entry,
          handOver,
          offset -> known.of(handOver.topicId(), handOver.queue(), offset).isPresent());
    }

    @Override
    public Outcome visit(Command.LockQueues lock) {
      return locks.lock(entry, lock);
    }

    @Override
    public Outcome visit(Command.UnlockQueues unlock) {
      return locks.unlock(unlock);
    }

    @Override
    public Outcome visit(Command.SendBack back) {
      return retries.sendBack(entry, back, ordinal++);
    }

    @Override
    public Outcome visit(Command.OpenGroupTopic open) {
      return retries.open(entry, open);
    }

    @Override
    public Outcome visit(Command.ConvertConsumerGroup convert) {
      return withLiteStart(entry, conversions.apply(entry, convert), convert.consumerGroup());
    }

    @Override
    public Outcome visit(Command.SeekOffsets seek) {
      var skips = new ResetSkips(tables, entry.timeMillis(), seek.offsets());
      Outcome moved =
          withLiteStart(entry, groups.seek(entry, seek, skips::count), seek.consumerGroup());
      return retryDrops.afterReset(
          entry, seek, withLiteSweeps(entry, moved, Topics.find(tables, seek.topic()).stream()));
    }

    @Override
    public Outcome visit(Command.SubscribeGroup subscribe) {
      Outcome outcome = groups.subscribe(entry, subscribe);
      return FeatureLevels.allows(tables, Feature.MISSED_MESSAGES)
          ? withLiteStart(entry, outcome, subscribe.consumerGroup())
          : outcome;
    }

    @Override
    public Outcome visit(Command.StartOffsets start) {
      return groups.start(entry, start);
    }

    @Override
    public Outcome visit(Command.NotePull note) {
      return groups.notePull(entry, note);
    }

    @Override
    public Outcome visit(Command.ImportOffsets imported) {
      return groups.importOffsets(imported);
    }

    @Override
    public Outcome visit(Command.ImportRetries imported) {
      return groups.importInto(
          imported.consumerGroup(),
          imported.topic(),
          (topic, group) -> importedRetries.add(entry, topic, group, imported));
    }

    @Override
    public Outcome visit(Command.StartSubscription start) {
      return groups.start(entry, start);
    }

    @Override
    public Outcome visit(Command.SubscriptionAnnounced announced) {
      return groups.announced(announced);
    }

    @Override
    public Outcome visit(Command.EndSubscription end) {
      return retryDrops.afterEnd(entry, end, groups.end(entry, end));
    }

    @Override
    public Outcome visit(Command.PutDeadLetterSettings put) {
      return deadLetterTopics.put(entry, put.settings());
    }

    @Override
    public Outcome visit(Command.GrantLeases grant) {
      return grants.apply(entry, grant);
    }

    @Override
    public Outcome visit(Command.UpdateFilters update) {
      return filters.update(entry, update);
    }

    @Override
    public Outcome visit(Command.SubscribeNames subscribe) {
      return liteSubscriptions.apply(entry, subscribe);
    }

    @Override
    public Outcome visit(Command.AlterConsumerGroup alter) {
      return groups.alter(entry, alter);
    }

    @Override
    public Outcome visit(Command.AssignPops assign) {
      return groups.assignPops(entry, assign);
    }

    @Override
    public Outcome visit(Command.PauseConsumerGroup pause) {
      return groups.pause(entry, pause);
    }

    @Override
    public Outcome visit(Command.FinishDeadLetters finish) {
      return finishedLetters.apply(entry, finish);
    }

    @Override
    public Outcome visit(Command.SettleLeases settle) {
      return settlements.apply(entry, settle);
    }

    @Override
    public Outcome visit(Command.RecallMessage recall) {
      return held.recall(recall);
    }

    @Override
    public Outcome visit(Command.EndTransaction end) {
      return held.end(entry, end);
    }

    @Override
    public Outcome visit(Command.HeardChecks heard) {
      return held.heard(entry, heard);
    }

    @Override
    public Outcome visit(Command.HeldForwarded forwarded) {
      return held.forwarded(forwarded);
    }

    @Override
    public Outcome visit(Command.AdvanceTime advance) {
      return advanceTime(entry);
    }

    @Override
    public Outcome visit(Command.FollowClocks follow) {
      Outcome outcome = TimelineRow.follow(tables, entry, follow);
      leastMillis = Math.max(leastMillis, TimelineRow.read(tables).reachedMillis());
      return outcome;
    }

    @Override
    public Outcome visit(Command.ConfirmTime confirm) {
      return TimelineRow.confirm(tables, entry);
    }

    @Override
    public Outcome visit(Command.RelocateBodies relocate) {
      return relocations.apply(entry, relocate);
    }

    @Override
    public Outcome visit(Command.TrimQueues trim) {
      return withLiteSweeps(
          entry,
          retryDrops.afterTrim(
              entry,
              trim,
              trims.apply(
                  entry, trim, one -> KeptMessages.sweep(tables, one.topicId(), one.queue()))),
          trim.trims().stream().flatMap(one -> Topics.find(tables, one.topicId()).stream()));
    }

    @Override
    public Outcome visit(Command.Membership change) {
      return members.apply(change);
    }

    @Override
    public Outcome visit(Command.RaiseLevel raise) {
      boolean deletedBefore = FeatureLevels.allows(tables, Feature.DELETED_LITE_MESSAGES);
      Outcome outcome = levels.raise(entry, raise);
      messageIds.readLimit();
      // Names that have expired at a lower level have left their messages.
      return !deletedBefore && FeatureLevels.allows(tables, Feature.DELETED_LITE_MESSAGES)
          ? withLiteSweeps(entry, outcome, Topics.all(tables).stream())
          : outcome;
    }
  }

  /** Lets the counts of a group that selects names follow a command that sets where it starts. */
  private Outcome withLiteStart(LogEntryInfo entry, Outcome outcome, String consumerGroup) {
    if (outcome.reply() instanceof Reply.Rejected) {
      return outcome;
    }
    Optional<Topic> topic =
        ConsumerGroups.findNamed(tables, consumerGroup)
            .flatMap(group -> LiteGroups.addIfStarted(tables, group));
    return withLiteSweeps(entry, outcome, topic.stream());
  }

  /** Lets the rows of lite topics follow a change of their messages, expiry or consumer groups. */
  private Outcome withLiteSweeps(LogEntryInfo entry, Outcome outcome, Stream<Topic> changed) {
    if (outcome.reply() instanceof Reply.Rejected) {
      return outcome;
    }
    var effects = new ArrayList<>(outcome.effects());
    changed
        .filter(Topic::isLite)
        .forEach(
            topic ->
                effects.add(deadlines.add(Deadline.ofLiteSweep(entry.timeMillis(), topic.id()))));
    return new Outcome(outcome.reply(), effects);
  }

  private Outcome advanceTime(LogEntryInfo entry) {
    LeaseStep step = leases.begin(entry);
    HeldStep heldStep = held.begin(entry, features());
    // Only what is due now. Deadlines that this step adds are left for the next one.
    List<Deadline> due = deadlines.due(entry.timeMillis(), Limits.DEADLINES_PER_STEP);
    List<Deadline> retention =
        deadlines.dueRetention(entry.timeMillis(), Limits.DEADLINES_PER_STEP);
    var share = Timers.Share.of(due, entry.timeMillis());
    var unlocked = new LinkedHashSet<Effect>();
    var missed = new MissedSweep(tables, step);
    for (List<Deadline> line : List.of(due, retention)) {
      long changesBefore = tables.changes();
      BooleanSupplier mayChange = () -> tables.changes() - changesBefore <= Limits.STEP_ROWS;
      Consumer<Deadline> timer = each -> timers.serve(each, share, mayChange, heldStep::serve);
      for (Deadline deadline : line) {
        if (!mayChange.getAsBoolean()) {
          break;
        }
        if (deadline.kind() != Deadlines.Kind.IMPORTED_RETRIES) {
          deadlines.remove(deadline);
          serve(entry, step, missed, timer, unlocked, deadline).ifPresent(deadlines::add);
        }
      }
    }
    var effects = new ArrayList<Effect>(step.end());
    effects.addAll(heldStep.end());
    effects.addAll(unlocked);
    serveImportedRetries(entry, due, effects);
    deadlines.earliest().ifPresent(time -> effects.add(new Effect.DueAt(time)));
    return new Outcome(new Reply.Done(), effects);
  }

  /**
   * Serves one queue. It comes last, because it reads rows that the other steps write at their end.
   */
  private void serveImportedRetries(LogEntryInfo entry, List<Deadline> due, List<Effect> effects) {
    for (Deadline deadline : due) {
      if (deadline.kind() == Deadlines.Kind.IMPORTED_RETRIES) {
        deadlines.remove(deadline);
        importedRetries.step(entry, deadline, () -> ordinal++, effects).ifPresent(deadlines::add);
        return;
      }
    }
  }

  /**
   * Processes one step of a deadline. Returns the deadline for the next step, if there is more to
   * do.
   */
  private Optional<Deadline> serve(
      LogEntryInfo entry,
      LeaseStep step,
      MissedSweep missed,
      Consumer<Deadline> timer,
      Set<Effect> unlocked,
      Deadline deadline) {
    boolean done =
        switch (deadline.kind()) {
          case QUEUE_RETENTION -> {
            Optional<Topic> found = Topics.find(tables, deadline.id());
            found
                .flatMap(
                    topic ->
                        queues.trim(
                            entry,
                            topic,
                            deadline.queue(),
                            KeptMessages.sweep(tables, topic.id(), deadline.queue())))
                .ifPresent(deadlines::add);
            found
                .filter(Topic::isLite)
                .map(topic -> Deadline.ofLiteSweep(entry.timeMillis(), topic.id()))
                .ifPresent(deadlines::add);
            yield true;
          }
          case LITE_SWEEP -> {
            Topics.find(tables, deadline.id())
                .flatMap(topic -> new LiteSweep(tables, step, topic).run())
                .ifPresent(deadlines::add);
            yield true;
          }
          case COUNT_MISSED -> {
            missed.count(deadline).ifPresent(deadlines::add);
            yield true;
          }
          case DROP_DELETED -> missed.drop(deadline);
          case FORGET_DELIVERED -> step.forgetDelivered(deadline);
          case LITE_CLIENTS -> liteSubscriptions.expire(deadline);
          case SWEEP_TOPIC -> topics.sweep(deadline.id(), Limits.SWEEP_ROWS);
          case SWEEP_CONSUMER_GROUP -> groups.sweep(deadline.id(), Limits.SWEEP_ROWS);
          case DROP_RETRIES -> retryDrops.step(entry, deadline.id());
          case IMPORTED_RETRIES -> throw new IllegalStateException("served after the others");
          case HELD, TURN -> {
            timer.accept(deadline);
            yield true;
          }
          case LEASE -> {
            step.expire(deadline);
            yield true;
          }
          case LOCK -> {
            locks.expire(deadline).ifPresent(unlocked::add);
            yield true;
          }
          case SWEEP_LEASES ->
              leaseSweeps.generations(
                      deadline.subscription(), deadline.lease().generation(), Limits.SWEEP_ROWS)
                  > 0;
        };
    return done ? Optional.empty() : Optional.of(deadline.at(entry.timeMillis()));
  }

  /** Leaders stamp entries with their own clocks. Log time in the state never goes back. */
  private LogEntryInfo neverBack(LogEntryInfo entry) {
    return entry.timeMillis() >= leastMillis
        ? entry
        : new LogEntryInfo(entry.index(), entry.term(), leastMillis);
  }

  /**
   * Stores the digest each time a multiple of {@link Limits#DIGEST_INTERVAL} is passed. Not every
   * log index belongs to an entry of the state machine, so the stored digest covers all entries
   * below the multiple.
   */
  private void keepDigest(LogEntryInfo entry) {
    long interval = entry.index() / Limits.DIGEST_INTERVAL;
    if (interval == applied.index() / Limits.DIGEST_INTERVAL) {
      return;
    }
    raw.put(
        Table.META, Keys.digest(interval * Limits.DIGEST_INTERVAL), Rows.int64(applied.digest()));
    byte[] first = Keys.digest(0);
    byte[] outdated =
        Keys.digest(Math.max(0, (interval - Limits.DIGESTS_KEPT + 1) * Limits.DIGEST_INTERVAL));
    raw.range(Table.META, first, outdated, Limits.DIGESTS_KEPT)
        .forEach(row -> raw.delete(Table.META, row.key()));
  }
}
