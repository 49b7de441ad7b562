package io.keelmq.broker.serve.consume;

import io.keelmq.broker.state.model.OffsetSet;
import java.util.ArrayList;
import java.util.List;

/**
 * Changes of a consumer's stream, collected until its planner takes them.
 *
 * <p>Thread-safe: guarded by its lock, under which no callback runs.
 */
final class ConsumerChanges {

  /**
   * The effect of a settlement on a lease.
   *
   * @param decided messages that the consumer does not own any more
   * @param divided the extended part, if it got a lease id of its own
   * @param extendedMillis duration of an extension, from now
   * @param over nothing of the lease is left
   */
  record LeaseChange(
      LeaseKey lease,
      OffsetSet decided,
      List<LeaseKey> divided,
      long extendedMillis,
      boolean over) {}

  /**
   * @param credit messages
   * @param sentBytes bytes that were sent to the client
   * @param undelivered leases that could not be delivered any more
   * @param closing the consumer wants no more messages
   * @param gone the stream has ended
   */
  record Taken(
      long credit,
      long sentBytes,
      List<LeaseChange> leases,
      List<LeaseKey> undelivered,
      boolean closing,
      boolean gone) {}

  private long credit;
  private long sentBytes;
  private List<LeaseChange> leases = new ArrayList<>();
  private List<LeaseKey> undelivered = new ArrayList<>();
  private boolean closing;
  private boolean gone;
  private boolean queued;

  // These methods return whether the planner must be notified that there are changes.

  synchronized boolean credit(int messages) {
    credit += messages;
    return queue();
  }

  synchronized boolean sent(long bytes) {
    sentBytes += bytes;
    return queue();
  }

  synchronized boolean lease(LeaseChange change) {
    leases.add(change);
    return queue();
  }

  synchronized boolean undelivered(LeaseKey lease, long bytes) {
    undelivered.add(lease);
    sentBytes += bytes;
    return queue();
  }

  synchronized boolean close() {
    closing = true;
    return queue();
  }

  synchronized boolean gone() {
    gone = true;
    return queue();
  }

  synchronized boolean isEmpty() {
    return !queued;
  }

  private boolean queue() {
    boolean wasQueued = queued;
    queued = true;
    return !wasQueued;
  }

  synchronized Taken take() {
    var taken = new Taken(credit, sentBytes, leases, undelivered, closing, gone);
    credit = 0;
    sentBytes = 0;
    leases = new ArrayList<>();
    undelivered = new ArrayList<>();
    queued = false;
    return taken;
  }
}
