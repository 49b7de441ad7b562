package io.keelmq.broker.serve.catalogue;

import io.keelmq.broker.serve.rpc.ReplyMapper;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.LiteBinding;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.v1.BrokerGroup;
import io.keelmq.v1.CatalogueDeletion;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.GetChangesResponse;
import io.keelmq.v1.Topic;
import io.keelmq.v1.log.AlterConsumerGroup;
import io.keelmq.v1.log.DeleteConsumerGroup;
import io.keelmq.v1.log.DeleteTopic;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.PauseConsumerGroup;
import io.keelmq.v1.log.PutBrokerGroups;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Translates changes of the catalogue to commands for the log of a broker group that follows it.
 * Immutable.
 *
 * @param group the name of that broker group
 * @param state its state
 */
record CatalogueCopy(String group, StateView state) {

  /** Whether the catalogue lists this broker group, which is the condition for everything else. */
  boolean isMember(GetChangesResponse changes) {
    return changes.getBrokerGroupsCount() == 0
        ? state.brokerGroups().self() > 0
        : names(changes).contains(group);
  }

  private static List<String> names(GetChangesResponse changes) {
    return changes.getBrokerGroupsList().stream().map(BrokerGroup::getBrokerGroup).toList();
  }

  /** In the order in which they have to be applied. */
  List<LogCommand> commands(GetChangesResponse changes) {
    var commands = new ArrayList<LogCommand>();
    if (changes.getBrokerGroupsCount() > 0) {
      List<String> names = names(changes);
      commands.add(
          Commands.of(
              PutBrokerGroups.newBuilder()
                  .addAllBrokerGroups(names)
                  .setSelf(Math.max(0, names.indexOf(group)))));
    }
    for (CatalogueDeletion topic : changes.getDeletedTopicsList()) {
      if (state.topic(topic.getName()).isPresent()) {
        commands.add(
            Commands.of(
                DeleteTopic.newBuilder()
                    .setTopic(topic.getName())
                    .setCatalogueVersion(topic.getVersion())));
      }
    }
    for (CatalogueDeletion consumerGroup : changes.getDeletedConsumerGroupsList()) {
      if (state.consumerGroup(consumerGroup.getName()).isPresent()) {
        commands.add(
            Commands.of(
                DeleteConsumerGroup.newBuilder()
                    .setConsumerGroup(consumerGroup.getName())
                    .setCatalogueVersion(consumerGroup.getVersion())));
      }
    }
    for (Topic topic : changes.getTopicsList()) {
      if (topic.getSpread().getGroupsList().contains(group)) {
        commands.add(place(topic));
      }
    }
    for (ConsumerGroup consumerGroup : changes.getConsumerGroupsList()) {
      commands.addAll(copy(consumerGroup));
      pause(consumerGroup).ifPresent(commands::add);
    }
    return commands;
  }

  private LogCommand place(Topic topic) {
    return Commands.of(
        Spread.of(topic.getSpread(), group)
            .newPlacement()
            .setTopic(topic.getTopic())
            .setTypeValue(ReplyMapper.type(topic.getType()).code())
            .setRetentionMillis(topic.getRetentionMillis())
            .setRetentionBytes(topic.getRetentionBytes())
            .setBrokerChoosesQueue(topic.getBrokerChoosesQueue())
            .setDeduplicationValue(topic.getDeduplicationValue())
            .addAllGrowths(topic.getGrowthsList()));
  }

  private Optional<LogCommand> pause(ConsumerGroup wanted) {
    String name = wanted.getConsumerGroup();
    boolean isPaused =
        state.consumerGroup(name).filter(StateRecords.ConsumerGroup::paused).isPresent();
    return isPaused != wanted.getPaused()
        ? Optional.of(
            Commands.of(
                PauseConsumerGroup.newBuilder()
                    .setConsumerGroup(name)
                    .setPaused(wanted.getPaused())))
        : Optional.empty();
  }

  private List<LogCommand> copy(ConsumerGroup wanted) {
    String name = wanted.getConsumerGroup();
    ConsumerGroupSettings settings = ReplyMapper.settings(wanted);
    Optional<ConsumerGroupSettings> present =
        state.consumerGroup(name).map(StateRecords.ConsumerGroup::settings);
    if (present.filter(settings::equals).isPresent()) {
      return List.of();
    }
    var alter =
        AlterConsumerGroup.newBuilder()
            .setConsumerGroup(name)
            .setFilterKeepMillis(settings.filterKeepMillis())
            .setMaxAttempts(settings.maxAttempts())
            .setSetsRetryDelays(true)
            .addAllRetryDelaysMillis(settings.retryDelaysMillis());
    settings.lite().map(LiteBinding::toProto).ifPresent(alter::setLite);
    boolean hasCanaries = present.filter(ConsumerGroupSettings::canary).isPresent();
    if (hasCanaries != settings.canary()) {
      alter.setCanary(settings.canary());
    }
    if (present.filter(now -> now.with(alter.build()).equals(settings)).isPresent()) {
      return List.of(Commands.of(alter));
    }
    LogCommand create = Commands.of(settings.toProto(name));
    // A group with canaries does not take the kind offset.
    return hasCanaries && !settings.canary()
        ? List.of(Commands.of(alter), create)
        : List.of(create);
  }
}
