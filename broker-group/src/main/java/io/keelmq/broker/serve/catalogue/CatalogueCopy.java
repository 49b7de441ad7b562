package io.keelmq.broker.serve.catalogue;

import io.keelmq.broker.serve.rpc.ReplyMapper;
import io.keelmq.broker.state.codec.CatalogueCodec;
import io.keelmq.broker.state.codec.DeduplicationCodec;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.Deduplication;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.v1.BrokerGroup;
import io.keelmq.v1.CatalogueDeletion;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.GetChangesResponse;
import io.keelmq.v1.Topic;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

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
  List<Command> commands(GetChangesResponse changes) {
    var commands = new ArrayList<Command>();
    if (changes.getBrokerGroupsCount() > 0) {
      List<String> names = names(changes);
      commands.add(new Command.PutBrokerGroups(names, Math.max(0, names.indexOf(group))));
    }
    for (CatalogueDeletion topic : changes.getDeletedTopicsList()) {
      if (state.topic(topic.getName()).isPresent()) {
        commands.add(new Command.DeleteTopic(topic.getName(), OptionalLong.of(topic.getVersion())));
      }
    }
    for (CatalogueDeletion consumerGroup : changes.getDeletedConsumerGroupsList()) {
      if (state.consumerGroup(consumerGroup.getName()).isPresent()) {
        commands.add(
            new Command.DeleteConsumerGroup(
                consumerGroup.getName(), OptionalLong.of(consumerGroup.getVersion())));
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

  private Command place(Topic topic) {
    return new Command.PlaceTopic(
        topic.getTopic(),
        ReplyMapper.type(topic.getType()),
        topic.getRetentionMillis(),
        topic.getRetentionBytes(),
        CatalogueCodec.spread(topic.getSpread(), group),
        OptionalLong.empty(),
        topic.getBrokerChoosesQueue(),
        Deduplication.ofCode(topic.getDeduplicationValue()),
        DeduplicationCodec.decode(topic.getGrowthsList()));
  }

  private Optional<Command> pause(ConsumerGroup wanted) {
    String name = wanted.getConsumerGroup();
    boolean isPaused =
        state.consumerGroup(name).filter(StateRecords.ConsumerGroup::paused).isPresent();
    return isPaused != wanted.getPaused()
        ? Optional.of(new Command.PauseConsumerGroup(name, wanted.getPaused()))
        : Optional.empty();
  }

  private List<Command> copy(ConsumerGroup wanted) {
    String name = wanted.getConsumerGroup();
    ConsumerGroupSettings settings = ReplyMapper.settings(wanted);
    Optional<ConsumerGroupSettings> present =
        state.consumerGroup(name).map(StateRecords.ConsumerGroup::settings);
    if (present.filter(settings::equals).isPresent()) {
      return List.of();
    }
    var alter =
        new Command.AlterConsumerGroup(
            name,
            OptionalLong.of(settings.filterKeepMillis()),
            OptionalInt.of(settings.maxAttempts()),
            Optional.of(settings.retryDelaysMillis()),
            settings.lite());
    return List.of(
        present.filter(now -> now.with(alter).equals(settings)).isPresent()
            ? alter
            : new Command.CreateConsumerGroup(name, settings));
  }
}
