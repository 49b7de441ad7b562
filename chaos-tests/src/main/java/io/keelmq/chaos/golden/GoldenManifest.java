package io.keelmq.chaos.golden;

import com.google.common.base.CaseFormat;
import com.google.errorprone.annotations.FormatMethod;
import io.keelmq.broker.replica.RaftReplica;
import io.keelmq.broker.state.codec.LogEntryBytes;
import io.keelmq.broker.state.machine.Members.MemberRecord;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.CommandLevels;
import io.keelmq.broker.state.model.DeadLetterReason;
import io.keelmq.broker.state.model.Deduplication;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.model.StateRecords.Batch;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.broker.state.model.StateRecords.HeldRun;
import io.keelmq.broker.state.model.StateRecords.Progress;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.model.TimerOptions;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.model.Unanswered;
import io.keelmq.local.Waiting;
import io.keelmq.v1.ArchiveStatus;
import io.keelmq.v1.log.LogCommand;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.zip.CRC32C;

/**
 * The visible state of a replica, as lines that stay the same across versions: a line for each
 * topic, run (with a checksum of its messages' bytes), pending run, consumer group, lease, member
 * and producer, and the digest of everything. Stateless.
 */
final class GoldenManifest {

  /** Begins the line with the feature level, which is missing at the first level. */
  static final String LEVEL = "feature level ";

  /** The only namespace whose bindings are listed. */
  static final String NAMESPACE = "golden";

  /** The manifests of earlier levels list no commands. */
  private static final int COMMANDS_FROM_LEVEL = 5;

  private static final int MOST = 10_000;

  private final StateView state;
  private final RaftReplica replica;
  private final List<String> lines = new ArrayList<>();

  private GoldenManifest(RaftReplica replica) {
    this.replica = replica;
    this.state = replica.state();
  }

  static List<String> of(RaftReplica replica) {
    var manifest = new GoldenManifest(replica);
    manifest.topics();
    manifest.groups();
    manifest.catalogue();
    manifest.archive();
    manifest.commands();
    manifest.rest();
    return manifest.lines;
  }

  private void topics() {
    for (Topic topic : state.topics()) {
      line(
          "topic %s id %d type %s queues %d retention %d",
          topic.name(), topic.id(), topic.type(), topic.queues(), topic.retentionMillis());
      if (topic.retentionBytes() > 0) {
        line("  retention bytes %d", topic.retentionBytes());
      }
      if (topic.brokerChoosesQueue()) {
        line("  the broker chooses the queue");
      }
      if (topic.deduplication() != Deduplication.DEFAULT) {
        line("  deduplication %s", topic.deduplication());
      }
      topic
          .growths()
          .forEach(growth ->
              line("  grew from %d heads at %d", growth.headsBefore(), growth.timeMillis()));
      if (state.isRetryTopic(topic)) {
        line("  retries of a consumer group");
      }
      if (state.isBound(topic.name(), NAMESPACE)) {
        line("  used by the namespace %s", NAMESPACE);
      }
      topic.spread().ifPresent(spread -> spread(topic, spread));
      for (int queue = 0; queue < topic.queues(); queue++) {
        var bounds = state.bounds(topic.id(), queue);
        line("  queue %d from %d to %d", queue, bounds.firstOffset(), bounds.endOffset());
        if (!state.finishedLetters(topic, queue).isEmpty()) {
          line("    finished letters %s", state.finishedLetters(topic, queue));
        }
        long expired = state.countExpired(topic, bounds.firstOffset(), bounds.endOffset());
        if (expired > 0) {
          line("    %d expired", expired);
        }
        for (StoredRun run : state.runs(topic.id(), queue, bounds.firstOffset(), MOST)) {
          line(
              "    run %d count %d at %d %d skip %d time %d of %s bytes %s",
              run.firstOffset(),
              run.count(),
              run.logIndex(),
              run.position(),
              run.skip(),
              run.timeMillis(),
              run.source().map(StateRecords.Source::offset),
              bytes(run));
          retry(run);
          standing(topic, run);
          run.source()
              .map(StateRecords.Source::failure)
              .filter(failure -> !failure.equals(StateRecords.Failure.UNKNOWN))
              .ifPresent(this::failure);
          if (replica.log().isArchived(run.logIndex())) {
            line("      is archived");
          }
        }
      }
      for (HeldRun held : state.held(topic.id(), Optional.empty(), MOST)) {
        line(
            "  held %s queue %d half %s due %d checks %d bytes %s",
            held.id(),
            held.queue(),
            held.half(),
            held.dueMillis(),
            held.checks(),
            bytes(held.run()));
        timer(topic, held);
        retry(held.run());
        standing(topic, held.run());
      }
    }
    for (var settings : state.deadLetterSettings()) {
      line(
          "dead letters %s retention %d first queues %d",
          settings.topic(), settings.retentionMillis(), settings.firstQueues());
    }
  }

