package io.keelmq.broker.state.codec;

import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.LiteBinding;
import io.keelmq.broker.state.model.LiteStart;
import io.keelmq.v1.LiteStart.Kind;
import io.keelmq.v1.log.SubscribeNames;

/** Converts the commands and settings of lite topics to protobuf and back. Stateless. */
public final class LiteCodec {

  private LiteCodec() {}

  static SubscribeNames encode(Command.SubscribeNames command) {
    return SubscribeNames.newBuilder()
        .setConsumerGroup(command.consumerGroup())
        .setTopic(command.topic())
        .setClientId(command.clientId())
        .addAllAdded(command.added())
        .addAllRemoved(command.removed())
        .setRestores(command.restores())
        .setStart(
            io.keelmq.v1.LiteStart.newBuilder()
                .setKind(Kind.valueOf(command.start().kind().name()))
                .setValue(command.start().value()))
        .build();
  }

  static Command decode(long index, SubscribeNames log) {
    CommandDecoder.refuseUnknownFields(index, log);
    CommandDecoder.refuseUnknownFields(index, log.getStart());
    if (log.getStart().getKind() == Kind.UNRECOGNIZED) {
      throw CommandDecoder.unreadable(index, "a start of kind " + log.getStart().getKindValue());
    }
    return new Command.SubscribeNames(
        log.getConsumerGroup(),
        log.getTopic(),
        log.getClientId(),
        log.getAddedList(),
        log.getRemovedList(),
        log.getRestores(),
        start(log.getStart()));
  }

  /**
   * @param start of a kind that this version knows
   */
  public static LiteStart start(io.keelmq.v1.LiteStart start) {
    return new LiteStart(LiteStart.Kind.valueOf(start.getKind().name()), start.getValue());
  }

  public static io.keelmq.v1.LiteBinding binding(LiteBinding binding) {
    return io.keelmq.v1.LiteBinding.newBuilder()
        .setTopic(binding.topic())
        .setExclusive(binding.exclusive())
        .setWildcard(binding.wildcard())
        .setClientQuota(binding.clientQuota())
        .setRewindOnTakeover(binding.rewindOnTakeover())
        .setRewindOnUnsubscribe(binding.rewindOnUnsubscribe())
        .build();
  }

  public static LiteBinding binding(io.keelmq.v1.LiteBinding binding) {
    return new LiteBinding(
        binding.getTopic(),
        binding.getExclusive(),
        binding.getWildcard(),
        binding.getClientQuota() == 0 ? LiteBinding.DEFAULT_CLIENT_QUOTA : binding.getClientQuota(),
        binding.getRewindOnTakeover(),
        binding.getRewindOnUnsubscribe());
  }
}
