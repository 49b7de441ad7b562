package io.keelmq.broker.serve.api.testing;

import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.ReplicaVersion;
import io.keelmq.v1.JoinReplicaRequest;

/** What replicas report to their leader. */
public final class Arrivals {
  private Arrivals() {}

  public static JoinReplicaRequest.Builder of(
      String clusterId, String brokerGroup, Member self, ReplicaVersion version) {
    return JoinReplicaRequest.newBuilder()
        .setClusterId(clusterId)
        .setBrokerGroup(brokerGroup)
        .setNode(self.node())
        .setRaftAddress(self.raftAddress())
        .setClientAddress(self.clientAddress())
        .setIncarnation(self.incarnation())
        .setBootId(1)
        .setSoftwareVersion(version.software())
        .setFeatureLevelLeast(version.levels().least())
        .setFeatureLevelMost(version.levels().most());
  }
}
