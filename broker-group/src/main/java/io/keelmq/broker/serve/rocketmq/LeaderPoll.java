package io.keelmq.broker.serve.rocketmq;

import io.keelmq.broker.Leadership;
import io.keelmq.broker.serve.consume.Poll;
import io.keelmq.broker.serve.consume.PollOptions;
import io.keelmq.broker.serve.rocketmq.wire.DeliveredMessages;
import io.keelmq.broker.serve.rpc.LeaderCall;
import io.keelmq.broker.serve.rpc.RpcError;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.rocketmq.Caller;
import io.keelmq.rocketmq.v2.Message;
import io.keelmq.rocketmq.v2.Status;
import io.keelmq.v1.Delivery;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A poll at the leader: subscribes the group, joins the planner, and converts the messages. Used in
 * the serial executor of its call; the planner calls it on its own thread.
 */
final class LeaderPoll implements Poll.Listener {

  /** Called once with the outcome of the poll, on any thread. */
  interface Events {

    /** The receiver must call {@link #taken} or {@link #lost} afterwards. */
    void found(LeaderPoll from, List<Message> messages);

    /** The topic does not exist, or no leader confirmed that it does. */
    void noTopic(LeaderPoll from, Status why);

    void refused(LeaderPoll from, RpcError why);

    /**
     * The messages that were found cannot be sent. The receiver must call {@link #lost} afterwards.
     */
    void stuck(LeaderPoll from, RpcError why);

    /** Another attempt, here or at another replica, may succeed. */
    void broken(LeaderPoll from, RpcError why);
  }

  private final ServiceContext served;
  private final PollRequest wanted;
  private final Caller caller;
  private final boolean reportedLater;
  private final Leadership leadership;
  private final Events events;
  private volatile Optional<Poll> poll = Optional.empty();
  private volatile List<String> handles = List.of();
  private volatile boolean endSoon;
  private volatile boolean lost;
  private String groupName = "";
  private Optional<StateRecords.ConsumerGroup> group = Optional.empty();
  private Optional<Topic> topic = Optional.empty();

  /**
   * @param reportedLater whether another replica will report that the messages have reached the
   *     client
   */
  LeaderPoll(
      ServiceContext served,
      PollRequest wanted,
      Caller caller,
      boolean reportedLater,
      Leadership leadership,
      Events events) {
    this.served = served;
    this.wanted = wanted;
    this.caller = caller;
    this.reportedLater = reportedLater;
    this.leadership = leadership;
    this.events = events;
  }

  void start() {

    served.topics().find(wanted.topic(), caller, this::subscribe, why -> events.noTopic(this, why));
  }

  private void subscribe(TopicLookup.Found found) {
    topic = served.context().replica().state().topic(found.name());
    if (topic.isEmpty()) {
      events.broken(this, RpcError.noLeader("the topic is not known in this broker group yet"));
      return;
    }
    groupName = found.group(wanted.group());
    if (served.groups().isKnownSubscriber(groupName, topic.get())) {
      join();
    } else {
      served
          .planners()
          .execute(
              () -> served.groups().subscribe(groupName, topic.get(), this::subscribed),
              why -> events.broken(this, why));
    }
  }

  private void subscribed(LeaderCall.Answer<Boolean> answer) {
    if (answer instanceof LeaderCall.Answer.Final) {
      served.planners().execute(this::join, why -> events.broken(this, why));
    } else if (answer instanceof LeaderCall.Answer.Refused<Boolean> refused) {
      events.refused(this, refused.why());
    } else if (answer instanceof LeaderCall.Answer.NotDone<Boolean> notDone) {
      events.broken(this, notDone.why());
    } else {
      events.broken(this, RpcError.noLeader(((LeaderCall.Answer.Unclear<Boolean>) answer).why()));
    }
  }

  private void join() {
    if (lost) {
      return;
    }
    group = served.context().replica().state().consumerGroup(groupName);
    if (group.isEmpty()) {
      events.broken(this, RpcError.noLeader("the consumer group was deleted again"));
      return;
    }
    var joined =
        new Poll(
            new PollOptions(
                caller.clientId(),
                wanted.storedAttemptId(),
                wanted.filter(),
                wanted.invisibleMillis(),
                wanted.messages(),
                reportedLater),
            this);
    poll = Optional.of(joined);
    joined.start(served.planners(), groupName, topic.get().name());
    // These calls have no effect before the poll exists, so repeat them.
    if (lost) {
      joined.lost();
    } else if (endSoon) {
      joined.endSoon();
    }
  }

  /** Ends the poll with the messages that are available, because its time is over. */
  void endSoon() {
    endSoon = true;
    poll.ifPresent(Poll::endSoon);
  }

  /** One receipt handle for each lease that was found. */
  List<String> handles() {
    return handles;
  }

  /** The messages have reached their client. */
  void taken() {
    poll.ifPresent(Poll::taken);
  }

  /** No client takes the messages that were found, or may still be found. */
  void lost() {
    lost = true;
    poll.ifPresent(Poll::lost);
  }

  @Override
  public void found(List<Delivery> deliveries) {
    var delivered =
        new DeliveredMessages(
            served.context().nameForIds(),
            served.context().replica().state(),
            group.get(),
            topic.get(),
            wanted.topic(),
            caller.sdk(),
            leadership.leaderAddress().orElse(""));
    var messages = new ArrayList<Message>();
    var leased = new ArrayList<String>();
    for (Delivery delivery : deliveries) {
      List<Message> its = delivered.of(delivery, wanted.kept(), wanted.invisibleMillis());
      messages.addAll(its);
      if (!its.isEmpty()) {
        leased.add(its.get(0).getSystemProperties().getReceiptHandle());
      }
    }
    handles = leased;
    events.found(this, messages);
  }

  @Override
  public void refused(RpcError why) {
    events.refused(this, why);
  }

  @Override
  public void stuck(RpcError why) {
    events.stuck(this, why);
  }

  @Override
  public void broken(RpcError why) {
    events.broken(this, why);
  }
}
