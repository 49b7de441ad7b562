package io.keelmq.broker.serve.remoting.members;

import io.keelmq.v1.ReportedConnection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * The user to whom each client id belongs: the one who announced it first. A reply names only the
 * id of its requester, and must not reach another user. Guarded by the lock of {@link
 * ClientRoster}.
 */
final class ClientIdOwners {

  private static final int MAX_ABSENT = 20_000;

  private record Owner(String user, long claimedMillis) {}

  private final LongSupplier nanos;
  private final Function<String, List<ReportedConnection>> connections;
  private final Map<String, Owner> owners = new HashMap<>();

  /** An owner keeps its id while it reconnects. The oldest absence is first. */
  private final Map<String, Long> absentSinceNanos = new LinkedHashMap<>();

  /**
   * @param connections those that announce a client id
   */
  ClientIdOwners(LongSupplier nanos, Function<String, List<ReportedConnection>> connections) {
    this.nanos = nanos;
    this.connections = connections;
  }

  /** Empty if the id belongs to no user. */
  String of(String clientId) {
    expire();
    return owners.containsKey(clientId) ? owners.get(clientId).user() : "";
  }

  void added(ReportedConnection connection) {
    if (connection.getUser().isEmpty()) {
      return;
    }
    // A new leader gets the reports in any order.
    owners.merge(
        connection.getClientId(),
        new Owner(connection.getUser(), connection.getClaimedMillis()),
        (known, other) -> other.claimedMillis() < known.claimedMillis() ? other : known);
    if (isOfOwner(connection)) {
      absentSinceNanos.remove(connection.getClientId());
    }
  }

  void removed(ReportedConnection connection) {
    String id = connection.getClientId();
    if (isOfOwner(connection) && connections.apply(id).stream().noneMatch(this::isOfOwner)) {
      absentSinceNanos.put(id, nanos.getAsLong());
      expire();
    }
  }

  private boolean isOfOwner(ReportedConnection connection) {
    Owner owner = owners.get(connection.getClientId());
    return owner != null && owner.user().equals(connection.getUser());
  }

  private void expire() {
    while (!absentSinceNanos.isEmpty()) {
      String id = absentSinceNanos.keySet().iterator().next();
      if (absentSinceNanos.size() <= MAX_ABSENT
          && nanos.getAsLong() - absentSinceNanos.get(id) < LocalClients.SILENCE.toNanos()) {
        return;
      }
      absentSinceNanos.remove(id);
      owners.remove(id);
      connections.apply(id).forEach(this::added);
    }
  }
}
