package io.keelmq.broker.serve.admin;

import io.keelmq.broker.Leadership;
import io.keelmq.broker.Replica;
import io.keelmq.broker.ReplicaControl;
import io.keelmq.broker.ReplicaControl.DiskTrouble;
import io.keelmq.broker.Unreachable;
import io.keelmq.broker.serve.rpc.ReplicaRoles;
import io.keelmq.broker.serve.rpc.ReportedIdentity;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Features;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.v1.PeerProgress;
import io.keelmq.v1.ReplicaStatus;
import io.keelmq.v1.StateDigest;
import io.keelmq.v1.UnreachablePeer;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** The status that a replica reports. Thread-safe, stateless except for its ports. */
public record OwnStatus(ReportedIdentity identity, Replica replica, ReplicaControl control)
    implements Supplier<ReplicaStatus> {

  @Override
  public ReplicaStatus get() {
    Leadership leadership = replica.leadership();
    ReplicaControl.Status status = control.status();
    var answer =
        ReplicaStatus.newBuilder()
            .setBrokerGroup(identity.brokerGroup())
            .setNode(identity.node())
            .setRole(ReplicaRoles.of(leadership.role()))
            .setTerm(leadership.term())
            .setLeaderNode(leadership.leaderNode().orElse(""))
            .setPeerId(status.peerId())
            .setClientAddress(identity.clientAddress())
            .setRaftAddress(identity.raftAddress())
            .setOpsAddress(identity.opsAddress())
            .setReady(status.ready())
            .setReason(status.reason())
            .setSoftwareVersion(identity.softwareVersion())
            .setBootId(identity.bootId())
            .setCommittedIndex(status.committedIndex())
            .setAppliedIndex(status.appliedIndex())
            .setLogFirstIndex(status.logFirstIndex())
            .setLogLastIndex(status.logLastIndex())
            .setLogDurableIndex(status.logDurableIndex());
    answer.setLeaderSilentMillis(control.leaderSilentMillis());
    answer.setSyncMicros(TimeUnit.MICROSECONDS.convert(control.syncTime()));
    answer.setRaftPortOpen(control.isRaftPortOpen());
    control.lag().ifPresent(lag -> answer.setLagMillis(lag.toMillis()));
    for (Unreachable peer : control.unreachable()) {
      answer.addUnreachablePeers(
          UnreachablePeer.newBuilder()
              .setNode(peer.node())
              .setPort(UnreachablePeer.Port.valueOf(peer.port().name()))
              .setAddress(peer.address()));
    }
    ReplicaControl.SnapshotStatus snapshot = control.snapshotStatus();
    answer
        .setSnapshotIndex(snapshot.index())
        .setSnapshotBytes(snapshot.bytes())
        .setSnapshotInstalling(snapshot.installing())
        .setSnapshotSending(snapshot.sending());
    control.archiveStatus().ifPresent(answer::setArchive);
    Set<DiskTrouble> troubles = control.diskTroubles();
    answer.setNotStanding(
        troubles.contains(DiskTrouble.NOT_STANDING) || troubles.contains(DiskTrouble.ON_PROBATION));
    answer
        .setFeatureLevelLeast(status.levels().least())
        .setFeatureLevelMost(status.levels().most())
        .setFeatureLevelNewest(LevelRange.NEWEST);
    for (ReplicaControl.Peer peer : status.peers()) {
      answer.addPeers(PeerProgress.newBuilder().setPeerId(peer.peerId()).setAlive(peer.alive()));
    }
    status.plan().ifPresent(plan -> answer.setPlan(plan.toProto()).setClusterId(plan.clusterId()));
    if (leadership.role() != Leadership.Role.UNINITIALIZED) {
      describeState(answer);
    }
    // Read last: if the rows were replaced meanwhile, this marks them as not this replica's own.
    answer.setInheritedUpTo(control.rowEvidence().inheritedUpTo());
    return answer.build();
  }

  private void describeState(ReplicaStatus.Builder answer) {
    StateView state = replica.state();
    var applied = state.applied();
    // Index and digest belong together, so both are read from the same row.
    answer
        .setAppliedIndex(applied.index())
        .setLogTimeMillis(applied.timeMillis())
        .setDigest(hex(applied.digest()));
    Features features = state.features();
    answer
        .setFeatureLevel(features.level())
        .setFeatureLevelRaisedBy(features.raisedBy())
        .setFeatureLevelRaisedAt(features.raisedAt());
    for (StateRecords.DigestAt digest : state.digests()) {
      answer.addDigests(
          StateDigest.newBuilder().setIndex(digest.index()).setDigest(hex(digest.digest())));
    }
    for (StateRecords.DigestAt sum : control.rowEvidence().sums()) {
      answer.addRowSums(
          StateDigest.newBuilder().setIndex(sum.index()).setDigest(hex(sum.digest())));
    }
  }

  private static String hex(long digest) {
    return String.format("%016x", digest);
  }
}
