package io.keelmq.broker.state.leases;

import io.keelmq.broker.state.model.Capacity;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LiteBinding;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Names;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.Capacities;
import io.keelmq.broker.state.rows.Counters;
import io.keelmq.broker.state.rows.Deadlines;
import io.keelmq.broker.state.rows.Deadlines.Deadline;
import io.keelmq.broker.state.rows.LiteIndex;
import io.keelmq.broker.state.rows.LiteKeys;
import io.keelmq.broker.state.rows.LiteRows.ClientRow;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.broker.state.topics.ConsumerGroups;
import io.keelmq.broker.state.topics.Subscriptions;
import io.keelmq.broker.state.topics.Topics;
import io.keelmq.v1.LiteStart;
import io.keelmq.v1.log.SubscribeNames;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Which clients of a consumer group get which names of a lite topic. The subscriptions are rows, so
 * a new leader delivers at once. A name need not exist to have subscribers.
 *
 * <p>A client that loses a name keeps its lease, so the next subscriber cannot overtake it.
 *
 * <p>Owned by the apply thread.
 */
public final class LiteSubscriptions {

  private static final LiteStart FIRST =
      LiteStart.newBuilder().setKind(LiteStart.Kind.FIRST).build();

  private final Tables tables;
  private final Counters counters;
  private final Leases leases;
  private final Subscriptions subscriptions;

  public LiteSubscriptions(Tables tables, Counters counters, Deadlines deadlines, Leases leases) {
    this.tables = tables;
    this.counters = counters;
    this.leases = leases;
    this.subscriptions = new Subscriptions(tables, deadlines);
  }

  public static boolean has(TableReads tables, Subscription at, String clientId, String name) {
    return tables.get(Table.LEASES, LiteKeys.subscriber(at, name, clientId)).isPresent();
  }

  /** The ids of the clients that have a name, ascending. */
  public static List<String> subscribers(TableReads tables, Subscription at, String name) {
    return LiteKeys.texts(
        tables,
        clientId -> LiteKeys.subscriber(at, name, clientId),
        "",
        "",
        Limits.MAX_LITE_SUBSCRIBERS);
  }

  /** The names of a client; see {@link LiteKeys#texts}. */
  public static List<String> names(
      TableReads tables, Subscription at, String clientId, String prefix, String after, int limit) {
    return LiteKeys.texts(
        tables, name -> LiteKeys.subscribedName(at, clientId, name), prefix, after, limit);
  }

  /** Why a consumer group cannot select names of a topic; empty if it can. */
  public static Optional<Outcome> checkBinding(
      TableReads tables, String consumerGroup, String topicName) {
    Optional<Topic> topic = Topics.find(tables, topicName);
    Optional<ConsumerGroup> group = ConsumerGroups.findNamed(tables, consumerGroup);
    if (topic.isEmpty() || group.isEmpty()) {
      return Optional.of(
          topic.isEmpty() ? Topics.notFound(topicName) : ConsumerGroups.notFound(consumerGroup));
    }
    if (!topic.get().isLite()) {
      return reject(Rejection.MESSAGE_TYPE_CONFLICT, topic.get().whyNotLite());
    }
    return group.get().settings().selectsNames(topic.get())
        ? Optional.empty()
        : reject(
            Rejection.CONSUMER_GROUP_KIND_CONFLICT,
            "consumer group %s does not select names of topic %s: bind it to the topic, without a wildcard"
                .formatted(consumerGroup, topicName));
  }

  public Outcome apply(LogEntryInfo entry, SubscribeNames command) {
    Optional<Outcome> wrong =
        check(command)
            .or(() -> checkBinding(tables, command.getConsumerGroup(), command.getTopic()));
    if (wrong.isPresent()) {
      return wrong.get();
    }
    var change =
        new Change(
            command,
            Topics.find(tables, command.getTopic()).orElseThrow(),
            ConsumerGroups.findNamed(tables, command.getConsumerGroup()).orElseThrow());
    return change.checkLimits().orElseGet(() -> change.make(leases.begin(entry)));
  }