  private void failure(StateRecords.Failure failure) {
    line("      failed %d times with %s.", failure.attempts(), failure.error());
    if (failure.reason() != DeadLetterReason.UNKNOWN) {
      line("      for the reason %s", failure.reason());
    }
  }

  private void timer(Topic topic, HeldRun held) {
    TimerOptions timer = held.timer();
    if (!timer.isNone()) {
      line(
          "      timer key %s cancels %s delay %d belongs to %s",
          timer.key(),
          timer.cancels(),
          timer.delayMillis(),
          state.timer(topic.id(), timer.key()).map(HeldRun::id));
    }
  }

  private void standing(Topic topic, StoredRun run) {
    var retries = state.retries(topic.name().replaceFirst("%(RETRY|DLQ)%", ""));
    run.source()
        .flatMap(source -> retries.of(source.topicId(), source.queue(), source.offset()))
        .ifPresent(standing -> line("      its original is %s", standing.stage()));
    if (retries.hasMarksIn(topic) && retries.isClosed(run.firstOffset())) {
      line("      a closed retry");
    }
  }

  private void retry(StoredRun run) {
    run.source()
        .filter(source -> source.reconsumeTimes() > 0)
        .ifPresent(source ->
            line(
                "      sent back %d times from %d %d %d skip %d",
                source.reconsumeTimes(),
                source.topicId(),
                source.queue(),
                source.offset(),
                run.skip()));
  }

  private void lock(ConsumerGroup group, Topic topic, int queue) {
    state
        .lock(group.name(), topic.name(), queue)
        .ifPresent(lock ->
            line(
                "  %s queue %d locked by %s at %s until %d",
                topic.name(),
                queue,
                lock.owner().clientId(),
                lock.owner().address(),
                lock.deadlineMillis()));
  }

  private void spread(Topic topic, Spread spread) {
    Spread.Moves moves = spread.moves();
    line(
        "  spread %d groups %s self %d homes %s heads %s",
        spread.version(), spread.groups(), spread.self(), spread.homes(), spread.heads());
    line(
        "  follows %s targets %s opening %d was whole %s",
        moves.follows(), moves.targets(), moves.opening(), moves.wasWhole());
    if (!moves.starts().isEmpty()) {
      line("  starts %s", moves.starts());
      state
          .outboxAfter(0, 0)
          .filter(due -> due.topicId() == topic.id())
          .ifPresent(due ->
              due.runs()
                  .forEach(run -> line("  outbox of queue %d has %s", due.queue(), run.id())));
    }
    for (var id : state.messageIds(topic.id(), Optional.empty(), MOST).ids()) {
      line(
          "  id %s %s queue %d offset %d",
          id.getClientId(), id.getMessageId(), id.getQueue(), id.getOffset());
    }
  }

  /** Read through the log or from the archive, as a reader receives them. */
  private String bytes(StoredRun run) {
    var checksum = new CRC32C();
    var records = new AtomicReference<ByteBuffer>();
    Waiting.until(
        GoldenCheck.WITHIN,
        () -> {
          replica.log().records(run).ifPresent(records::set);
          return records.get() != null || !replica.log().isArchived(run.logIndex());
        });
    checksum.update(Objects.requireNonNull(records.get(), () -> "cannot read " + run));
    return "%d %08x".formatted(run.bytes(), checksum.getValue());
  }

