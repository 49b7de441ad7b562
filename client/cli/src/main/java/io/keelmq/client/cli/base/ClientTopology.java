package io.keelmq.client.cli.base;

import io.keelmq.client.Admin;
import io.keelmq.client.ClusterStatus;
import io.keelmq.client.InitResult;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutcomeUnknown;
import io.keelmq.client.Rebuilding;
import io.keelmq.client.Replacement;
import io.keelmq.client.Unavailable;
import io.keelmq.client.doctor.Examination;
import io.keelmq.client.doctor.NetworkProbe;
import io.keelmq.common.BackupManifest;
import io.keelmq.v1.BrokerGroup;
import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.KeepBackupRequest;
import io.keelmq.v1.Topic;
import io.keelmq.v1.TransferLeadershipResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/** The topology as a client finds it. Thread-safe. */
record ClientTopology(KeelClient client, Admin admin) implements Topology {

  @Override
  public void awaitNameServer(Duration patience) {
    client.awaitNameServer(patience);
  }

  @Override
  public Examination.Probe probe(InstantSource clock) {
    return new NetworkProbe(client, clock);
  }

  @Override
  public List<BrokerGroup> list() {
    return admin.brokerGroups();
  }

  @Override
  public List<Topic> topics() {
    return admin.topics();
  }

  @Override
  public BrokerGroup create(String group, List<String> nodes, int replicas, Duration timeout) {
    return admin.addBrokerGroup(group, nodes, replicas, timeout);
  }

  @Override
  public BrokerGroup drain(String group, boolean drained) {
    return admin.drainBrokerGroup(group, drained);
  }

  @Override
  public BrokerGroup removeGroup(String group, boolean force) {
    return admin.removeBrokerGroup(group, force);
  }

  @Override
  public InitResult init(String group, List<String> nodes, int replicas, Duration timeout) {
    return nodes.isEmpty()
        ? admin.initGroup(group, replicas, timeout)
        : admin.initGroup(group, nodes, timeout);
  }

  @Override
  public ClusterStatus status() {
    return admin.clusterStatus();
  }

  @Override
  public ClusterStatus statusOfAllVoters() {
    return admin.clusterStatusOfAllVoters();
  }

  @Override
  public TransferLeadershipResponse transfer(String group, String node) {
    return admin.transferLeadership(group, node);
  }

  @Override
  public void add(
      String group, String node, String raftAddress, String clientAddress, boolean asLearner) {
    admin.addReplica(group, node, raftAddress, clientAddress, asLearner);
    try {
      admin.replacing(group).host(node, clientAddress);
    } catch (Unavailable | OutcomeUnknown e) {
      // The broker does not run yet. It opens the replica when it starts.
    }
  }

  @Override
  public void remove(String group, String node, boolean force) {
    admin.removeReplica(group, node, force);
  }

  @Override
  public void promote(String group, String node) {
    admin.promoteReplica(group, node);
  }

  @Override
  public void demote(String group, String node) {
    admin.demoteReplica(group, node);
  }

  @Override
  public List<GroupReplica> members(String group) {
    return admin.replicas(group);
  }

  @Override
  public Replacement.Group replacing(String group) {
    return admin.replacing(group);
  }

  @Override
  public Rebuilding.Group rebuilding(String group) {
    return admin.rebuilding(group);
  }

  @Override
  public BackupManifest backup(
      String group, String clientAddress, Path folder, Optional<Path> base, Duration limit)
      throws IOException {
    return base.isPresent()
        ? admin.backup(group, clientAddress, folder, base.get(), limit)
        : admin.backup(group, clientAddress, folder, limit);
  }

  @Override
  public void keepBackup(String group, KeepBackupRequest request) {
    admin.keepBackup(group, request);
  }
}
