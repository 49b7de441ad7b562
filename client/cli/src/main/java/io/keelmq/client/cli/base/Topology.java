package io.keelmq.client.cli.base;

import io.keelmq.client.ClusterStatus;
import io.keelmq.client.InitResult;
import io.keelmq.client.Rebuilding;
import io.keelmq.client.Replacement;
import io.keelmq.client.doctor.Examination;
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

/**
 * The name servers, broker groups and replicas of a cluster. It hides the calls to several
 * machines, whose failures one embedded broker cannot show.
 */
public interface Topology {

  /**
   * Returns when a name server has answered.
   *
   * @param patience how long to wait while no name server accepts connections
   */
  void awaitNameServer(Duration patience);

  /** Inspects name servers, replicas and their machines for {@code doctor}. */
  Examination.Probe probe(InstantSource clock);

  /** The first group first. */
  List<BrokerGroup> list();

  /** With the broker groups of their queues. */
  List<Topic> topics();

  /**
   * Adds a group to the cluster.
   *
   * @param nodes the brokers that get a replica; empty: {@code replicas} of them
   */
  BrokerGroup create(String group, List<String> nodes, int replicas, Duration timeout);

  /**
   * @param drained whether the group is to take no new messages
   */
  BrokerGroup drain(String group, boolean drained);

  /** One attempt to remove a whole group. */
  BrokerGroup removeGroup(String group, boolean force);

  /** No nodes mean all that have a replica, which must be {@code replicas}. */
  InitResult init(String group, List<String> nodes, int replicas, Duration timeout);

  ClusterStatus status();

  /** Also asks the voters that report to no name server. */
  ClusterStatus statusOfAllVoters();

  /** An empty group means the only one. An empty node means the most up-to-date replica. */
  TransferLeadershipResponse transfer(String group, String node);

  void add(String group, String node, String raftAddress, String clientAddress, boolean asLearner);

  void remove(String group, String node, boolean force);

  void promote(String group, String node);

  void demote(String group, String node);

  /** Ordered by node. */
  List<GroupReplica> members(String group);

  /** Replaces one replica with another. */
  Replacement.Group replacing(String group);

  /** Rebuilds a replica from another one. */
  Rebuilding.Group rebuilding(String group);

  /**
   * Downloads a backup from the replica at that address to a folder.
   *
   * @param base an earlier backup of the group, whose files need no download
   */
  BackupManifest backup(
      String group, String clientAddress, Path folder, Optional<Path> base, Duration limit)
      throws IOException;

  /** Keeps the objects of a backup in the archive's store, or lets them go. */
  void keepBackup(String group, KeepBackupRequest request);
}
