package io.keelmq.broker.operate.remoting;

import io.keelmq.access.Need;
import io.keelmq.broker.serve.remoting.ConsumeModes;
import io.keelmq.broker.serve.remoting.RemotingErrors;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.BrokerNames;
import io.keelmq.remoting.RemotingException;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.remoting.Request;
import io.keelmq.remoting.ResponseCode;
import io.keelmq.v1.AccessRule.Action;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.ConsumerGroupDescription;
import io.keelmq.v1.ConsumerGroupKind;
import java.util.Optional;

/**
 * Lets the consumers of a group pull or pop, in all its topics: POP is kind lease, and PULL is kind
 * offset. A repeated change succeeds. Thread-safe.
 */
record ModeChanges(ToolCluster cluster) {

  Answer set(Request request) {
    RemotingJson body = RemotingJson.parse(request.body());
    String name = request.scope().group(body.text("consumerGroup"));
    String topicName = request.scope().topic(body.text("topic"));
    ConsumerGroupKind kind = kind(body.text("mode"));
    if (BrokerNames.groupOfRetries(topicName).isPresent()) {
      throw new RemotingException(
          ResponseCode.NO_PERMISSION, "a retry topic has no mode: name a topic of the group");
    }
    ToolCluster.await(cluster.context().topic(topicName));
    Optional<ConsumerGroupDescription> present = cluster.group(name);
    present.ifPresent(its -> ToolCluster.requireWhole(its.getUnreachableGroupsList()));
    Optional<ConsumerGroup> settings = present.map(ConsumerGroupDescription::getConsumerGroup);
    boolean pops = kind == ConsumerGroupKind.LEASE;
    if (pops && settings.filter(ConsumerGroup::getFifo).isPresent()) {
      throw RemotingErrors.of(ConsumeModes.fifoRefusal(name));
    }
    if (pops && present.isEmpty()) {
      request.permit().require(Need.group(name, Action.CREATE));
    }
    var modes = new ConsumeModes(cluster.context());
    if (settings.filter(its -> its.getKind() == kind).isEmpty()) {
      boolean hasPosition = present.filter(its -> its.getQueuesCount() > 0).isPresent();
      changeKind(name, kind, hasPosition || (!pops && ToolCluster.await(modes.pops(name))));
    }
    if (pops && !ToolCluster.await(modes.pops(name))) {
      ToolCluster.await(modes.startPopping(name));
    }
    return Answer.OK;
  }

  /**
   * A group without a position takes kind lease by a creation, and kind offset by its first pull.
   */
  private void changeKind(String name, ConsumerGroupKind kind, boolean converts) {
    var wanted = ConsumerGroup.newBuilder().setConsumerGroup(name).setKind(kind);
    if (converts) {
      cluster.admin().convertConsumerGroup(wanted.build(), false);
    } else if (kind == ConsumerGroupKind.LEASE) {

      cluster.admin().createConsumerGroup(wanted.build());
    }
  }

  private static ConsumerGroupKind kind(String mode) {
    return switch (mode) {
      case "POP" -> ConsumerGroupKind.LEASE;
      case "PULL" -> ConsumerGroupKind.OFFSET;
      default -> throw ToolCluster.refusal("mode %.64s: expected PULL or POP".formatted(mode));
    };
  }
}
