package io.keelmq.edge.guard;

import io.keelmq.access.Need;
import io.keelmq.common.ResourceNames;
import io.keelmq.rocketmq.NameScope;
import io.keelmq.rocketmq.v2.Resource;
import io.keelmq.v1.AccessRule.Action;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Collects the rights that one request needs, and the messages that it sends. For one thread.
 *
 * <p>A name with a namespace may mean two topics, depending on which of them exists when the leader
 * looks. The caller needs the right on both.
 */
final class Needs {

  /** Messages for one of these topics, which are named as resources. */
  record Load(List<String> topics, long messages, long bytes) {}

  final Set<Need> rights = new LinkedHashSet<>();
  final List<Load> loads = new ArrayList<>();

  /** The topics of retries or dead letters that the request names. */
  final Set<String> copies = new LinkedHashSet<>();

  private final Function<Resource, List<NameScope>> scopes;
  private boolean ambiguous;
  private boolean searchesCopies;
  private Optional<String> superUserFor = Optional.empty();

  Needs(Function<Resource, List<NameScope>> scopes) {
    this.scopes = scopes;
  }

  void cluster(Action action) {
    rights.add(Need.cluster(action));
  }

  void superUser(String purpose) {
    superUserFor = Optional.of(purpose);
  }

  void topic(String name, Action... anyOf) {
    add(name, Need.topic(name, anyOf));
  }

  void topic(Resource topic, Action... anyOf) {
    scopesOf(topic).forEach(scope -> topic(scope.topic(topic.getName()), anyOf));
  }

  /** For a call that shows or copies the stored messages of a topic. */
  void bodies(String topic) {
    add(topic, Need.search(topic));
  }

  void bodies(Resource topic) {
    scopesOf(topic).forEach(scope -> bodies(scope.topic(topic.getName())));
  }

  /** For a search by content. Its position shows where a message matched, also a hidden one. */
  void contents(String topic) {
    searchesCopies |= ResourceNames.hasCopies(topic);
  }

  void pendingBodies(String topic) {
    add(topic, Need.pending(topic));
  }

  /** For a call that decides what a consumer group gets next. */
  void move(String group, String topic) {
    rights.addAll(Need.move(group, topic));
  }

  void move(Resource group, Resource topic) {
    for (NameScope ofGroup : scopesOf(group)) {
      for (NameScope ofTopic : scopesOf(topic)) {
        move(ofGroup.group(group.getName()), ofTopic.topic(topic.getName()));
      }
    }
  }

  void group(String name, Action... anyOf) {
    rights.add(Need.group(name, anyOf));
  }

  void group(Resource group, Action... anyOf) {
    scopesOf(group).forEach(scope -> group(scope.group(group.getName()), anyOf));
  }

  void both(String group, String topic, Action... anyOf) {
    topic(topic, anyOf);
    group(group, anyOf);
  }

  /** The group of an SDK is in the namespace of its topic. */
  void consume(Resource group, Resource topic) {
    scopesOf(topic)
        .forEach(
            scope -> both(scope.group(group.getName()), scope.topic(topic.getName()), Action.SUB));
  }

  void send(String topic, long messages, long bytes) {
    topic(topic, Action.PUB);
    loads.add(new Load(List.of(Need.TOPIC + topic), Math.max(0, Math.min(messages, bytes)), bytes));
  }

  void send(Resource topic, long bytes) {
    topic(topic, Action.PUB);
    loads.add(
        new Load(
            scopesOf(topic).stream()
                .map(scope -> Need.TOPIC + scope.topic(topic.getName()))
                .toList(),
            1,
            bytes));
  }

  void requireOf(Principal caller) throws Refusal {
    if (superUserFor.isPresent() && caller.isRestricted()) {
      throw caller.lacks("to be a super user for " + superUserFor.get());
    }
    if (searchesCopies) {
      caller.requireBodyFrom(Principal.UNKNOWN_SOURCE, copies);
    }
    for (Need need : rights) {
      if (!caller.may(need)) {
        throw caller.lacks(
            need
                + (ambiguous
                    ? ": with namespaces=fallback, a client needs its rights with and without its namespace"
                    : ""));
      }
    }
  }

  private void add(String topic, Need need) {
    rights.add(need);
    if (ResourceNames.hasCopies(topic)) {
      copies.add(topic);
    }
  }

  private List<NameScope> scopesOf(Resource resource) {
    List<NameScope> found = scopes.apply(resource);
    ambiguous |= found.size() > 1;
    return found;
  }
}
