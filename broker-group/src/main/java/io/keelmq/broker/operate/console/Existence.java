package io.keelmq.broker.operate.console;

import io.keelmq.client.KeelClient;
import io.keelmq.client.RequestRejected;

/**
 * Tells whether a name is in use, as far as the caller may know. The API's creations succeed if the
 * same thing exists, but an operator wants to hear of it. Stateless; the calls block.
 */
final class Existence {
  private Existence() {}

  static boolean ofTopic(KeelClient client, String topic) {
    return succeeds(() -> client.admin().describeTopic(topic));
  }

  static boolean ofGroup(KeelClient client, String group) {
    return succeeds(() -> client.admin().describeConsumerGroup(group));
  }

  private static boolean succeeds(Runnable description) {
    try {
      description.run();
      return true;
    } catch (RequestRejected missingOrHidden) {
      return false;
    }
  }
}
