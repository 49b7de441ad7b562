package io.keelmq.broker.state.model;

/**
 * Binds a FIFO consumer group to a topic of type {@link TopicType#LITE}, which need not exist yet.
 *
 * @param exclusive a name has one subscriber: the client that added it last
 * @param wildcard the group gets all names without subscribing, like a group without a binding
 * @param clientQuota the most names of one client
 * @param rewindOnTakeover the group returns to the first message of a name when a client takes the
 *     name from another one
 * @param rewindOnUnsubscribe the same when a client removes the name
 */
public record LiteBinding(
    String topic,
    boolean exclusive,
    boolean wildcard,
    int clientQuota,
    boolean rewindOnTakeover,
    boolean rewindOnUnsubscribe) {

  /** As in RocketMQ. */
  public static final int DEFAULT_CLIENT_QUOTA = 2_000;

  /** A binding with the default settings. */
  public static LiteBinding to(String topic) {
    return new LiteBinding(topic, false, false, DEFAULT_CLIENT_QUOTA, false, false);
  }

  public static LiteBinding of(io.keelmq.v1.LiteBinding binding) {
    return new LiteBinding(
        binding.getTopic(),
        binding.getExclusive(),
        binding.getWildcard(),
        binding.getClientQuota() == 0 ? DEFAULT_CLIENT_QUOTA : binding.getClientQuota(),
        binding.getRewindOnTakeover(),
        binding.getRewindOnUnsubscribe());
  }

  public io.keelmq.v1.LiteBinding toProto() {
    return io.keelmq.v1.LiteBinding.newBuilder()
        .setTopic(topic)
        .setExclusive(exclusive)
        .setWildcard(wildcard)
        .setClientQuota(clientQuota)
        .setRewindOnTakeover(rewindOnTakeover)
        .setRewindOnUnsubscribe(rewindOnUnsubscribe)
        .build();
  }
}
