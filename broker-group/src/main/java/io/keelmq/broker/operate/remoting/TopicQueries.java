package io.keelmq.broker.operate.remoting;

import io.keelmq.broker.serve.remoting.RemotingContext;
import io.keelmq.common.ResourceNames;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.BrokerNames;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.remoting.Request;
import io.keelmq.route.QueueChain;
import io.keelmq.route.QueueChains;
import io.keelmq.v1.QueueState;
import io.keelmq.v1.Topic;
import io.keelmq.v1.TopicDescription;
import io.keelmq.v1.TopicType;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The settings and offsets of topics. Thread-safe. */
record TopicQueries(ToolCluster cluster) {

  /** The names that have a route and never a message. */
  static List<String> routeOnlyTopics(RemotingContext context) {
    String name = context.options().cluster();
    return List.of(BrokerNames.DEFAULT_TOPIC, name, BrokerNames.replyTopic(name));
  }

  Answer config(Request request) {
    Topic topic = describe(request.topic("topic")).getTopic();
    return Answer.OK.withBody(TopicConfig.of(topic).json(request.text("topic")).bytes());
  }

  Answer configs(Request request) {
    var view = CallerView.of(request);
    var table = new RemotingJson();
    for (Topic topic : cluster.admin().topics()) {
      if (view.seesTopic(topic.getTopic())) {
        String name = view.topic(topic.getTopic());
        table.put(name, TopicConfig.of(asListed(topic)).json(name));
      }
    }
    return OnePage.of("topicConfigTable", "totalTopicNum", table);
  }

  Answer status(Request request) {
    String name = request.topic("topic");
    TopicDescription topic = describe(name);
    ToolCluster.requireWhole(topic.getUnreachableGroupsList());
    var view = CallerView.of(request);
    var times = new StoreTimes(cluster.context());
    var table = new RemotingJson();
    Map<Integer, Long> firsts = byQueue(topic, QueueState::getFirstOffset);
    Map<Integer, Long> ends = byQueue(topic, QueueState::getEndOffset);
    QueueChains chains = QueueChains.of(topic.getTopic());
    // Tools expect every queue of the route, also those of a removed broker group.
    for (int id = 0; id < chains.size(); id++) {
      QueueChain chain = chains.get(id);
      long end = chain.join(ends);
      // Programs poll a new topic with this request, so an empty one waits for no time and no rate.
      table.put(
          view.queue(name, id),
          new RemotingJson()
              .put("minOffset", chain.join(firsts))
              .put("maxOffset", end)
              .put(
                  "lastUpdateTimestamp",
                  end == 0 ? 0 : times.ends(name, chain).getLastTimeMillis()));
    }
    Rates rates =
        ends.values().stream().allMatch(end -> end == 0)
            ? Rates.NONE
            : Rates.ifKnown(cluster, request);
    return Answer.OK.withBody(
        new RemotingJson()
            .put("offsetTable", table)
            .put("topicPutTps", rates.stored(name::equals))
            .bytes());
  }

  Answer systemTopics() {
    var names = new ArrayList<>(routeOnlyTopics(cluster.context()));
    names.add(BrokerNames.TRACE_TOPIC);
    return Answer.OK.withBody(new RemotingJson().put("topicList", names).bytes());
  }

  /**
   * The route of a retry topic has a queue for each broker group, also before its first message.
   */
  private TopicDescription describe(String name) {
    Optional<TopicDescription> topic =
        ResourceNames.isTopic(name) ? cluster.topic(name) : Optional.empty();
    if (BrokerNames.groupOfRetries(name).isEmpty()) {
      return topic.orElseThrow(() -> RemotingContext.noTopic(name));
    }
    return topic.orElse(TopicDescription.getDefaultInstance()).toBuilder()
        .setTopic(
            Topic.newBuilder()
                .setTopic(name)
                .setType(TopicType.MIXED)
                .setQueues(
                    Math.max(
                        cluster.admin().brokerGroups().size(),
                        topic.map(found -> found.getTopic().getQueues()).orElse(0))))
        .build();
  }

  /** The dashboard's list has no filter that shows mixed topics, and it creates them as normal. */
  private static Topic asListed(Topic topic) {
    return topic.getType() == TopicType.MIXED
        ? topic.toBuilder().setType(TopicType.NORMAL).build()
        : topic;
  }

  static Map<Integer, Long> byQueue(TopicDescription topic, Function<QueueState, Long> offset) {
    return topic.getQueuesList().stream()
        .collect(Collectors.toMap(QueueState::getQueue, offset, Math::max));
  }
}
