package io.keelmq.broker.serve.rpc;

import io.keelmq.broker.Replica;
import io.keelmq.broker.ReplicaControl;
import io.keelmq.broker.state.machine.Members;
import io.keelmq.common.HostPort;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The client addresses of all voting members of a group, as known to one replica, including members
 * that are down. Stateless.
 */
public final class VoterAddresses {

  private VoterAddresses() {}

  /** Returns the addresses by node, sorted by node name. Empty if this replica knows none. */
  public static Map<String, HostPort> of(Replica replica, ReplicaControl control) {
    var addresses = new TreeMap<String, HostPort>();
    Collection<Members.MemberRecord> memberRecords = replica.state().members();
    for (Members.MemberRecord memberRecord : memberRecords) {
      if (memberRecord.voting() != 0 && !memberRecord.leaving()) {
        parse(memberRecord.clientAddress())
            .ifPresent(address -> addresses.put(memberRecord.node(), address));
      }
    }
    if (!addresses.isEmpty()) {
      return addresses;
    }
    // Members have records only after the first membership change. Until then the initial members
    // are valid.
    control.status().plan().stream()
        .flatMap(plan -> plan.members().stream())
        .forEach(member ->
            parse(member.clientAddress())
                .ifPresent(address -> addresses.put(member.node(), address)));
    return addresses;
  }

  /** Drops invalid addresses: the state machine stores whatever address a member reports. */
  private static Optional<HostPort> parse(String address) {
    try {
      return Optional.of(HostPort.parse(address));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }
}
