package io.keelmq.broker.operate.peers;

import io.keelmq.broker.Leadership;
import io.keelmq.broker.Replica;
import io.keelmq.broker.ReplicaControl;
import io.keelmq.broker.serve.rpc.ReplicaRoles;
import io.keelmq.broker.serve.rpc.ReplyMapper;
import io.keelmq.broker.serve.rpc.ReportedIdentity;
import io.keelmq.broker.serve.rpc.VoterAddresses;
import io.keelmq.broker.state.model.RemovalStage;
import io.keelmq.common.HostPort;
import io.keelmq.remoting.RemotingOptions;
import io.keelmq.v1.RemotingOffer;
import io.keelmq.v1.ReplicaReport;
import io.keelmq.v1.TopicChanges;
import io.keelmq.v1.Voter;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * The reports of this replica to the name servers. Thread-safe: it keeps no state.
 *
 * @param present see {@link ReplicaFacts#isPresent}
 * @param holdsStableAddress whether the brokers listen at the stable address themselves
 * @param withdrawn whether Remoting clients should use other brokers
 */
public record ReplicaReports(
    ReportedIdentity identity,
    Replica replica,
    ReplicaControl control,
    BooleanSupplier present,
    RemotingOptions remoting,
    boolean holdsStableAddress,
    BooleanSupplier withdrawn,
    BooleanSupplier stopping)
    implements ReplicaFacts {

  @Override
  public boolean isPresent() {
    return present.getAsBoolean();
  }

  @Override
  public ReplicaReport report(boolean withTopics) {
    Leadership leadership = replica.leadership();
    ReplicaControl.Status status = control.status();
    var report =
        ReplicaReport.newBuilder()
            .setClusterId(status.plan().map(ReplicaControl.Plan::clusterId).orElse(""))
            .setBrokerGroup(identity.brokerGroup())
            .setNode(identity.node())
            .setBootId(identity.bootId())
            .setRole(ReplicaRoles.of(leadership.role()))
            .setTerm(leadership.term())
            .setLeaderNode(leadership.leaderNode().orElse(""))
            .setClientAddress(identity.clientAddress())
            .setRaftAddress(identity.raftAddress())
            .setOpsAddress(identity.opsAddress())
            .setStableAddress(identity.stableAddress().map(HostPort::toString).orElse(""))
            .setHoldsStableAddress(holdsStableAddress)
            .setOuterAddress(identity.outerAddress().map(HostPort::toString).orElse(""))
            .setReady(status.ready())
            .setAppliedIndex(status.appliedIndex())
            .setSoftwareVersion(identity.softwareVersion());
    if (leadership.role() == Leadership.Role.UNINITIALIZED) {
      // The name server binds a broker group to a cluster by the replicas that are members of it.
      return report.setClusterId("").build();
    }
    VoterAddresses.of(replica, control)
        .forEach((node, address) ->
            report.addVoters(
                Voter.newBuilder().setNode(node).setClientAddress(address.toString())));
    var groups = replica.state().brokerGroups();
    report.addAllRemovedGroups(groups.at(RemovalStage.REMOVED));
    if (remoting.isOn()) {
      report.setRemoting(
          RemotingOffer.newBuilder()
              .setCluster(remoting.cluster())
              .setPort(remoting.port())
              .setStableAddress(remoting.stableAddress().map(HostPort::toString).orElse(""))
              .setLeaderFirst(remoting.leaderFirst())
              .setCreatesTopics(remoting.createsTopics())
              .setWithdrawn(withdrawn.getAsBoolean())
              .setVacatesStableAddress(remoting.vacatesStableAddress() && stopping.getAsBoolean())
              .setBrokerGroups(groups.names().size()));
    }
    // Read the version before the topics. If the topics are newer than the reported version, the
    // name server requests them again.
    report.setTopicsVersion(replica.state().topicsVersion());
    if (withTopics) {
      report.setHasTopics(true);
      for (var topic : replica.state().topics()) {
        report.addTopics(ReplyMapper.route(topic));
      }
    }
    return report.build();
  }

  @Override
  public long topicsPosition() {
    return replica.state().changes().position();
  }

  @Override
  public Optional<TopicChanges> topicChangesAfter(long position) {
    return replica.state().changes().topicsAfter(position).map(this::changesOf);
  }

  private TopicChanges changesOf(List<String> topics) {
    var changes = TopicChanges.newBuilder();
    for (String name : topics) {
      replica
          .state()
          .topic(name)
          .map(ReplyMapper::route)
          .ifPresentOrElse(changes::addChanged, () -> changes.addDeleted(name));
    }
    return changes.build();
  }
}
