package io.keelmq.broker.serve.rocketmq;

import io.grpc.SynchronizationContext;
import io.grpc.stub.ServerCallStreamObserver;
import io.keelmq.broker.Leadership;
import io.keelmq.broker.serve.rocketmq.wire.Statuses;
import io.keelmq.broker.serve.rocketmq.wire.Times;
import io.keelmq.broker.serve.rpc.LeaderRoute;
import io.keelmq.broker.serve.rpc.RpcError;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.broker.serve.rpc.StreamReset;
import io.keelmq.common.StatusDetails;
import io.keelmq.edge.connections.ClientConnection;
import io.keelmq.edge.memory.GatedCall;
import io.keelmq.rocketmq.Caller;
import io.keelmq.rocketmq.v2.Code;
import io.keelmq.rocketmq.v2.Message;
import io.keelmq.rocketmq.v2.ReceiveMessageRequest;
import io.keelmq.rocketmq.v2.ReceiveMessageResponse;
import io.keelmq.rocketmq.v2.Status;
import io.keelmq.server.WaitBudget;
import io.keelmq.v1.ErrorDetail;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One long poll of a client. It runs here if this replica leads, otherwise at the leader. When the
 * leader changes, the poll continues at the next one, under the same attempt id. Without a leader
 * it waits, and finally reports that there is no message, which clients do not treat as an error.
 *
 * <p>Fields that are not final are owned by {@link #serial}, a serial executor.
 */
final class ReceiveCall implements LeaderPoll.Events, RemotePoll.Events {

  /**
   * How long a poll that releases waits for the leader. No client waits for it, and if it ends
   * early, the messages stay hidden until their leases expire.
   */
  private static final long RELEASE_MILLIS = PollRequest.MIN_INVISIBLE_MILLIS;

  /** Thousands of polls wait through an election, and its end wakes them anyway. */
  private static final long MAX_PAUSE_MILLIS = 640;

  private static final Logger LOG = LoggerFactory.getLogger(ReceiveCall.class);

  private final ServiceContext served;
  private final SettleHandler settles;
  private final InstantSource wall;
  private final Caller caller;
  private final ReceiveMessageRequest request;
  private final PollRequest wanted;
  private final ServerCallStreamObserver<ReceiveMessageResponse> client;
  private final Runnable onEnd;
  private final boolean reportedLater;
  private final Optional<StreamReset> cut = StreamReset.current();
  private final Optional<ClientConnection> connection = ClientConnection.current();
  private final Optional<GatedCall> gated = GatedCall.current();
  private final SynchronizationContext serial =
      new SynchronizationContext((thread, defect) -> defect(defect));
  private final LeaderRoute route;
  private final long endNanos;

  private boolean answered;
  private boolean over;
  private Leadership failedUnder = Leadership.UNINITIALIZED;
  private long pauseMillis = ServerContext.RETRY_EVERY.toMillis();
  private Optional<SynchronizationContext.ScheduledHandle> timeLimit = Optional.empty();
  private Optional<LeaderPoll> local = Optional.empty();
  private Optional<RemotePoll> remote = Optional.empty();
  // Receipt handles in a response that has not reached the client yet.
  private List<String> handles = List.of();

  ReceiveCall(
      ServiceContext served,
      SettleHandler settles,
      InstantSource wall,
      Caller caller,
      ReceiveMessageRequest request,
      PollRequest wanted,
      ServerCallStreamObserver<ReceiveMessageResponse> client,
      Runnable onEnd) {
    this.served = served;
    this.settles = settles;
    this.wall = wall;
    this.caller = caller;
    this.request = request;
    this.wanted = wanted;
    this.client = client;
    this.onEnd = onEnd;
    this.reportedLater = ForwardHeaders.confirmsDelivery(caller);
    this.route = new LeaderRoute(context(), serial, this::attempt, this::leaderLost);
    this.endNanos = context().now() + TimeUnit.MILLISECONDS.toNanos(wanted.waitMillis());
  }

  private ServerContext context() {
    return served.context();
  }

  /** Called on the event loop, before the call returns to it. */
  void start() {
    client.setOnCancelHandler(() -> serial.execute(this::cancelled));
    client.setOnCloseHandler(() -> serial.execute(this::reached));
    served.clients().pollBegan(caller.clientId());
    route.watch();
    serial.execute(
        () -> {
          attempt();
          if (!over) {
            timeLimit = later(this::timeIsOver, wanted.waitMillis());
          }
        });
  }

  /** The server stops. */
  void stop() {
    serial.execute(
        () -> {
          if (route.isForwarded()) {
            refuse(RpcError.shuttingDown());
          } else {
            timeIsOver();
          }
        });
  }

  private Optional<SynchronizationContext.ScheduledHandle> later(Runnable task, long millis) {
    try {
      return Optional.of(
          serial.schedule(task, Math.max(0, millis), TimeUnit.MILLISECONDS, context().timer()));
    } catch (RejectedExecutionException e) {
      refuse(RpcError.shuttingDown());
      return Optional.empty();
    }
  }

  /**
   * For a task that writes messages. gRPC asks the event loop for a flush after each one. If the
   * loop writes them itself, they share one flush.
   */
  private void onEventLoop(Runnable task) {
    serial.executeLater(task);
    try {
      gated.ifPresentOrElse(
          call -> call.channel().eventLoop().execute(serial::drain), serial::drain);
    } catch (RejectedExecutionException e) {
      serial.drain();
    }
  }

  private void attempt() {
    if (answered || over || route.isTaken()) {
      return;
    }
    switch (route.choose()) {
      case SERVE -> {
        var poll = new LeaderPoll(served, wanted, caller, reportedLater, route.chosen(), this);
        local = Optional.of(poll);
        poll.start();
      }
      case FORWARD -> forward();
      case WAIT -> again();
      case REFUSE -> refuse(route.why());
    }
  }

  private void forward() {
    long waitMillis = Math.max(0, TimeUnit.NANOSECONDS.toMillis(endNanos - context().now()));
    var poll =
        new RemotePoll(
            context(),
            ForwardHeaders.ofPoll(caller).apply(route.leader()),
            wanted.releases() ? RELEASE_MILLIS : waitMillis,
            this);
    remote = Optional.of(poll);
    poll.start(
        request.toBuilder()
            .setAttemptId(wanted.attemptId())
            .setLongPollingTimeout(Times.duration(waitMillis))
            .build());
  }

  /** Tries again shortly, or when leadership changes, as long as there is time. */
  private void again() {
    route.leave();
    local = Optional.empty();
    remote = Optional.empty();
    if (answered || over) {
      return;
    }
    if (route.isForwarded()) {
      refuse(RpcError.noLeader("this replica lost the lead"));
    } else if (context().now() - endNanos >= 0) {
      nothing();
    } else {
      Leadership now = context().replica().leadership();
      pauseMillis =
          now.equals(failedUnder)
              ? Math.min(2 * pauseMillis, MAX_PAUSE_MILLIS)
              : ServerContext.RETRY_EVERY.toMillis();
      failedUnder = now;
      later(this::attempt, pauseMillis);
    }
  }

  private void leaderLost() {
    if (!answered) {
      // Its leases are in the state under the attempt id, so the next attempt gets them.
      local.ifPresent(LeaderPoll::lost);
      remote.ifPresent(RemotePoll::cancel);
      again();
    }
  }

  private void timeIsOver() {
    if (answered || over) {
      return;
    }
    if (local.isPresent()) {
      local.get().endSoon();
    } else if (remote.isEmpty()) {
      nothing();
    } else if (!wanted.releases()) {
      // The leader has the same time limit. If it does not answer, the call must not wait forever.
      later(this::nothing, WaitBudget.DEADLINE_MARGIN.toMillis());
    }
  }

  @Override
  public void found(LeaderPoll from, List<Message> messages) {
    onEventLoop(
        () -> {
          if (answered || over || !isLocal(from)) {
            from.lost();
          } else if (messages.isEmpty()) {
            nothing();
          } else {
            var frames = new ArrayList<ReceiveMessageResponse>(messages.size() + 2);
            frames.add(frame(Statuses.OK));
            for (Message message : messages) {
              frames.add(ReceiveMessageResponse.newBuilder().setMessage(message).build());
            }
            frames.add(now());
            answer(frames);
          }
        });
  }

  @Override
  public void noTopic(LeaderPoll from, Status why) {
    serial.execute(
        () -> {
          if (isLocal(from)) {
            refuse(why);
          }
        });
  }

  @Override
  public void refused(LeaderPoll from, RpcError why) {
    serial.execute(
        () -> {
          if (isLocal(from)) {
            refuse(why);
          }
        });
  }

  @Override
  public void stuck(LeaderPoll from, RpcError why) {
    serial.execute(
        () -> {
          if (!over && isLocal(from)) {
            String reason = context().refuse(why).getMessage();
            cancelled();
            // The client does not read, so a response would be stuck behind earlier data.
            cut.ifPresent(call -> call.now(reason));
          }
        });
  }

  @Override
  public void broken(LeaderPoll from, RpcError why) {
    serial.execute(
        () -> {
          if (isLocal(from)) {
            again();
          }
        });
  }

  private boolean isLocal(LeaderPoll from) {
    return local.filter(from::equals).isPresent();
  }

  @Override
  public void answered(RemotePoll from, List<ReceiveMessageResponse> frames) {
    onEventLoop(
        () -> {
          List<String> given = handles(frames);
          if (answered || over || !isRemote(from)) {
            release(given);
          } else {
            handles = given;
            answer(frames);
          }
        });
  }

  private static List<String> handles(List<ReceiveMessageResponse> frames) {
    return frames.stream()
        .filter(ReceiveMessageResponse::hasMessage)
        .map(frame -> frame.getMessage().getSystemProperties().getReceiptHandle())
        .toList();
  }

  @Override
  public void failed(RemotePoll from, Throwable failure) {
    serial.execute(
        () -> {
          if (answered || over || !isRemote(from)) {
            return;
          }
          ErrorDetail detail = StatusDetails.fromThrowable(failure);
          switch (detail.getCode()) {
            case NO_LEADER, SHUTTING_DOWN, NOT_INITIALIZED, OUTCOME_UNKNOWN, CODE_UNSPECIFIED ->
                again();
            default -> refuse(new RpcError(detail.getCode(), detail.getMessage()));
          }
        });
  }

  private boolean isRemote(RemotePoll from) {
    return remote.filter(from::equals).isPresent();
  }

  private void release(List<String> given) {
    if (!given.isEmpty()) {
      settles.release(caller, request.getGroup(), wanted.topic(), given);
    }
  }

  private void nothing() {
    answer(
        List.of(
            frame(Statuses.of(Code.MESSAGE_NOT_FOUND, "no message arrived during the poll")),
            now()));
  }

  private void refuse(RpcError why) {
    if (!route.isForwarded()) {
      refuse(Statuses.of(why));
    } else if (!answered && !over) {
      answered = true;
      end();
      client.onError(context().refuse(why));
    }
  }

  private void refuse(Status why) {
    answer(List.of(frame(why)));
  }

  private void answer(List<ReceiveMessageResponse> frames) {
    if (answered || over) {
      return;
    }
    answered = true;
    frames.forEach(client::onNext);
    client.onCompleted();
  }

  private static ReceiveMessageResponse frame(Status status) {
    return ReceiveMessageResponse.newBuilder().setStatus(status).build();
  }

  private ReceiveMessageResponse now() {
    return ReceiveMessageResponse.newBuilder()
        .setDeliveryTimestamp(Times.timestamp(wall.millis()))
        .build();
  }

  /** The whole response was sent. */
  private void reached() {
    local.ifPresent(LeaderPoll::taken);
    if (!route.isForwarded()) {
      confirm(local.map(LeaderPoll::handles).orElse(handles));
    }
    end();
  }

  /**
   * Messages that the client has not received would stay hidden, for hours if their leases are
   * renewed. A connection can be broken at the client's end while this end still takes responses.
   */
  private void confirm(List<String> sent) {
    if (sent.isEmpty() || connection.isEmpty()) {
      arrived(sent);
      return;
    }
    connection
        .get()
        .confirm(
            confirmed -> {
              if (confirmed) {
                arrived(sent);
              } else {
                context().callLater(() -> releaseUnconfirmed(sent), 0);
              }
            });
  }

  private void arrived(List<String> sent) {
    if (wanted.kept()) {
      served.reached().add(sent);
    }
  }

  private void releaseUnconfirmed(List<String> sent) {
    try {
      // The release may fail.
      served.reached().unconfirmed(sent);
      release(sent);
    } catch (RuntimeException e) {
      // The root of a thread. The group has closed, and its leader got no report of these leases.
      LOG.debug("unconfirmed messages were not released", e);
    }
  }

  private void cancelled() {
    if (over) {
      return;
    }
    local.ifPresent(LeaderPoll::lost);
    remote.ifPresent(RemotePoll::cancel);
    release(handles);
    end();
  }

  private void end() {
    if (over) {
      return;
    }
    over = true;
    handles = List.of();
    // The timer would keep this call and its bodies in memory, outside the budget.
    timeLimit.ifPresent(SynchronizationContext.ScheduledHandle::cancel);
    route.end();
    served.clients().pollEnded(caller.clientId());
    onEnd.run();
  }

  private void defect(Throwable cause) {
    LOG.error("a receive call failed", cause);
    local.ifPresent(LeaderPoll::lost);
    if (!answered && !over) {
      answered = true;
      end();
      client.onError(context().refuse(RpcError.internal(cause)));
    }
  }
}