  private void groups() {
    for (long topicId : state.inheritingTopics(0, MOST)) {
      line("topic %d inherits from queue %d", topicId, state.inheritsFrom(topicId).orElseThrow());
    }
    for (ConsumerGroup group : state.consumerGroups()) {
      var settings = group.settings();
      line(
          "group %s id %d kind %s fifo %s attempts %d latest %s",
          group.name(),
          group.id(),
          settings.kind(),
          settings.fifo(),
          settings.maxAttempts(),
          settings.fromLatest());
      if (group.paused()) {
        line("  is paused");
      }
      if (settings.canary()) {
        line("  has canaries");
      }
      if (state.assignsPops(group.name())) {
        line("  is set to POP");
      }
      for (Progress progress : state.progress(group.name())) {
        line(
            "  topic %d queue %d epoch %d committed %d",
            progress.topicId(), progress.queue(), progress.epoch(), progress.committedOffset());
      }
      for (Topic topic : state.topics()) {
        subscription(group, topic);
        new TreeMap<>(state.missed(group.id(), topic.id()).counts())
            .forEach((cause, count) -> line("  %s missed %d by %s", topic.name(), count, cause));
        for (var filter : state.memberFilters(topic.id(), group.id())) {
          line("  %s member with filter %s", topic.name(), filter.expression());
        }
        for (var filter : state.filters(group.id(), topic.id())) {
          line("  %s filter %d %s", topic.name(), filter.number(), filter.text().expression());
        }
        for (int queue = 0; queue < topic.queues(); queue++) {
          leases(group, topic, queue);
          lock(group, topic, queue);
        }
      }
    }
  }

  private void subscription(ConsumerGroup group, Topic topic) {
    if (!state.isSubscribed(group.id(), topic.id())) {
      long epoch = state.epoch(group.name(), topic.id());
      if (epoch > 0) {
        line("  %s ended before epoch %d", topic.name(), epoch);
      }
      return;
    }
    state
        .startQueues(group.id(), topic.id())
        .ifPresent(queues -> line("  %s started with %d queues", topic.name(), queues));
    long startMillis = state.startMillis(group.id(), topic.id());
    if (startMillis > 0) {
      line("  %s started at %d", topic.name(), startMillis);
    }
    state
        .youngMillis(group.id(), topic.id())
        .ifPresent(millis -> line("  %s skips queues older than %d", topic.name(), millis));
    if (state.isUnannounced(new StateRecords.Unannounced(topic.id(), group.id()))) {
      line(
          "  %s unannounced and %s",
          topic.name(), state.isStartTentative(group.id(), topic.id()) ? "tentative" : "decided");
    }
  }

  private void leases(ConsumerGroup group, Topic topic, int queue) {
    var cursor = state.cursor(group.id(), topic.id(), queue);
    if (cursor.isEmpty()) {
      return;
    }
    line(
        "  %s queue %d generation %d next %d batches %d leased %d ready %d blocked %d",
        topic.name(),
        queue,
        cursor.get().generation(),
        cursor.get().nextOffset(),
        cursor.get().batches(),
        cursor.get().leased(),
        cursor.get().ready(),
        cursor.get().blocked());
    var at = new Subscription(topic.id(), group.id(), queue);
    state
        .awaitedMessageGroups(at, cursor.get().generation())
        .ifPresent(hashes ->
            line("    earlier queues %s", hashes.isEmpty() ? "consumed" : "have " + hashes));
    if (state.isStartUndecided(at)) {
      line("    start undecided");
    }
    if (!state.withdrawn(at).isEmpty()) {
      line("    withdrawn %s", state.withdrawn(at));
    }
    line("    lowest %d", state.lowestOutstanding(group.id(), topic.id(), queue));
    for (Batch batch : state.leased(group.id(), topic.id(), queue, Optional.empty(), MOST)) {
      line("    leased %s", text(batch));
    }
    for (Batch batch : state.ready(group.id(), topic.id(), queue, 0, MOST)) {
      line("    ready %s", text(batch));
    }
    for (long hash : new long[] {11, 12}) {
      line(
          "    message group %d held %s",
          hash, state.messageGroupHeld(group.id(), topic.id(), queue, hash));
    }
  }