  private static Optional<Outcome> check(SubscribeNames command) {
    List<String> names =
        Stream.concat(command.getAddedList().stream(), command.getRemovedList().stream()).toList();
    if (names.size() > Limits.MAX_LITE_CHANGES || Set.copyOf(names).size() < names.size()) {
      return reject(
          Rejection.INVALID, "expected at most " + Limits.MAX_LITE_CHANGES + " names, each once");
    }
    if (command.getClientId().isEmpty()
        || command.getClientId().length() > Limits.MAX_CLIENT_ID
        || command.getStart().getValue() < 0) {
      return reject(
          Rejection.INVALID,
          "expected a client id of 1 to "
              + Limits.MAX_CLIENT_ID
              + " characters, and a start that is not negative");
    }
    return Names.checkLiteNames(names).flatMap(why -> reject(Rejection.ILLEGAL_LITE_NAME, why));
  }

  /** What a command really changes, which is nothing for a repeat. */
  private final class Change {
    private final SubscribeNames command;
    private final Topic topic;
    private final ConsumerGroup group;
    private final LiteBinding binding;
    private final Subscription at;
    private final String clientId;
    private final List<String> removed;

    /** The names that the client gets, with their other subscribers. */
    private final Map<String, List<String>> added = new LinkedHashMap<>();

    Change(SubscribeNames command, Topic topic, ConsumerGroup group) {
      this.command = command;
      this.topic = topic;
      this.group = group;
      this.binding = group.settings().lite().orElseThrow();
      this.at = Subscription.ofLite(topic.id(), group.id());
      this.clientId = command.getClientId();
      this.removed =
          command.getRemovedList().stream()
              .filter(name -> has(tables, at, clientId, name))
              .toList();
      for (String name : command.getAddedList()) {
        List<String> present = subscribers(tables, at, name);
        boolean staysTaken = binding.exclusive() && command.getRestores() && !present.isEmpty();
        if (!present.contains(clientId) && !staysTaken) {
          added.put(name, present);
        }
      }
    }

    Optional<Outcome> checkLimits() {
      if (LiteProgress.of(tables, at).storedTotals().isEmpty()
          && !LiteGroups.hasRoom(tables, topic, group.id())) {
        return tooMany(
            "%s consumer groups select names of topic %s, which is the limit: delete one first"
                .formatted(Limits.MAX_LITE_GROUPS, topic.name()));
      }
      int more = added.size() - removed.size();
      if (more > 0 && client(at, clientId).names() + more > binding.clientQuota()) {
        return tooMany(
            "a client of consumer group %s can have %s names: remove one first, or raise the group's quota"
                .formatted(group.name(), binding.clientQuota()));
      }
      for (var name : added.entrySet()) {
        if (binding.exclusive()) {
          more -= name.getValue().size();
        } else if (name.getValue().size() >= Limits.MAX_LITE_SUBSCRIBERS) {
          return tooMany(
              "name %s has %s subscribers in consumer group %s, which is the limit"
                  .formatted(name.getKey(), Limits.MAX_LITE_SUBSCRIBERS, group.name()));
        }
      }
      return more > 0
              && counters.get(Counters.LITE_SUBSCRIPTIONS) + more
                  > Capacities.limit(tables, Capacity.LITE_SUBSCRIPTIONS)
          ? Optional.of(
              Capacities.reached(tables, Capacity.LITE_SUBSCRIPTIONS, "remove some first"))
          : Optional.empty();
    }

