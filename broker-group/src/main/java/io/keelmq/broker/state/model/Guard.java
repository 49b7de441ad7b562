package io.keelmq.broker.state.model;

/**
 * Requires that a topic and a consumer group are the ones that had these names at an earlier
 * moment. Both get their ids from one counter that only rises, so the counter's value at that
 * moment separates them from all that were created later.
 *
 * @param nextId the lowest id that was not given out at that moment
 * @param topic empty if the change concerns no topic
 * @param consumerGroup empty if the change concerns no consumer group
 */
public record Guard(long nextId, String topic, String consumerGroup) {}