  private static String text(Batch batch) {
    Unanswered unanswered = batch.unanswered();
    return "%s %s attempt %d hash %d client %s until %d%s"
        .formatted(
            batch.id(),
            batch.offsets(),
            batch.attempt(),
            batch.messageGroupHash(),
            batch.clientId(),
            batch.deadlineMillis(),
            unanswered.equals(Unanswered.NONE)
                ? ""
                : " unanswered %d counts %s".formatted(unanswered.times(), unanswered.isAttempt()));
  }

  private void archive() {
    ArchiveStatus status = replica.archiveStatus().orElseThrow();
    if (status.getEndIndex() > 0) {
      line(
          "archive to entry %d: %d objects of %d bytes for %d, %d retired of %d bytes",
          status.getEndIndex(),
          status.getObjects(),
          status.getStoredBytes(),
          status.getBodyBytes(),
          status.getRetiredObjects(),
          status.getRetiredBytes());
    }
  }

  private void catalogue() {
    var groups = state.brokerGroups();
    if (groups.names().isEmpty()) {
      return;
    }
    line("catalogue %d self %d", state.catalogueVersion(), groups.self());
    groups.names().forEach(name -> line("  broker group %s %s", name, groups.stage(name)));
    var changes = state.catalogueChanges(0, MOST);
    changes.topics().forEach(topic -> line("  changed topic %s", topic.name()));
    changes
        .deletedGroups()
        .forEach(group -> line("  deleted group %s at %d", group.name(), group.version()));
  }

  /** Decodes the whole log, as a replica that replays it does. */
  private void commands() {
    long last = state.applied().index();
    for (long index = replica.status().logFirstIndex(); index <= last; index++) {
      Optional<ByteBuffer> entry = replica.log().entry(index);
      if (entry.isEmpty()) {
        continue;
      }
      for (var placed : LogEntryBytes.decode(index, entry.get()).commands()) {
        int level = CommandLevels.needed(placed.command());
        if (level >= COMMANDS_FROM_LEVEL) {
          line("entry %d %s of level %d", index, name(placed.command()), level);
        }
      }
    }
  }

  /** The name that the manifests have for a command. */
  private static String name(LogCommand command) {
    return switch (command.getCommandCase()) {
      case PUT_TOPIC -> command.getPutTopic().getAlter() ? "AlterTopic" : "CreateTopic";
      case PUT_CONSUMER_GROUP -> "CreateConsumerGroup";
      case RAISE_FEATURE_LEVEL -> "RaiseLevel";
      default ->
          CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, command.getCommandCase().name());
    };
  }

  private void rest() {
    if (state.features().level() > LevelRange.FIRST) {
      line("%s%d", LEVEL, state.features().level());
    }
    state
        .producer("golden-producer")
        .ifPresent(found -> line("producer %d %d", found.epoch(), found.lastSequence()));
    for (var shift : state.timeline().shifts()) {
      line(
          "clocks moved from %d to %d skipped %d step %d counts from %d",
          shift.sinceMillis(),
          shift.toMillis(),
          shift.skippedMillis(),
          shift.stepMillis(),
          shift.countsMillis());
    }
    line("held %d", state.heldCounts().waiting());
    line("due %d", state.nextDueMillis().orElse(0));
    for (MemberRecord memberRecord : state.members()) {
      line(
          "member %s %s votes %d",
          memberRecord.node(), memberRecord.raftAddress(), memberRecord.voting());
    }
    state.digests().forEach(at -> line("digest %d %016x", at.index(), at.digest()));
    line("digest of all %016x", state.applied().digest());
  }

  @FormatMethod
  private void line(String format, Object... values) {
    lines.add(String.format(Locale.ROOT, format, values));
  }
}
