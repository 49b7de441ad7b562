package io.keelmq.client.route;

import io.keelmq.client.RequestRejected;
import io.keelmq.client.Unavailable;
import io.keelmq.common.ResourceNames;
import io.keelmq.route.TopicLayout;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.Code;
import io.keelmq.v1.DescribeTopicRequest;
import io.keelmq.v1.ListBrokerGroupsRequest;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/**
 * Finds the broker groups and queues of a topic: in the routes or, because those lag a little, by
 * asking a broker. Thread-safe; {@link #find} may block for as long as the caller allows.
 */
public final class TopicLookup {

  private static final Duration SHORTEST_CALL = Duration.ofSeconds(1);

  private final ClientLoop loop;
  private final RouteCache routes;
  private final Calls calls;

  /** Empty until it is known. It never changes. */
  private volatile String first = "";

  TopicLookup(ClientLoop loop, RouteCache routes, Calls calls) {
    this.loop = loop;
    this.routes = routes;
    this.calls = calls;
  }

  /**
   * Finds the queues of a topic.
   *
   * @throws RequestRejected if the topic does not exist
   * @throws Unavailable if no route is found in time
   */
  public TopicLayout find(String topic, Duration patience) {
    return find(topic, OptionalInt.empty(), patience);
  }

  /**
   * Finds the queues of a topic that has the given one.
   *
   * @throws RequestRejected if the topic or the queue does not exist
   * @throws Unavailable if no route is found in time
   */
  public TopicLayout find(String topic, OptionalInt queue, Duration patience) {
    Optional<TopicLayout> known = routes.topic(topic);
    int queues = queue.isEmpty() ? 0 : queue.getAsInt() + 1;
    if (known.isPresent() && known.get().queues() >= queues) {
      return known.get();
    }
    checkName(topic);
    TopicLayout layout = askAndWait(topic, patience);
    if (layout.queues() < queues) {
      throw new RequestRejected(
          Code.QUEUE_NOT_FOUND,
          "topic %s has %s, not %d".formatted(topic, layout.existingQueues(), queue.getAsInt()));
    }
    return layout;
  }

  /**
   * @throws RequestRejected if no topic can have this name
   */
  public static void checkName(String topic) {
    if (!ResourceNames.isTopic(topic)) {
      throw new RequestRejected(
          Code.ILLEGAL_TOPIC, "topic \"" + topic + "\": expected " + ResourceNames.TOPIC_RULE);
    }
  }

  /**
   * The name of the first broker group, which has the catalogue.
   *
   * @throws Unavailable if no broker answers in time
   */
  public String firstGroup(Duration patience) {
    return first.isEmpty() ? calls.join(askFirstGroup(patience), patience) : first;
  }

  /** {@link #firstGroup}, without blocking. */
  public CompletableFuture<String> askFirstGroup(Duration patience) {
    if (!first.isEmpty()) {
      return CompletableFuture.completedFuture(first);
    }
    return calls
        .call(
            AdminGrpc.getListBrokerGroupsMethod(),
            ListBrokerGroupsRequest.getDefaultInstance(),
            Calls.Repeat.QUERY,
            "",
            patience)
        .thenApply(found -> {
          first = found.getGroups(0).getBrokerGroup();
          return first;
        });
  }

  /** The broker groups that can have pending messages of a topic. The first has its timer keys. */
  public List<String> groupsWithPending(String topic, Duration patience) {
    TopicLayout layout = find(topic, patience);
    var groups = new LinkedHashSet<>(layout.groups());
    if (layout.version() > 0) {
      groups.add(firstGroup(patience));
    }
    return List.copyOf(groups);
  }

  private String anyGroup(Duration patience) {
    routes.await(table -> !table.groups().isEmpty(), patience);
    if (routes.table().onlyUninitialized()) {
      throw new RequestRejected(Code.NOT_INITIALIZED, routes.problem());
    }
    return routes
        .defaultGroup()
        .map(BrokerGroupRoute::getBrokerGroup)
        .orElseThrow(() -> new Unavailable(Code.NO_LEADER, routes.problem()));
  }

  private TopicLayout askAndWait(String topic, Duration patience) {
    if (loop.isCurrent()) {
      throw new Unavailable(
          Code.TOPIC_NOT_FOUND,
          "topic " + topic + " has no route yet; a callback cannot wait, use another thread");
    }
    long start = loop.nanoTime();
    String group = anyGroup(patience);
    Duration left = patience.minusNanos(loop.nanoTime() - start);
    Duration timeout = left.compareTo(SHORTEST_CALL) < 0 ? SHORTEST_CALL : left;
    return calls.join(ask(topic, group, timeout), timeout);
  }

  /**
   * Asks a broker about a topic, whether or not it is known. The answer counts for all who use the
   * routes, until those are as new. Does not block.
   *
   * @return the answer; or {@link RequestRejected} if the topic does not exist
   */
  public CompletableFuture<TopicLayout> ask(String topic, Duration timeout) {
    String group = routes.defaultGroup().map(BrokerGroupRoute::getBrokerGroup).orElse("");
    return ask(topic, group, timeout);
  }

  private CompletableFuture<TopicLayout> ask(String topic, String group, Duration timeout) {
    // A call without the name of a group goes to the first one, which has the catalogue.
    CompletableFuture<TopicLayout> answer = ask(topic, "", group, timeout);
    if (topic.startsWith(ResourceNames.DEAD_LETTERS) && routes.table().groups().size() > 1) {
      // Each broker group creates its own part of such a topic, which is not in the catalogue.
      for (BrokerGroupRoute route : routes.table().groups()) {
        String other = route.getBrokerGroup();
        if (routes.table().isLed(other)) {
          answer =
              answer.exceptionallyCompose(failure ->
                  Failures.unwrap(failure).code() == Code.TOPIC_NOT_FOUND
                      ? ask(topic, other, other, timeout)
                      : CompletableFuture.failedFuture(failure));
        }
      }
    }
    return answer;
  }

  /**
   * @param home the group of a topic whose description names none
   */
  private CompletableFuture<TopicLayout> ask(
      String topic, String asked, String home, Duration timeout) {
    return calls
        .call(
            AdminGrpc.getDescribeTopicMethod(),
            DescribeTopicRequest.newBuilder().setTopic(topic).build(),
            Calls.Repeat.QUERY,
            asked,
            timeout)
        .thenApply(found -> {
          TopicLayout layout = TopicLayout.of(found, home);
          routes.hint(layout);
          return layout;
        });
  }
}
