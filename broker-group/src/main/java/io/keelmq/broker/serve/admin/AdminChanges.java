package io.keelmq.broker.serve.admin;

import io.keelmq.broker.Proposal;
import io.keelmq.broker.serve.catalogue.ConsumerGroupKinds;
import io.keelmq.broker.serve.read.ReadStarts;
import io.keelmq.broker.serve.rpc.BaselineCheck;
import io.keelmq.broker.serve.rpc.LeaderCall;
import io.keelmq.broker.serve.rpc.ReplyMapper;
import io.keelmq.broker.serve.rpc.RpcError;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.CommandOrigin;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LiteBinding;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.v1.AlterConsumerGroupRequest;
import io.keelmq.v1.CommitOffsetsRequest;
import io.keelmq.v1.CommitOffsetsResponse;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.GetOffsetsResponse;
import io.keelmq.v1.Origin;
import io.keelmq.v1.PauseConsumerGroupRequest;
import io.keelmq.v1.QueueOffset;
import io.keelmq.v1.ReadRequest;
import io.keelmq.v1.SeekOffsetsRequest;
import io.keelmq.v1.log.AlterConsumerGroup;
import io.keelmq.v1.log.CommitOffsets;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.LogQueueOffset;
import io.keelmq.v1.log.PauseConsumerGroup;
import io.keelmq.v1.log.SeekOffsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Changes of topics, consumer groups and offsets, executed on the leader. Thread-safe. A change
 * without an origin gets one here, before it is forwarded, so that the state machine recognizes
 * retries.
 */
public final class AdminChanges {

  private final ServerContext context;
  private final long originId;
  private final AtomicLong sequence = new AtomicLong();

  /**
   * @param originId random, not 0, unique to this process
   */
  public AdminChanges(ServerContext context, long originId) {
    this.context = context;
    this.originId = originId;
  }

  /** Returns the caller's origin of a change, or a new one. */
  public Origin name(Origin given) {
    return given.getId() != 0
        ? given
        : Origin.newBuilder().setId(originId).setSequence(sequence.incrementAndGet()).build();
  }

  /** Proposes one command and converts its reply. */
  public <R> LeaderCall.AtLeader<R> propose(
      Origin origin, LogCommand command, Function<Reply, Optional<R>> response) {
    return propose(Optional.of(origin), command, response);
  }

  /**
   * @param origin absent if the state machine recognizes repeats of the command without it
   */
  public <R> LeaderCall.AtLeader<R> propose(
      Optional<Origin> origin, LogCommand command, Function<Reply, Optional<R>> response) {
    return propose(context, origin, command, response);
  }

  /** The same in any broker group, for a caller that has its origin. */
  public static <R> LeaderCall.AtLeader<R> propose(
      ServerContext group,
      Optional<Origin> origin,
      LogCommand command,
      Function<Reply, Optional<R>> response) {
    return done ->
        group
            .replica()
            .propose(
                new Proposal(
                    origin.map(name -> new CommandOrigin(name.getId(), name.getSequence())),
                    command,
                    List.of(),
                    outcome ->
                        done.accept(LeaderCall.answer(outcome, reply -> map(reply, response)))));
  }

  private <R> void propose(
      Optional<Origin> origin,
      LogCommand command,
      Function<Reply, Optional<R>> response,
      Consumer<LeaderCall.Answer<R>> done) {
    propose(context, origin, command, response).run(done);
  }

  private static <R> LeaderCall.Answer<R> map(Reply reply, Function<Reply, Optional<R>> response) {
    Optional<R> mapped = response.apply(reply);
    return mapped.isPresent()
        ? new LeaderCall.Answer.Final<>(mapped.get())
        : new LeaderCall.Answer.Refused<>(ReplyMapper.unexpected(reply));
  }

  /** Returns what is wrong with a group's filter retention time, if anything is. */
  static Optional<RpcError> checkFilterKeep(ConsumerGroup group) {
    if (!group.hasFilterKeepMillis()) {
      return Optional.empty();
    }
    long millis = group.getFilterKeepMillis();
    if (group.getKind() != ConsumerGroupKind.LEASE && !group.hasLite()) {
      return Optional.of(
          RpcError.invalid("filter_keep_millis is a setting of groups of kind LEASE"));
    }
    if (millis < 0 || millis > Limits.MAX_FILTER_KEEP_MILLIS) {
      return Optional.of(
          RpcError.invalid(
              "filter_keep_millis " + millis + ": expected 0 to " + Limits.MAX_FILTER_KEEP_MILLIS));
    }
    return Optional.empty();
  }

