package io.keelmq.broker.operate.remoting;

import io.keelmq.access.Need;
import io.keelmq.broker.serve.remoting.members.Member;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.client.RequestRejected;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.BrokerNames;
import io.keelmq.remoting.RemotingException;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.remoting.Request;
import io.keelmq.v1.AccessRule.Action;
import io.keelmq.v1.AlterConsumerGroupRequest;
import io.keelmq.v1.Code;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.ConsumerGroupDescription;
import io.keelmq.v1.ConsumerGroupKind;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Creates, changes, lists and deletes consumer groups. A repeated change succeeds. Thread-safe. */
record ConsumerGroupConfigs(ToolCluster cluster) {
  private static final int MAX_NAMED_MEMBERS = 5;

  Answer put(Request request) {
    RemotingJson body = RemotingJson.parse(request.body());
    String name = request.scope().group(body.text("groupName"));
    Optional<ConsumerGroupDescription> present = cluster.group(name);
    ConsumerGroup before =
        present
            .map(ConsumerGroupDescription::getConsumerGroup)
            .orElse(ConsumerGroup.getDefaultInstance());
    ConsumerGroup wanted =
        ConsumerGroupConfig.settings(
            name, body, LiteAttributes.changed(before, body, request.scope()));
    boolean wasPaused = before.getPaused();
    boolean paused = ConsumerGroupConfig.paused(body).orElse(wasPaused);
    if (paused != wasPaused) {
      request.permit().require(Need.group(name, Action.UPDATE));
    }
    if (present.isEmpty()) {
      request.permit().require(Need.group(name, Action.CREATE));
      cluster.admin().createConsumerGroup(wanted);
    } else if (present.get().getConsumerGroup().getKind() == ConsumerGroupKind.LEASE) {
      alter(request, present.get().getConsumerGroup(), wanted);
    } else if (wanted.getKind() == ConsumerGroupKind.LEASE && present.get().getQueuesCount() == 0) {
      // An unused group takes any settings. Remoting consumers bring their own, as in RocketMQ.
      request.permit().require(Need.group(name, Action.UPDATE));
      cluster.admin().createConsumerGroup(wanted);
    } else if (wanted.hasLite()) {
      throw cannotBind(name);
    }
    if (paused != wasPaused) {
      cluster.admin().setConsumeEnable(name, !paused);
    }
    return Answer.OK;
  }

  /** The tool cannot force a deletion, and a running member would create the group again. */
  Answer delete(Request request) {
    String name = request.group("groupName");
    List<Member> running = cluster.consumers(name);
    if (!running.isEmpty()) {
      throw ToolCluster.refusal(
          "consumer group %s has %d members, such as %s: stop them first, or run keelmq group delete --force"
              .formatted(
                  name,
                  running.size(),
                  running.stream()
                      .limit(MAX_NAMED_MEMBERS)
                      .map(member -> member.client().id())
                      .collect(Collectors.joining(", "))));
    }
    try {
      cluster.admin().deleteConsumerGroup(name, false);
    } catch (RequestRejected e) {
      if (e.code() != Code.CONSUMER_GROUP_NOT_FOUND) {
        throw e;
      }
    }
    return Answer.OK;
  }

  /** A missing group has the settings with which its first consumer creates it. */
  Answer config(Request request) {
    ConsumerGroup group =
        cluster
            .group(request.group("group"))
            .orElse(ConsumerGroupDescription.getDefaultInstance())
            .getConsumerGroup();
    return Answer.OK.withBody(
        ConsumerGroupConfig.json(request.text("group"), group, CallerView.of(request)::topic)
            .bytes());
  }

  Answer configs(Request request) {
    var view = CallerView.of(request);
    var table = new RemotingJson();
    // The dashboard takes an empty table for an error, because RocketMQ always has this group.
    String tools = BrokerNames.TOOLS_GROUP;
    if (view.seesGroup(tools)) {
      table.put(
          tools, ConsumerGroupConfig.json(tools, ConsumerGroup.getDefaultInstance(), view::topic));
    }
    for (ConsumerGroup group : cluster.admin().consumerGroups()) {
      if (view.seesGroup(group.getConsumerGroup())) {
        String name = view.group(group.getConsumerGroup());
        table.put(name, ConsumerGroupConfig.json(name, group, view::topic));
      }
    }
    return OnePage.of("subscriptionGroupTable", "totalGroupNum", table);
  }

  private void alter(Request request, ConsumerGroup present, ConsumerGroup sent) {
    String name = present.getConsumerGroup();
    ConsumerGroup wanted = withoutDefaults(present, sent);
    if (wanted.hasLite() && !present.getFifo()) {
      throw cannotBind(name);
    }
    if (wanted.getFifo() && !present.getFifo()) {
      throw ToolCluster.refusal(
          "consumer group %s has consumeMessageOrderly=false, which cannot change: delete the group first"
              .formatted(name));
    }
    if (ConsumerGroupConfig.attempts(present) != ConsumerGroupConfig.attempts(wanted)
        || !present.getLite().equals(wanted.getLite())
        || !present.getRetryDelaysMillisList().equals(wanted.getRetryDelaysMillisList())) {
      request.permit().require(Need.group(name, Action.UPDATE));
      var change =
          AlterConsumerGroupRequest.newBuilder()
              .setConsumerGroup(name)
              .setMaxAttempts(ConsumerGroupConfig.attempts(wanted));
      change.getRetryDelaysBuilder().addAllMillis(wanted.getRetryDelaysMillisList());
      if (wanted.hasLite()) {
        change.setLite(wanted.getLite());
      }
      cluster.admin().alterConsumerGroup(change.build());
    }
  }

  /**
   * The tool fills in a default for each option that is left out. So a default does not take
   * attempts or delays from a group, which would make dead letters earlier than the operator wants.
   */
  private static ConsumerGroup withoutDefaults(ConsumerGroup present, ConsumerGroup sent) {
    ConsumerGroup.Builder wanted = sent.toBuilder();
    int attempts = ConsumerGroupConfig.attempts(sent);
    if (attempts == ConsumerGroupSettings.DEFAULT_MAX_ATTEMPTS
        && ConsumerGroupConfig.attempts(present) > attempts) {
      wanted.setMaxAttempts(present.getMaxAttempts());
    }
    if (sent.getRetryDelaysMillisCount() == 0) {
      wanted.addAllRetryDelaysMillis(present.getRetryDelaysMillisList());
    }
    return wanted.build();
  }

  private static RemotingException cannotBind(String group) {
    return ToolCluster.refusal(
        "consumer group %s is not a FIFO group, which lite topics need: delete it first, or use another name"
            .formatted(group));
  }
}
