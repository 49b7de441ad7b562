package io.keelmq.broker.state.model;

import io.keelmq.v1.log.LockChange;

/**
 * The member of a consumer group that locks a queue. Processes in containers often share a client
 * id, so the address is part of the identity.
 *
 * @param address the host from which the member connects, without a port. Behind a stable address
 *     it is the user instead, or empty
 */
public record LockOwner(String clientId, String address) {

  public static LockOwner of(LockChange change) {
    return new LockOwner(change.getClientId(), change.getAddress());
  }
}
