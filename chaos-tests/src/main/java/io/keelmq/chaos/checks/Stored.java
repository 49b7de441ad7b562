package io.keelmq.chaos.checks;

/**
 * One message of the final read of a replica. Immutable.
 *
 * @param intact false if the body does not come from the workload, or its checksum is wrong; then
 *     producer, key and seq have no meaning
 * @param bodyHash of all bytes of the body
 */
public record Stored(
    String replica,
    int queue,
    long offset,
    boolean intact,
    int producer,
    int key,
    long seq,
    long bodyHash) {

  public Stored inQueue(int other) {
    return new Stored(replica, other, offset, intact, producer, key, seq, bodyHash);
  }
}
