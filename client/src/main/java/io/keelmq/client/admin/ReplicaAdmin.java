package io.keelmq.client.admin;

import io.keelmq.client.OutcomeUnknown;
import io.keelmq.client.Overloaded;
import io.keelmq.client.RequestRejected;
import io.keelmq.client.Unavailable;
import io.keelmq.client.route.ClientCore;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.Code;
import io.keelmq.v1.GetReplicaStatusRequest;
import io.keelmq.v1.HostGroupRequest;
import io.keelmq.v1.RebuildReplicaRequest;
import io.keelmq.v1.ReplicaStatus;
import java.time.Duration;
import java.util.Optional;

/**
 * Calls to a replica at its own address, whether or not it leads. Thread-safe.
 *
 * @param group its broker group; empty: the first one
 */
public record ReplicaAdmin(ClientCore core, String group, Duration timeout) {

  /** Empty if the replica does not answer. */
  public Optional<ReplicaStatus> status(String clientAddress) {
    try {
      return Optional.of(
          core.calls()
              .awaitAt(
                  group,
                  clientAddress,
                  AdminGrpc.getGetReplicaStatusMethod(),
                  GetReplicaStatusRequest.getDefaultInstance(),
                  timeout));
    } catch (OutcomeUnknown | Unavailable | RequestRejected | Overloaded e) {
      return Optional.empty();
    }
  }

  public void rebuild(String clientAddress, String peerId, String source) {
    core.calls()
        .awaitAt(
            group,
            clientAddress,
            AdminGrpc.getRebuildReplicaMethod(),
            RebuildReplicaRequest.newBuilder().setPeerId(peerId).setSourceNode(source).build(),
            timeout);
  }

  /**
   * Opens an empty replica of the group on a broker, unless it has one.
   *
   * @throws RequestRejected if another broker answers at this address
   */
  public void host(String node, String clientAddress) {
    Optional<ReplicaStatus> broker = new ReplicaAdmin(core, "", timeout).status(clientAddress);
    if (broker.filter(status -> !status.getNode().equals(node)).isPresent()) {
      throw new RequestRejected(
          Code.PRECONDITION_FAILED,
          "the node at %s is %s, expected %s"
              .formatted(clientAddress, broker.get().getNode(), node));
    }
    core.calls()
        .awaitAt(
            "",
            clientAddress,
            AdminGrpc.getHostGroupMethod(),
            HostGroupRequest.newBuilder().setBrokerGroup(group).build(),
            timeout);
  }
}
