package io.keelmq.nameserver;

import io.keelmq.v1.DuplicateNode;
import io.keelmq.v1.ReplicaReport;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * The brokers of one group whose reports are ignored, because another broker has their node name.
 * Tools show them, since an operator who has copied a configuration sees only missing replicas.
 *
 * <p>Owned by {@link RegisteredBrokerGroup}.
 */
final class DuplicateNodes {

  private record Ignored(String node, String clientAddress, long heardMillis) {}

  private final Map<Long, Ignored> byStream = new HashMap<>();

  void ignored(long stream, ReplicaReport report, long nowMillis) {
    if (byStream.size() < RegisteredBrokerGroup.MAX_REPLICAS || byStream.containsKey(stream)) {
      byStream.put(stream, new Ignored(report.getNode(), report.getClientAddress(), nowMillis));
    }
  }

  void forget(long stream) {
    byStream.remove(stream);
  }

  void forgetSilentSince(long millis) {
    byStream.values().removeIf(ignored -> ignored.heardMillis() <= millis);
  }

  /**
   * The names that are reported from several addresses. An earlier process at the same address is
   * no duplicate.
   *
   * @param replicas the accepted ones, by node
   */
  List<DuplicateNode> among(Map<String, Replica> replicas) {
    var duplicates = new ArrayList<DuplicateNode>();
    replicas.forEach((node, replica) -> {
      var addresses = new TreeSet<String>();
      if (replica.isPresent()) {
        addresses.add(replica.report().getClientAddress());
      }
      byStream.values().stream()
          .filter(ignored -> ignored.node().equals(node))
          .forEach(ignored -> addresses.add(ignored.clientAddress()));
      if (addresses.size() > 1) {
        duplicates.add(
            DuplicateNode.newBuilder().setNode(node).addAllClientAddresses(addresses).build());
      }
    });
    return duplicates;
  }
}
