package io.keelmq.broker.serve.remoting.members;

import io.keelmq.broker.state.model.FilterText;
import io.keelmq.remoting.Connection;
import io.keelmq.remoting.Permit;
import io.keelmq.rocketmq.NameScope;
import io.keelmq.v1.ReportedConnection;
import io.keelmq.v1.ReportedConsumer;
import io.keelmq.v1.ReportedSubscription;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

/**
 * What this broker knows about the client of one connection. The lock of {@link LocalClients}
 * guards the changes; any thread may read the final and volatile fields.
 */
final class Session {

  /** RocketMQ's consume type of a push consumer. */
  static final String PUSH = "CONSUME_PASSIVELY";

  /** The memory that a connection needs besides its texts. */
  private static final int OVERHEAD_BYTES = 128;

  /**
   * The content of a heartbeat. Immutable.
   *
   * @param consumers by group
   */
  record Announced(
      Client client,
      NameScope scope,
      Permit permit,
      Map<String, Member> consumers,
      Set<String> producerGroups) {

    Announced {
      consumers = Collections.unmodifiableMap(new TreeMap<>(consumers));
      producerGroups = Collections.unmodifiableSet(new TreeSet<>(producerGroups));
    }

    boolean hasIdAndUserOf(Announced other) {
      return client.id().equals(other.client.id()) && permit.user().equals(other.permit.user());
    }

    /** Each request has a permit of its own, of which only the user counts here. */
    boolean saysTheSameAs(Announced other) {
      return hasIdAndUserOf(other)
          && client.equals(other.client)
          && consumers.equals(other.consumers)
          && producerGroups.equals(other.producerGroups);
    }

    Announced without(Optional<String> consumerGroup, Optional<String> producerGroup) {
      var otherConsumers = new TreeMap<>(consumers);
      var otherProducers = new TreeSet<>(producerGroups);
      consumerGroup.ifPresent(otherConsumers::remove);
      producerGroup.ifPresent(otherProducers::remove);
      return new Announced(client, scope, permit, otherConsumers, otherProducers);
    }
  }

  /**
   * Changes with all that a report has besides the heartbeat. Only a heartbeat shrinks the sets.
   */
  private record Stamp(
      boolean quiet, int orderlyGroups, int rebalancingGroups, int poppingGroups, long queues) {}

  final Connection connection;
  final String host;
  final long id;
  final QueueUse queues;

  /** Producer groups that its sends have named. They stay whatever its heartbeats say. */
  final Set<String> senderGroups = ConcurrentHashMap.newKeySet();

  /** Consumer groups for which it has asked for queue locks. */
  final Set<String> orderlyGroups = ConcurrentHashMap.newKeySet();

  /** Consumer groups in which it has popped. */
  final Set<String> poppingGroups = ConcurrentHashMap.newKeySet();

  /** Consumer groups whose members it has asked for. */
  final Set<String> rebalancingGroups = ConcurrentHashMap.newKeySet();

  volatile Optional<Announced> announced = Optional.empty();
  volatile boolean isRegistered;
  volatile boolean isClosed;

  /** Its part of the broker's limit. */
  int bytes;

  /** When its user first announced its client id. */
  long claimedMillis;

  long heartbeatNanos;
  long closedNanos;

  /** Its open requests that are watched, and since when it has had one. */
  int openCalls;

  long openNanos;
  boolean wasUnanswered;
  long unansweredNanos;

  private Stamp reported = new Stamp(false, 0, 0, 0, 0);

  Session(Connection connection, long id, QueueUse queues) {
    this.connection = connection;
    this.host = connection.remote().getAddress().getHostAddress();
    this.id = id;
    this.queues = queues;
  }

  /** Empty without users, and before the first heartbeat. */
  String user() {
    return announced.map(heartbeat -> heartbeat.permit().user()).orElse("");
  }

  Optional<Member> member(String group) {
    return announced.map(heartbeat -> heartbeat.consumers().get(group));
  }

  /** Empty once it has closed. */
  Set<String> producerGroups() {
    var groups = new HashSet<String>();
    if (!isClosed) {
      groups.addAll(senderGroups);
      announced.ifPresent(heartbeat -> groups.addAll(heartbeat.producerGroups()));
    }
    return groups;
  }

  /** What a heartbeat would count against the limits. */
  int bytesOf(Announced heartbeat) {
    return OVERHEAD_BYTES + describe(heartbeat, false).getSerializedSize();
  }

  /** Whether a report of the same heartbeat may differ from the last one. */
  boolean hasNews(boolean quiet) {
    return !stamp(quiet).equals(reported);
  }

  private Stamp stamp(boolean quiet) {
    return new Stamp(
        quiet,
        orderlyGroups.size(),
        rebalancingGroups.size(),
        poppingGroups.size(),
        queues.changes());
  }

  /** Equal facts give equal messages, so that only changes are reported. */
  ReportedConnection report(Announced heartbeat, boolean quiet) {
    reported = stamp(quiet);
    ReportedConnection.Builder report = describe(heartbeat, quiet).toBuilder();
    for (ReportedConsumer.Builder consumer : report.getConsumersBuilderList()) {
      String group = consumer.getGroup();
      // The doctor judges only members that rebalance, and needs all their queues for that.
      consumer
          .setPops(poppingGroups.contains(group))
          .setOrderly(orderlyGroups.contains(group))
          .setRebalances(
              (consumer.getConsumeType().equals(PUSH) || rebalancingGroups.contains(group))
                  && !queues.hasGaps());
      consumer.getSubscriptionsBuilderList().forEach(topic -> queues.describe(group, topic));
      if (Presence.hasOwnOffsets(consumer)) {
        queues.describePulls(consumer);
      }
    }
    return report.build();
  }

  private ReportedConnection describe(Announced heartbeat, boolean quiet) {
    Client client = heartbeat.client();
    var report =
        ReportedConnection.newBuilder()
            .setId(id)
            .setClientId(client.id())
            .setHost(client.host())
            .setPort(client.port())
            .setLanguage(client.language())
            .setVersion(client.version())
            .setQuiet(quiet)
            .setUser(heartbeat.permit().user())
            .setClaimedMillis(claimedMillis)
            .addAllProducerGroups(heartbeat.producerGroups());
    heartbeat.consumers().forEach((group, member) -> report.addConsumers(describe(group, member)));
    return report.build();
  }

  private static ReportedConsumer describe(String group, Member member) {
    var consumer =
        ReportedConsumer.newBuilder()
            .setGroup(group)
            .setBroadcast(member.broadcast())
            .setConsumeType(member.consumeType())
            .setConsumeFromWhere(member.consumeFromWhere());
    new TreeMap<>(member.subscriptions())
        .forEach((topic, subscribed) ->
            consumer.addSubscriptions(
                ReportedSubscription.newBuilder()
                    .setTopic(topic)
                    .setFilter(subscribed.filter().expression())
                    .setSql(subscribed.filter().kind() == FilterText.Kind.SQL)
                    .setVersion(subscribed.version())));
    return consumer.build();
  }
}
