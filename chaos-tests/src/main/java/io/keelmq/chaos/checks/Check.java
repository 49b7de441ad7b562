package io.keelmq.chaos.checks;

/**
 * One promise, checked over a run. Owned by one thread.
 *
 * <p>Calls come in this order: the whole history as it happened; then for each replica {@link
 * #replicaBegins}, its messages with rising offsets within a queue, {@link #replicaEnds}; then
 * {@link #end}. The {@link Ledger} contains the whole history before the first replica begins.
 */
public abstract class Check extends Promise {

  Check(String promise) {
    super(promise);
  }

  void event(Event event) {}

  void replicaBegins(String replica) {}

  void stored(Stored message) {}

  /**
   * @param present the sends that the replica has
   */
  void replicaEnds(String replica, SendBits present) {}

  void end() {}
}
