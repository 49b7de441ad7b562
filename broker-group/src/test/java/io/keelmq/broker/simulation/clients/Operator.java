package io.keelmq.broker.simulation.clients;

import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.keelmq.broker.simulation.cluster.Cluster;
import io.keelmq.broker.simulation.oracle.ModelTopic;
import io.keelmq.broker.simulation.oracle.Place;
import io.keelmq.broker.simulation.oracle.Sent;
import io.keelmq.broker.simulation.oracle.Subscription;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.v1.AddBrokerGroupRequest;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.AlterConsumerGroupRequest;
import io.keelmq.v1.AlterTopicRequest;
import io.keelmq.v1.Code;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.ConvertConsumerGroupRequest;
import io.keelmq.v1.CreateConsumerGroupRequest;
import io.keelmq.v1.CreateTopicRequest;
import io.keelmq.v1.DrainBrokerGroupRequest;
import io.keelmq.v1.Origin;
import io.keelmq.v1.PauseConsumerGroupRequest;
import io.keelmq.v1.PurgeQueueRequest;
import io.keelmq.v1.SyncLiteNamesRequest;
import io.keelmq.v1.TopicType;
import io.keelmq.v1.WithdrawMessageRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Changes the cluster through the admin service. Repeats each change until it has an answer. */
public final class Operator {

  private static final String NAME = "operator";
  private static final long PAUSE_MILLIS = 4_000;

  private final Client client;
  private final List<String> addedGroups = new ArrayList<>(List.of(Cluster.FIRST_GROUP));
  private long sequence;
  private int openChanges;
  private boolean setsRetention;

  public Operator(Client client) {
    this.client = client;
  }

  /** The broker groups that are in the catalogue. */
  public List<String> addedGroups() {
    return List.copyOf(addedGroups);
  }

  public boolean isBusy() {
    return openChanges > 0;
  }

  /** The cluster refuses this while the group has no leader. */
  public void addGroup(String name) {
    change(
        AdminGrpc.getAddBrokerGroupMethod(),
        AddBrokerGroupRequest.newBuilder().setOrigin(origin()).setBrokerGroup(name).build(),
        () -> {
          if (!addedGroups.contains(name)) {
            addedGroups.add(name);
          }
        },
        Code.PRECONDITION_FAILED);
  }

  /** The cluster refuses to drain its last open group. */
  public void drain(String name, boolean undo) {
    change(
        AdminGrpc.getDrainBrokerGroupMethod(),
        DrainBrokerGroupRequest.newBuilder()
            .setOrigin(origin())
            .setBrokerGroup(name)
            .setUndo(undo)
            .build(),
        () -> {},
        Code.INVALID_ARGUMENT);
  }

  /**
   * @param groups empty: the topic is whole in the first group
   */
  public void createTopic(ModelTopic topic, int queues, List<String> groups) {
    var request =
        CreateTopicRequest.newBuilder()
            .setOrigin(origin())
            .setSpread(!groups.isEmpty())
            .addAllGroups(groups);
    request
        .getTopicBuilder()
        .setTopic(topic.name())
        .setType(TopicType.MIXED)
        .setQueues(topic.addQueues(queues));
    change(AdminGrpc.getCreateTopicMethod(), request.build(), () -> {});
  }

  /**
   * The cluster refuses this if a later request for more queues has overtaken it.
   *
   * @param groups empty: as they are
   */
  public void alterTopic(ModelTopic topic, int moreQueues, List<String> groups) {
    client.model().changing(topic);
    var request =
        AlterTopicRequest.newBuilder()
            .setOrigin(origin())
            .setTopic(topic.name())
            .addAllGroups(groups);
    if (moreQueues > 0) {
      request.setQueues(topic.addQueues(moreQueues)).setCountsOpenQueues(true);
    }
    change(AdminGrpc.getAlterTopicMethod(), request.build(), () -> {}, Code.INVALID_ARGUMENT);
  }

  public void setRetention(ModelTopic topic, long millis) {
    change(
        AdminGrpc.getAlterTopicMethod(),
        AlterTopicRequest.newBuilder()
            .setOrigin(origin())
            .setTopic(topic.name())
            .setRetentionMillis(millis)
            .build(),
        () -> {});
  }

  /** Calls one broker group that has dead letters. Does nothing while the last change is open. */
  public void setDeadLetterRetention(long millis) {
    List<String> groups = client.groupsOf(Rejecter.DEAD_LETTERS);
    if (setsRetention || groups.isEmpty()) {
      return;
    }
    setsRetention = true;
    String group = client.world().pick(groups);
    change(
        () -> client.anyBroker(group),
        AdminGrpc.getAlterTopicMethod(),
        AlterTopicRequest.newBuilder()
            .setOrigin(origin())
            .setTopic(Rejecter.DEAD_LETTERS)
            .setRetentionMillis(millis)
            .build(),
        () -> {
          setsRetention = false;
          client.model().retentionSet(millis);
        });
  }

  /** A group of kind lease gets so many attempts that no message becomes a dead letter. */
  public void createConsumerGroup(Subscription group) {
    Subscription.Settings settings = group.settings();
    var wanted =
        ConsumerGroup.newBuilder().setConsumerGroup(group.consumerGroup()).setKind(settings.kind());
    if (settings.kind() == ConsumerGroupKind.LEASE) {
      wanted
          .setFifo(settings.fifo())
          .setFromLatest(group.isCreatedFromLatest())
          .setMaxAttempts(Limits.MAX_ATTEMPTS);
    }
    change(
        AdminGrpc.getCreateConsumerGroupMethod(),
        CreateConsumerGroupRequest.newBuilder()
            .setOrigin(origin())
            .setConsumerGroup(wanted)
            .build(),
        () -> {});
  }

