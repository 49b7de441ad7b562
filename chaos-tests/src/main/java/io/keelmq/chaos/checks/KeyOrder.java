package io.keelmq.chaos.checks;

import java.util.HashMap;
import java.util.Map;

/**
 * Messages of one producer and key are in one queue, in the order of their sends, on every replica
 * and for the reader.
 */
public final class KeyOrder extends Check {

  private final Map<Long, Place> delivered = new HashMap<>();
  private final Map<Long, Place> onReplica = new HashMap<>();

  /** The queue, offset and seq of a key's last message. */
  private record Place(int queue, long offset, long seq) {}

  KeyOrder() {
    super("messages of one key keep their order");
  }

  @Override
  void event(Event event) {
    if (event instanceof Event.Delivered message) {
      check(
          delivered,
          "the reader",
          message.producer(),
          message.key(),
          new Place(message.queue(), message.offset(), message.seq()));
    }
  }

  @Override
  void replicaBegins(String replica) {
    onReplica.clear();
  }

  @Override
  void stored(Stored message) {
    if (message.intact()) {
      check(
          onReplica,
          "replica " + message.replica(),
          message.producer(),
          message.key(),
          new Place(message.queue(), message.offset(), message.seq()));
    }
  }

  private void check(Map<Long, Place> last, String who, int producer, int key, Place now) {
    if (key < 0) {
      return;
    }
    Place before = last.put((long) producer << 32 | key, now);
    if (before == null) {
      return;
    }
    if (before.queue() != now.queue()) {
      report(
          "%s has producer %d key %d in queue %d and in queue %d"
              .formatted(who, producer, key, before.queue(), now.queue()));
    } else if (now.seq() < before.seq()) {
      // An equal seq is a duplicate, which another check reports.
      report(
          "%s has producer %d key %d seq %d at queue %d offset %d, after seq %d at offset %d"
              .formatted(
                  who,
                  producer,
                  key,
                  now.seq(),
                  now.queue(),
                  now.offset(),
                  before.seq(),
                  before.offset()));
    }
  }
}
