package io.keelmq.sdk;

import io.keelmq.client.KeelClient;
import io.keelmq.client.ReadMessage;
import io.keelmq.client.Reader;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The messages that were found in topics. It remembers them, because the queues of a broker group
 * are gone when the group is removed. Thread-safe.
 */
final class StoredCopies {

  private record Address(String topic, int queue, long offset) {}

  private final Map<Address, String> bodies = new ConcurrentHashMap<>();

  /** Reads a topic to its end. A message that is read again counts once. */
  void read(KeelClient client, String topic) {
    try (Reader reader = client.reader(topic).follow(false).open()) {
      for (ReadMessage message : reader) {
        bodies.put(new Address(topic, message.queue(), message.offset()), message.bodyText());
      }
    }
  }

  /** How often each body was stored in the topics of a program. */
  Map<String, Integer> of(String program) {
    var counts = new HashMap<String, Integer>();
    bodies.forEach((address, body) -> {
      if (address.topic().startsWith(program + "-")) {
        counts.merge(body, 1, Integer::sum);
      }
    });
    return counts;
  }
}