  /**
   * Creates a group. If it exists with the same settings, only its filter retention time may
   * change.
   */
  LeaderCall.AtLeader<ConsumerGroup> createGroup(Origin origin, ConsumerGroup wanted) {
    ConsumerGroupSettings settings = ReplyMapper.settings(wanted);
    String name = wanted.getConsumerGroup();
    return done ->
        propose(
            Optional.of(origin),
            Commands.of(settings.toProto(name)),
            reply -> made(reply, name, settings),
            made -> {
              boolean alters =
                  made instanceof LeaderCall.Answer.Final<ConsumerGroup> group
                      && wanted.hasFilterKeepMillis()
                      && group.response().getFilterKeepMillis() != wanted.getFilterKeepMillis();
              if (alters) {
                propose(
                    Optional.empty(),
                    Commands.of(
                        AlterConsumerGroup.newBuilder()
                            .setConsumerGroup(name)
                            .setFilterKeepMillis(wanted.getFilterKeepMillis())),
                    reply -> made(reply, name, settings),
                    done);
              } else {
                done.accept(made);
              }
            });
  }

  LeaderCall.AtLeader<ConsumerGroup> alterGroup(Origin origin, AlterConsumerGroupRequest request) {
    String name = request.getConsumerGroup();
    var alter =
        AlterConsumerGroup.newBuilder()
            .setConsumerGroup(name)
            .setKeepsFilterTime(!request.hasFilterKeepMillis())
            .setFilterKeepMillis(request.getFilterKeepMillis())
            .setSetsRetryDelays(request.hasRetryDelays())
            .addAllRetryDelaysMillis(request.getRetryDelays().getMillisList());
    if (request.hasMaxAttempts()) {
      alter.setMaxAttempts(request.getMaxAttempts());
    }
    if (request.hasLite()) {
      alter.setLite(LiteBinding.of(request.getLite()).toProto());
    }
    return propose(
        origin,
        Commands.of(alter),
        reply ->
            made(reply, name, ConsumerGroupSettings.of(ConsumptionKind.LEASE).with(alter.build())));
  }

  LeaderCall.AtLeader<ConsumerGroup> pauseGroup(PauseConsumerGroupRequest request) {
    String name = request.getConsumerGroup();
    boolean ofUpdate =
        request.getOfUpdate()
            && context.replica().state().features().allows(Feature.PAUSES_OF_UPDATES);
    return propose(
        request.getOrigin(),
        Commands.of(
            PauseConsumerGroup.newBuilder()
                .setConsumerGroup(name)
                .setPaused(!request.getResume())
                .setOfUpdate(ofUpdate)),
        reply -> made(reply, name, ConsumerGroupSettings.of(ConsumptionKind.LEASE)));
  }

  /** Returns what is wrong with the settings to which a group is converted, if anything is. */
  static Optional<RpcError> checkConversion(ConsumerGroup wanted) {
    var allowed =
        ConsumerGroup.newBuilder()
            .setConsumerGroup(wanted.getConsumerGroup())
            .setKind(ConsumerGroupKind.OFFSET);
    if (wanted.getKind() == ConsumerGroupKind.LEASE) {
      allowed
          .setKind(ConsumerGroupKind.LEASE)
          .setFifo(wanted.getFifo())
          .setMaxAttempts(Math.max(0, Math.min(wanted.getMaxAttempts(), Limits.MAX_ATTEMPTS)));
    }
    return allowed.build().equals(wanted)
        ? Optional.empty()
        : Optional.of(
            RpcError.invalid(
                "expected kind OFFSET without settings, or kind LEASE with only fifo and 1 to "
                    + Limits.MAX_ATTEMPTS
                    + " attempts"));
  }

  /** A long list must not reach the log, from which every replica would decode it. */
  static Optional<RpcError> checkRetryDelays(int count) {
    return count <= Limits.MAX_RETRY_DELAYS
        ? Optional.empty()
        : Optional.of(
            RpcError.invalid(count + " retry delays: expected at most " + Limits.MAX_RETRY_DELAYS));
  }

  /** Returns the group as stored: its kind may have been set by its first consumer. */
  private Optional<ConsumerGroup> made(Reply reply, String name, ConsumerGroupSettings settings) {
    return reply instanceof Reply.Done
        ? Optional.of(
            context
                .replica()
                .state()
                .consumerGroup(name)
                .map(ReplyMapper::group)
                .orElseGet(() -> ReplyMapper.group(name, settings)))
        : Optional.empty();
  }

