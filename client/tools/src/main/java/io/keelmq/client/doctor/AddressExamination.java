package io.keelmq.client.doctor;

import io.keelmq.client.ClusterStatus.ReplicaState;
import io.keelmq.client.doctor.Finding.Kind;
import io.keelmq.client.doctor.Observation.AddressSeen;
import io.keelmq.client.doctor.Observation.Place;
import io.keelmq.v1.ReplicaRoute;
import java.util.ArrayList;
import java.util.List;

/** Checks that other machines can use the addresses that replicas advertise. Stateless. */
final class AddressExamination {

  private AddressExamination() {}

  static List<Finding> of(Observation observation) {
    // If the whole cluster runs on one machine, localhost is a valid address.
    boolean someAreRemote =
        observation.addresses().values().stream().anyMatch(seen -> seen.place() == Place.REMOTE);
    var findings = new ArrayList<Finding>();
    for (ReplicaState replica : observation.replicas()) {
      ReplicaRoute route = replica.route();
      examine(observation, someAreRemote, route, "client", route.getClientAddress(), findings);
      examine(observation, someAreRemote, route, "raft", route.getRaftAddress(), findings);
      examine(observation, someAreRemote, route, "ops", route.getOpsAddress(), findings);
    }
    observation.replicas().stream()
        .map(replica -> Observation.heldAddressOf(replica.route()))
        .distinct()
        .forEach(address -> examineHeld(observation, address, findings));
    return findings;
  }

  private static void examineHeld(Observation observation, String address, List<Finding> findings) {
    AddressSeen seen = observation.addresses().get(address);
    if (seen != null && !seen.problem().isEmpty()) {
      findings.add(
          Finding.warning(
              Kind.ADDRESS_UNREACHABLE,
              "cluster",
              "has the stable address %s, which this machine cannot connect to: %s"
                  .formatted(address, seen.problem()),
              "check that keepalived runs on the brokers' machines, and that no firewall blocks the port"));
    }
  }

  private static void examine(
      Observation observation,
      boolean someAreRemote,
      ReplicaRoute route,
      String port,
      String address,
      List<Finding> findings) {
    AddressSeen seen = observation.addresses().get(address);
    if (address.isEmpty() || seen == null) {
      return;
    }
    String what = "advertises " + address + " as its " + port + " address";
    String set = "set " + port + ".advertised of " + route.getNode();
    if (seen.place() == Place.WILDCARD) {
      findings.add(
          Finding.critical(
              Kind.ADDRESS_WILDCARD,
              route.getNode(),
              what + ", which is not the address of a machine",
              set + " to a name or address that the other machines can reach, and restart it"));
    } else if (seen.place() == Place.UNRESOLVED) {
      findings.add(
          Finding.warning(
              Kind.ADDRESS_UNRESOLVED,
              route.getNode(),
              what + ", but " + seen.problem(),
              "check the network to the DNS; if it works, "
                  + set
                  + " to a name that every machine resolves, or add the name to the DNS"));
    } else if (seen.place() == Place.LOOPBACK && someAreRemote) {
      findings.add(
          Finding.warning(
              Kind.ADDRESS_LOOPBACK,
              route.getNode(),
              what + ", which other machines cannot reach",
              set + " to a name or address that the other machines can reach, and restart it"));
    } else if (!seen.problem().isEmpty()) {
      findings.add(unreachable(route, port, what, seen));
    }
  }

  /** Raft and ops ports may be closed to this machine on purpose; client ports may not. */
  private static Finding unreachable(
      ReplicaRoute route, String port, String what, AddressSeen seen) {
    String found = what + ", which this machine cannot connect to: " + seen.problem();
    return port.equals("client")
        ? Finding.warning(
            Kind.ADDRESS_UNREACHABLE,
            route.getNode(),
            found,
            "check that " + route.getNode() + " runs and that no firewall blocks the port")
        : Finding.note(
            Kind.ADDRESS_UNREACHABLE,
            route.getNode(),
            found,
            "nothing if a firewall blocks this port on purpose; otherwise open it");
  }
}