    Outcome make(LeaseStep step) {
      subscriptions.subscribe(topic, group);
      LitePositions positions = step.open(at).flatMap(QueueLeases::lite).orElseThrow();
      for (String name : removed) {
        remove(at, clientId, name);
        if (binding.rewindOnUnsubscribe()) {
          seek(positions, name, FIRST);
        }
      }
      added.forEach((name, others) -> {
        if (binding.exclusive() && !others.isEmpty()) {
          takeOver(step, positions, name, others);
        }
        tables.put(Table.LEASES, LiteKeys.subscriber(at, name, clientId), new byte[0]);
        tables.put(Table.LEASES, LiteKeys.subscribedName(at, clientId, name), new byte[0]);
        seek(positions, name, command.getStart());
        step.add(new Effect.LiteNameReady(group.id(), topic.id(), name));
      });
      counters.add(Counters.LITE_SUBSCRIPTIONS, added.size());
      // Rounded up, so that many clients share a deadline.
      long silentMillis = step.nowMillis() + Limits.LITE_CLIENT_MILLIS;
      long deadlineMillis =
          silentMillis + Math.floorMod(-silentMillis, Limits.LITE_CLIENT_INTERVAL_MILLIS);
      ClientRow before = client(at, clientId);
      replace(at, clientId, before, new ClientRow(before.names() + added.size(), deadlineMillis));
      step.add(Deadline.ofLiteClients(deadlineMillis, at));
      return new Outcome(new Reply.Done(), step.end());
    }

    private void takeOver(
        LeaseStep step, LitePositions positions, String name, List<String> owners) {
      for (String owner : owners) {
        remove(at, owner, name);
        step.add(new Effect.LiteNameTaken(group.name(), topic.name(), name, owner));
      }
      if (binding.rewindOnTakeover()) {
        seek(positions, name, FIRST);
      }
    }

    private void seek(LitePositions positions, String name, LiteStart start) {
      if (!command.getRestores()) {
        new LiteIndex(tables, topic.id()).name(name).ifPresent(row -> positions.seek(row, start));
      }
    }
  }

  /**
   * Deletes some subscriptions of the clients that have been silent for too long.
   *
   * @param due of kind {@link Deadlines.Kind#LITE_CLIENTS}; may be outdated
   * @return true when none are left
   */
  public boolean expire(Deadline due) {
    Subscription at = due.subscription();
    if (Topics.find(tables, at.topicId()).isEmpty()
        || ConsumerGroups.find(tables, at.groupId()).isEmpty()) {
      // Another sweep is deleting the rows.
      return true;
    }
    int left = Limits.MAX_LITE_CHANGES;
    for (TableReads.Row row :
        tables.range(
            Table.LEASES,
            LiteKeys.clientByDeadline(at, 0, ""),
            LiteKeys.clientByDeadline(at, due.timeMillis() + 1, ""),
            left)) {
      String clientId = LiteKeys.clientOfDeadline(row.key());
      List<String> names = names(tables, at, clientId, "", "", left);
      names.forEach(name -> remove(at, clientId, name));
      left -= names.size();
      if (left == 0) {
        return false;
      }
    }
    return true;
  }

  private void remove(Subscription at, String clientId, String name) {
    tables.delete(Table.LEASES, LiteKeys.subscriber(at, name, clientId));
    tables.delete(Table.LEASES, LiteKeys.subscribedName(at, clientId, name));
    counters.add(Counters.LITE_SUBSCRIPTIONS, -1);
    ClientRow before = client(at, clientId);
    replace(at, clientId, before, new ClientRow(before.names() - 1, before.deadlineMillis()));
  }

  private ClientRow client(Subscription at, String clientId) {
    return tables
        .get(Table.LEASES, LiteKeys.client(at, clientId))
        .map(ClientRow::decode)
        .orElse(ClientRow.NONE);
  }

  private void replace(Subscription at, String clientId, ClientRow before, ClientRow after) {
    tables.delete(Table.LEASES, LiteKeys.clientByDeadline(at, before.deadlineMillis(), clientId));
    if (after.names() == 0) {
      tables.delete(Table.LEASES, LiteKeys.client(at, clientId));
    } else {
      tables.put(Table.LEASES, LiteKeys.client(at, clientId), after.encode());
      tables.put(
          Table.LEASES,
          LiteKeys.clientByDeadline(at, after.deadlineMillis(), clientId),
          new byte[0]);
    }
  }

  private static Optional<Outcome> tooMany(String message) {
    return reject(Rejection.TOO_MANY_LITE_SUBSCRIPTIONS, message);
  }

  private static Optional<Outcome> reject(Rejection reason, String message) {
    return Optional.of(Outcome.rejected(reason, message));
  }
}