  LeaderCall.AtLeader<CommitOffsetsResponse> commit(Origin origin, CommitOffsetsRequest request) {
    LeaderCall.AtLeader<CommitOffsetsResponse> commit =
        propose(
            origin,
            Commands.of(
                CommitOffsets.newBuilder()
                    .setConsumerGroup(request.getConsumerGroup())
                    .setTopic(request.getTopic())
                    .setEpoch(request.getEpoch())
                    .addAllOffsets(
                        request.getOffsetsList().stream()
                            .map(
                                to ->
                                    LogQueueOffset.newBuilder()
                                        .setQueue(to.getQueue())
                                        .setOffset(to.getOffset())
                                        .build())
                            .toList())),
            CatalogueChanges.done(CommitOffsetsResponse.getDefaultInstance()));
    return done ->
        new ConsumerGroupKinds(context)
            .check(
                request.getConsumerGroup(),
                request.getTopic(),
                ConsumptionKind.OFFSET,
                conflict ->
                    conflict.ifPresentOrElse(
                        rejected ->
                            done.accept(
                                new LeaderCall.Answer.Refused<>(ReplyMapper.refusal(rejected))),
                        () -> commit.run(done)));
  }

  /** Converts the targets to offsets on the leader, and moves the group there. */
  LeaderCall.AtLeader<GetOffsetsResponse> seek(SeekOffsetsRequest request) {
    return context.atReadPoint(done -> seekNow(request, done));
  }

  private void seekNow(
      SeekOffsetsRequest request, Consumer<LeaderCall.Answer<GetOffsetsResponse>> done) {
    StateView state = context.replica().state();
    Topic topic;
    List<ReadStarts.Start> starts;
    try {
      topic = ReadStarts.topic(state, request.getTopic());
      starts = ReadStarts.of(state, topic, asRead(request));
    } catch (ReadStarts.InvalidRequest invalid) {
      done.accept(new LeaderCall.Answer.Refused<>(invalid.why()));
      return;
    }
    var offsets = new ArrayList<LogQueueOffset>();
    starts.forEach(
        start ->
            offsets.add(
                LogQueueOffset.newBuilder()
                    .setQueue(start.queue())
                    .setOffset(start.start())
                    .build()));
    new BaselineCheck(
            context, request.getBaseline(), request.getTopic(), request.getConsumerGroup())
        .propose(
            Commands.of(
                SeekOffsets.newBuilder()
                    .setConsumerGroup(request.getConsumerGroup())
                    .setTopic(request.getTopic())
                    .addAllOffsets(offsets)),
            seek ->
                propose(
                    request.getOrigin(),
                    seek,
                    reply ->
                        reply instanceof Reply.Epoch epoch
                            ? Optional.of(moved(state, request, topic, epoch.epoch(), offsets))
                            : Optional.empty()))
        .run(done);
  }

  /** Converts seek targets to the start positions of a read. */
  static ReadRequest asRead(SeekOffsetsRequest request) {
    var read = ReadRequest.newBuilder().setTopic(request.getTopic()).setFrom(request.getFrom());
    for (var target : request.getTargetsList()) {
      var start = ReadRequest.QueueStart.newBuilder().setQueue(target.getQueue());
      if (target.hasFrom()) {
        start.setFrom(target.getFrom());
      }
      read.addQueues(start);
    }
    return read.build();
  }

  private static GetOffsetsResponse moved(
      StateView state,
      SeekOffsetsRequest request,
      Topic topic,
      long epoch,
      List<LogQueueOffset> wanted) {
    var response = GetOffsetsResponse.newBuilder().setEpoch(epoch);
    if (state.epoch(request.getConsumerGroup(), topic.id()) == epoch) {
      // The stored offsets, not the requested ones: a repeated call may have looked up others.
      for (StateRecords.Progress progress : state.progress(request.getConsumerGroup())) {
        if (progress.topicId() == topic.id()) {
          response.addOffsets(offset(progress.queue(), progress.committedOffset()));
        }
      }
    } else {
      wanted.forEach(to -> response.addOffsets(offset(to.getQueue(), to.getOffset())));
    }
    return response.build();
  }

  private static QueueOffset offset(int queue, long offset) {
    return QueueOffset.newBuilder().setQueue(queue).setOffset(offset).build();
  }
}
