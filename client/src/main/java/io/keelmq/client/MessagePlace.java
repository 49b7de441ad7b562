package io.keelmq.client;

/**
 * An offset in a queue of a topic.
 *
 * @param topic empty if it was deleted
 * @param queue -1, like the offset, if only the topic is known
 */
public record MessagePlace(String topic, int queue, long offset) {}
