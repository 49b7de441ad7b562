package io.keelmq.broker.state.model;

import io.keelmq.v1.log.AlterConsumerGroup;
import io.keelmq.v1.log.PutConsumerGroup;
import java.util.List;
import java.util.Optional;

/**
 * The settings of a consumer group. All but the kind apply to groups of kind {@link
 * ConsumptionKind#LEASE} only.
 *
 * @param fifo messages of one message group are delivered one after the other
 * @param maxAttempts deliveries before a message goes to the dead letter topic
 * @param fromLatest the group starts after the last message of a topic that it has not consumed
 *     before, instead of at the earliest one
 * @param filterKeepMillis how long messages wait for a filter after its last client has left
 * @param retryDelaysMillis the pause after each failed attempt; the last one repeats. Clients apply
 *     it. Empty: their default
 * @param lite present if the group is bound to a lite topic
 * @param canary consumers without a filter get only what no connected consumer's filter matches
 */
public record ConsumerGroupSettings(
    ConsumptionKind kind,
    boolean fifo,
    int maxAttempts,
    boolean fromLatest,
    long filterKeepMillis,
    List<Long> retryDelaysMillis,
    Optional<LiteBinding> lite,
    boolean canary) {

  /** The first delivery and 16 retries, as in RocketMQ. */
  public static final int DEFAULT_MAX_ATTEMPTS = 17;

  /** Ten minutes: longer than a restart or a deployment of one instance takes. */
  public static final long DEFAULT_FILTER_KEEP_MILLIS = 600_000L;

  public ConsumerGroupSettings {
    retryDelaysMillis = List.copyOf(retryDelaysMillis);
  }

  public ConsumerGroupSettings(
      ConsumptionKind kind,
      boolean fifo,
      int maxAttempts,
      boolean fromLatest,
      long filterKeepMillis,
      List<Long> retryDelaysMillis) {
    this(
        kind,
        fifo,
        maxAttempts,
        fromLatest,
        filterKeepMillis,
        retryDelaysMillis,
        Optional.empty(),
        false);
  }

  public ConsumerGroupSettings(
      ConsumptionKind kind, boolean fifo, int maxAttempts, boolean fromLatest) {
    this(kind, fifo, maxAttempts, fromLatest, DEFAULT_FILTER_KEEP_MILLIS, List.of());
  }

  /** The default settings of a kind. */
  public static ConsumerGroupSettings of(ConsumptionKind kind) {
    return new ConsumerGroupSettings(kind, false, DEFAULT_MAX_ATTEMPTS, false);
  }

  /** The default settings of kind lease, but FIFO. */
  public static ConsumerGroupSettings ofFifo() {
    return new ConsumerGroupSettings(ConsumptionKind.LEASE, true, DEFAULT_MAX_ATTEMPTS, false);
  }

  public static ConsumerGroupSettings of(PutConsumerGroup put) {
    return new ConsumerGroupSettings(
        ConsumptionKind.ofCode(put.getKindValue()),
        put.getFifo(),
        put.getMaxAttempts() == 0 ? DEFAULT_MAX_ATTEMPTS : put.getMaxAttempts(),
        put.getFromLatest(),
        put.hasFilterKeepMillis() ? put.getFilterKeepMillis() : DEFAULT_FILTER_KEEP_MILLIS,
        put.getRetryDelaysMillisList(),
        put.hasLite() ? Optional.of(LiteBinding.of(put.getLite())) : Optional.empty(),
        put.getCanary());
  }

  /**
   * The creation of a consumer group with these settings. It omits those that have their default.
   */
  public PutConsumerGroup toProto(String consumerGroup) {
    var put =
        PutConsumerGroup.newBuilder()
            .setConsumerGroup(consumerGroup)
            .setKindValue(kind.code())
            .setFifo(fifo)
            .setMaxAttempts(maxAttempts == DEFAULT_MAX_ATTEMPTS ? 0 : maxAttempts)
            .setFromLatest(fromLatest)
            .setCanary(canary)
            .addAllRetryDelaysMillis(retryDelaysMillis);
    if (filterKeepMillis != DEFAULT_FILTER_KEEP_MILLIS) {
      put.setFilterKeepMillis(filterKeepMillis);
    }
    lite.map(LiteBinding::toProto).ifPresent(put::setLite);
    return put.build();
  }

  public ConsumerGroupSettings with(AlterConsumerGroup change) {
    return new ConsumerGroupSettings(
        kind,
        fifo,
        change.hasMaxAttempts() ? change.getMaxAttempts() : maxAttempts,
        fromLatest,
        change.getKeepsFilterTime() ? filterKeepMillis : change.getFilterKeepMillis(),
        change.getSetsRetryDelays() ? change.getRetryDelaysMillisList() : retryDelaysMillis,
        change.hasLite() ? Optional.of(LiteBinding.of(change.getLite())) : lite,
        change.hasCanary() ? change.getCanary() : canary);
  }

  /** These settings for a FIFO group of kind lease with a binding. */
  public ConsumerGroupSettings boundTo(LiteBinding binding) {
    return new ConsumerGroupSettings(
        ConsumptionKind.LEASE,
        true,
        maxAttempts,
        fromLatest,
        filterKeepMillis,
        retryDelaysMillis,
        Optional.of(binding),
        canary);
  }

  /** Whether each client gets only the names of this topic to which it has subscribed. */
  public boolean selectsNames(Topic topic) {
    return topic.isLite()
        && lite.filter(binding -> !binding.wildcard() && binding.topic().equals(topic.name()))
            .isPresent();
  }

  /** Whether versions before feature level 4 have all settings that are used. */
  public boolean isOfFirstLevel() {
    return filterKeepMillis == DEFAULT_FILTER_KEEP_MILLIS && retryDelaysMillis.isEmpty();
  }

  /** The settings as the end of a sentence. */
  public String describe() {
    return kind == ConsumptionKind.OFFSET
        ? "of kind offset"
        : "of kind lease, "
            + (fifo ? "FIFO, " : "not FIFO, ")
            + maxAttempts
            + " attempts, from "
            + (fromLatest ? "latest" : "earliest")
            + (canary ? ", with canaries" : "")
            + lite.map(binding -> ", bound to lite topic " + binding.topic()).orElse("")
            + (retryDelaysMillis.isEmpty() ? "" : ", retried after " + retryDelaysMillis + " ms")
            + (filterKeepMillis == DEFAULT_FILTER_KEEP_MILLIS
                ? ""
                : ", filters kept for " + filterKeepMillis + " ms");
  }
}
