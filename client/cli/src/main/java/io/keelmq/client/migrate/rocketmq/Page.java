package io.keelmq.client.migrate.rocketmq;

import java.util.List;

/**
 * The result of a pull.
 *
 * @param nextOffset where to go on. It is lower than the pulled offset if that is beyond the end
 * @param firstOffset of the queue
 * @param endOffset one after the queue's last message
 */
public record Page(
    List<StoredMessage> messages, long nextOffset, long firstOffset, long endOffset) {}