  /** Asks for what tools ask by default: several queues in all broker groups. */
  public void createLiteTopic(ModelTopic topic) {
    var request = CreateTopicRequest.newBuilder().setOrigin(origin()).setSpread(true);
    request.getTopicBuilder().setTopic(topic.name()).setType(TopicType.LITE).setQueues(8);
    topic.addQueues(1);
    change(AdminGrpc.getCreateTopicMethod(), request.build(), () -> {});
  }

  /** Binds an existing FIFO group to its topic. */
  public void bind(Subscription group, boolean exclusive, boolean wildcard) {
    var request =
        AlterConsumerGroupRequest.newBuilder()
            .setOrigin(origin())
            .setConsumerGroup(group.consumerGroup());
    request
        .getLiteBuilder()
        .setTopic(group.topic().name())
        .setExclusive(exclusive)
        .setWildcard(wildcard);
    change(AdminGrpc.getAlterConsumerGroupMethod(), request.build(), () -> {});
  }

  /** Changes the names of a lite topic that a member gets. */
  public void syncNames(
      Subscription group, String member, SyncLiteNamesRequest.Action action, List<String> names) {
    change(
        AdminGrpc.getSyncLiteNamesMethod(),
        SyncLiteNamesRequest.newBuilder()
            .setConsumerGroup(group.consumerGroup())
            .setTopic(group.topic().name())
            .setClientId(member)
            .setAction(action)
            .addAllNames(names)
            .build(),
        () -> {});
  }

  /** Deletes the messages before one that is stored. */
  public void purge(ModelTopic topic) {
    List<Place> places = topic.acknowledgedPlaces();
    if (places.isEmpty()) {
      return;
    }
    Place to = client.world().pick(places);
    client
        .trueLayout(topic)
        .groupOf(to.queue())
        .ifPresent(group -> {
          topic.purging(to);
          change(
              () -> client.anyBroker(group),
              AdminGrpc.getPurgeQueueMethod(),
              PurgeQueueRequest.newBuilder()
                  .setTopic(topic.name())
                  .setQueue(to.queue())
                  .setToOffset(to.offset())
                  .build(),
              () -> {});
        });
  }

  /** Pauses a consumer group, and resumes it a few seconds later. */
  public void pause(Subscription group) {
    openChanges++;
    setPaused(
        group,
        true,
        () -> client.within(PAUSE_MILLIS, () -> setPaused(group, false, () -> openChanges--)));
  }

  private void setPaused(Subscription group, boolean paused, Runnable done) {
    change(
        AdminGrpc.getPauseConsumerGroupMethod(),
        PauseConsumerGroupRequest.newBuilder()
            .setOrigin(origin())
            .setConsumerGroup(group.consumerGroup())
            .setResume(!paused)
            .build(),
        done);
  }

  void convert(Subscription group, ConsumerGroupKind kind, Runnable done) {
    var request = ConvertConsumerGroupRequest.newBuilder().setOrigin(origin()).setForce(true);
    request.getConsumerGroupBuilder().setConsumerGroup(group.consumerGroup()).setKind(kind);
    change(AdminGrpc.getConvertConsumerGroupMethod(), request.build(), done);
  }

  public void allowCanaries(Subscription group) {
    change(
        AdminGrpc.getAlterConsumerGroupMethod(),
        AlterConsumerGroupRequest.newBuilder()
            .setOrigin(origin())
            .setConsumerGroup(group.consumerGroup())
            .setCanary(true)
            .build(),
        () -> {});
  }

  /**
   * Parks or skips a stored message.
   *
   * @param done called if the cluster has done that
   */
  public void withdraw(Subscription group, Sent message, boolean park, Runnable done) {
    Place place = message.place().orElseThrow();
    String home = client.trueLayout(group.topic()).groupOf(place.queue()).orElseThrow();
    change(
        () -> client.anyBroker(home),
        AdminGrpc.getWithdrawMessageMethod(),
        WithdrawMessageRequest.newBuilder()
            .setOrigin(origin())
            .setConsumerGroup(group.consumerGroup())
            .setTopic(group.topic().name())
            .setQueue(place.queue())
            .setOffset(place.offset())
            .setPark(park)
            .build(),
        done,
        Code.PRECONDITION_FAILED);
  }

  private Origin origin() {
    return Origin.newBuilder().setId(1).setSequence(++sequence).build();
  }

  /**
   * @param refusals codes with which the cluster may refuse the change for good
   */
  private <Q, R> void change(
      MethodDescriptor<Q, R> method, Q request, Runnable done, Code... refusals) {
    change(client::anyBroker, method, request, done, refusals);
  }

  private <Q, R> void change(
      Supplier<Channel> broker,
      MethodDescriptor<Q, R> method,
      Q request,
      Runnable done,
      Code... refusals) {
    openChanges++;
    client.call(
        broker.get(),
        method,
        request,
        responses -> {
          openChanges--;
          done.run();
        },
        error -> {
          client.check(NAME, error, refusals);
          client.soon(() -> {
            openChanges--;
            if (!List.of(refusals).contains(error.getCode())) {
              change(broker, method, request, done, refusals);
            }
          });
        });
  }
}
