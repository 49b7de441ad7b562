package io.keelmq.broker.operate.remoting;

import io.keelmq.access.Need;
import io.keelmq.broker.serve.remoting.RemotingContext;
import io.keelmq.client.RequestRejected;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.BrokerNames;
import io.keelmq.remoting.Request;
import io.keelmq.route.TopicLayout;
import io.keelmq.v1.AccessRule.Action;
import io.keelmq.v1.AlterTopicRequest;
import io.keelmq.v1.BrokerGroup;
import io.keelmq.v1.Code;
import io.keelmq.v1.Topic;
import io.keelmq.v1.TopicDescription;
import io.keelmq.v1.TopicType;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Creates, grows and deletes topics. Tools send a change to several brokers, also at once, so a
 * repeated one succeeds. Thread-safe; the monitor only signals new routes.
 */
final class TopicChanges {
  private static final long ROUTE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final ToolCluster cluster;

  TopicChanges(ToolCluster cluster) {
    this.cluster = cluster;
  }

  Answer put(Request request) {
    String name = request.topic("topic");
    if (BrokerNames.groupOfRetries(name).isPresent()) {
      // Every group has its retry topic, and the brokers choose its queues.
      return Answer.OK;
    }
    checkName(name);
    TopicConfig wanted = TopicConfig.of(request);
    Topic topic = find(name).or(() -> create(request, name, wanted)).orElseGet(() -> winner(name));
    if (wanted.grows(topic) || wanted.mixes(topic) || wanted.changesLiteExpiry(topic)) {
      request.permit().require(Need.topic(name, Action.UPDATE));
      var change =
          AlterTopicRequest.newBuilder()
              .setTopic(name)
              .setQueues(wanted.queuesOf(topic))
              .setCountsOpenQueues(true);
      if (wanted.mixes(topic)) {
        change.setType(TopicType.MIXED);
      }
      if (wanted.changesLiteExpiry(topic)) {
        change.setLiteExpiryMillis(wanted.liteExpiryMillis().getAsLong());
      }
      cluster.admin().alterTopic(change.build());
    }
    awaitRoute(name, wanted.queuesOf(topic));
    return Answer.OK;
  }

  Answer delete(Request request) {
    String name = request.topic("topic");
    // A tool deletes the messages of one broker name, and the second name has none.
    if (cluster.addressee(request).isSecondName()) {
      return Answer.OK;
    }
    try {
      cluster.admin().deleteTopic(name);
    } catch (RequestRejected e) {
      if (e.code() != Code.TOPIC_NOT_FOUND) {
        throw e;
      }
    }
    return Answer.OK;
  }

  synchronized void routesChanged() {
    notifyAll();
  }

  private void checkName(String name) {
    if (TopicQueries.routeOnlyTopics(cluster.context()).contains(name)) {
      throw ToolCluster.refusal(name + " is a topic name that RocketMQ's clients reserve");
    }
  }

  private Optional<Topic> find(String name) {
    return cluster.topic(name).map(TopicDescription::getTopic);
  }

  /** Empty if another request has created the topic meanwhile, with other settings. */
  private Optional<Topic> create(Request request, String name, TopicConfig wanted) {
    request.permit().require(Need.topic(name, Action.CREATE));
    Topic topic = wanted.newTopic(name);
    return ToolCluster.unless(
        Code.TOPIC_EXISTS,
        () ->
            cluster
                .admin()
                .createTopic(topic, topic.getType() == TopicType.LITE ? List.of() : home(name)));
  }

  private Topic winner(String name) {
    return find(name).orElseThrow(() -> RemotingContext.noTopic(name));
  }

  /** One broker group, because only there a producer's repeated send is recognized. */
  private List<String> home(String topic) {
    List<String> open =
        cluster.admin().brokerGroups().stream()
            .filter(group -> !group.getDrained() && !group.getLeaving() && !group.getRemoved())
            .map(BrokerGroup::getBrokerGroup)
            .toList();
    return open.size() < 2 ? List.of() : List.of(open.get(TopicLayout.headFor(topic, open.size())));
  }

  /**
   * Programs send right after they have created a topic. The change stands also without a route.
   */
  private synchronized void awaitRoute(String name, int queues) {
    RemotingContext context = cluster.context();
    long deadlineNanos = context.port().now() + ROUTE_NANOS;
    try {
      for (long left = ROUTE_NANOS;
          left > 0
              && context.routes().table().topic(name).map(TopicLayout::heads).orElse(0) < queues;
          left = deadlineNanos - context.port().now()) {
        TimeUnit.NANOSECONDS.timedWait(this, left);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
