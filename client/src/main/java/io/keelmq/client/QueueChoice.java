package io.keelmq.client;

import io.keelmq.route.TopicLayout;

/**
 * Maps a key to a queue: CRC-32 (IEEE, as in zip) of its UTF-8 bytes, unsigned, modulo the number
 * of queues. The mapping never changes and is the same in every language. Adding queues moves keys.
 */
public final class QueueChoice {

  private QueueChoice() {}

  /**
   * @param key a message group or the first key
   * @param queues 1 or more
   * @return 0 to {@code queues - 1}
   */
  public static int queueOf(String key, int queues) {
    return TopicLayout.headFor(key, queues);
  }
}
