package io.keelmq.client.cli;

import io.keelmq.client.ClusterStatus;
import io.keelmq.client.InitResult;
import io.keelmq.client.Rebuilding;
import io.keelmq.client.Replacement;
import io.keelmq.client.cli.base.Topology;
import io.keelmq.client.doctor.Examination;
import io.keelmq.client.doctor.Observation;
import io.keelmq.common.BackupManifest;
import io.keelmq.testing.GoldenBackup;
import io.keelmq.v1.ArchiveStatus;
import io.keelmq.v1.BrokerGroup;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.KeepBackupRequest;
import io.keelmq.v1.MemberStage;
import io.keelmq.v1.ReplicaPlan;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaRoute;
import io.keelmq.v1.ReplicaStatus;
import io.keelmq.v1.Topic;
import io.keelmq.v1.TransferLeadershipResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Machines in the state that a test sets. Members change at once. For one thread. */
public final class FakeTopology implements Topology {

  final List<BrokerGroup> added =
      new ArrayList<>(List.of(BrokerGroup.newBuilder().setBrokerGroup("g0").build()));
  final Map<String, GroupReplica> members = new TreeMap<>();
  public ReplicaRole role = ReplicaRole.LEADER;
  String host = "127.0.0.1";
  String problem = "connection refused";
  String leader = "n1";

  /** Leaders of groups whose replicas are on n1, n2 and n3; if empty, there is g0 alone. */
  public final Map<String, String> leaders = new TreeMap<>();

  /** The groups from which a node was removed. */
  final List<String> removals = new ArrayList<>();

  /** Does not answer as a replica of {@link #leaders}. */
  String silent = "";

  /** Whether n2 says something of itself. */
  public boolean secondAnswers;

  /** Replaces the status of all voters. */
  public Optional<ClusterStatus> planted = Optional.empty();

  /** The groups that were backed up, in this order. */
  public final List<String> saved = new ArrayList<>();

  /** The bases of these backups, by group. */
  public final Map<String, Path> bases = new TreeMap<>();

  /** What the replicas of all groups report, if there are {@link #leaders}. */
  public Optional<ArchiveStatus> archive = Optional.empty();

  public int featureLevel;

  /** Not empty: replicas send the {@link GoldenBackup}, as one of the cluster with this id. */
  public Optional<String> goldenCluster = Optional.empty();

  /** The requests that keep objects, by the called group, the id, and the other group. */
  public final Map<List<String>, KeepBackupRequest> holds = new HashMap<>();

  public List<Topic> topics = List.of();
  public Runnable afterBackup = () -> {};

  Duration patience;
  public Optional<RuntimeException> failure = Optional.empty();

  @Override
  public void awaitNameServer(Duration patience) {
    this.patience = patience;
    if (failure.isPresent()) {
      throw failure.get();
    }
  }

  @Override
  public Examination.Probe probe(InstantSource clock) {
    return () ->
        new Observation(statusOfAllVoters(), Map.of(), Map.of(), Map.of(), List.of(), List.of());
  }

  @Override
  public List<BrokerGroup> list() {
    return List.copyOf(added);
  }

  /** Lets the first group report timer keys, with this version of the catalogue. */
  public void useTimerKeys(long version) {
    added.set(
        0, added.get(0).toBuilder().setUsesTimerKeys(true).setCatalogueVersion(version).build());
  }

  @Override
  public List<Topic> topics() {
    return topics;
  }

  @Override
  public BrokerGroup create(String group, List<String> nodes, int replicas, Duration timeout) {
    var made = BrokerGroup.newBuilder().setBrokerGroup(group).setNumber(added.size()).build();
    added.add(made);
    return made;
  }

  @Override
  public BrokerGroup drain(String group, boolean drained) {
    return BrokerGroup.newBuilder().setBrokerGroup(group).setNumber(1).setDrained(drained).build();
  }

  @Override
  public BrokerGroup removeGroup(String group, boolean force) {
    BrokerGroup.Builder answer = drain(group, true).toBuilder();
    return (force ? answer.setRemoved(true) : answer.addWaitsFor("topic t has messages")).build();
  }

  @Override
  public InitResult init(String group, List<String> nodes, int replicas, Duration timeout) {
    var member =
        ReplicaPlan.Member.newBuilder()
            .setNode("n1")
            .setRaftAddress("127.0.0.1:10911")
            .setIncarnation(1_000_000_001);
    return new InitResult(
        ReplicaPlan.newBuilder()
            .setClusterId("c1")
            .setBrokerGroup(group)
            .addMembers(member)
            .build(),
        false,
        false);
  }

  @Override
  public ClusterStatus statusOfAllVoters() {
    return planted.orElseGet(this::status);
  }

  @Override
  public ClusterStatus status() {
    if (!leaders.isEmpty()) {
      return new ClusterStatus(
          List.of(),
          leaders.entrySet().stream().map(each -> group(each.getKey(), each.getValue())).toList());
    }
    var replica =
        ReplicaRoute.newBuilder()
            .setNode("n1")
            .setRole(role)
            .setClientAddress(host + ":8081")
            .setRaftAddress(host + ":10911")
            .build();
    var status = ReplicaStatus.newBuilder().setNode("n1").setRole(role).setReady(true).build();
    return new ClusterStatus(
        List.of(
            new ClusterStatus.NameServerState("127.0.0.1:9876", true, false, "", Optional.empty())),
        List.of(
            new ClusterStatus.GroupState(
                BrokerGroupRoute.newBuilder().setBrokerGroup("g0").setLeaderNode(leader).build(),
                List.of(
                    new ClusterStatus.ReplicaState(replica, Optional.of(status), ""),
                    new ClusterStatus.ReplicaState(
                        replica.toBuilder().setNode("n2").build(),
                        secondAnswers
                            ? Optional.of(
                                status.toBuilder()
                                    .setNode("n2")
                                    .setRole(ReplicaRole.FOLLOWER)
                                    .build())
                            : Optional.empty(),
                        secondAnswers ? "" : problem)),
                List.copyOf(members.values()))));
  }

  private ClusterStatus.GroupState group(String name, String leads) {
    var route =
        BrokerGroupRoute.newBuilder()
            .setClusterId("c1")
            .setBrokerGroup(name)
            .setLeaderNode(leads)
            .build();
    var replicas = new ArrayList<ClusterStatus.ReplicaState>();
    var voters = new ArrayList<GroupReplica>();
    for (String node : List.of("n1", "n2", "n3")) {
      var status =
          ReplicaStatus.newBuilder()
              .setNode(node)
              .setRole(node.equals(leads) ? ReplicaRole.LEADER : ReplicaRole.FOLLOWER)
              .setLeaderNode(leads)
              .setReady(true)
              .setFeatureLevel(featureLevel)
              .mergeFrom(
                  archive
                      .map(its -> ReplicaStatus.newBuilder().setArchive(its).build())
                      .orElse(ReplicaStatus.getDefaultInstance()))
              .build();
      boolean answers = !node.equals(silent);
      replicas.add(
          new ClusterStatus.ReplicaState(
              ReplicaRoute.newBuilder().setNode(node).setRole(status.getRole()).build(),
              Optional.of(status).filter(reported -> answers),
              answers ? "" : problem));
      voters.add(
          GroupReplica.newBuilder()
              .setNode(node)
              .setStage(MemberStage.VOTER)
              .setAlive(answers)
              .build());
    }
    return new ClusterStatus.GroupState(route, replicas, voters);
  }

  @Override
  public BackupManifest backup(
      String group, String clientAddress, Path folder, Optional<Path> base, Duration limit)
      throws IOException {
    BackupManifest manifest =
        goldenCluster.isPresent() ? golden(folder) : withoutRows(group, clientAddress, folder);
    manifest.write(folder);
    saved.add(group);
    base.ifPresent(earlier -> bases.put(group, earlier));
    afterBackup.run();
    return manifest;
  }

  private BackupManifest golden(Path folder) throws IOException {
    BackupManifest its = BackupManifest.read(GoldenBackup.BACKUP.unpack(folder));
    return new BackupManifest(
        goldenCluster.orElseThrow(),
        "g0",
        "n1",
        "1.1.0",
        its.index(),
        its.term(),
        1_000,
        its.files());
  }

  private BackupManifest withoutRows(String group, String clientAddress, Path folder)
      throws IOException {
    Files.createDirectories(folder);
    Files.writeString(folder.resolve("about"), "of " + clientAddress);
    var about =
        new BackupManifest.Entry(
            "about",
            Files.size(folder.resolve("about")),
            BackupManifest.checksumOf(folder.resolve("about")),
            Optional.empty());
    return new BackupManifest(
        "c1", group, "n1", "1.0", 17 + saved.size(), 3, 1_000, List.of(about));
  }

  @Override
  public void keepBackup(String group, KeepBackupRequest request) {
    holds.compute(
        List.of(group, request.getBackupId(), request.getBrokerGroup()),
        (_, _) -> request.getUntilMillis() == 0 ? null : request);
  }

  @Override
  public TransferLeadershipResponse transfer(String group, String node) {
    leaders.computeIfPresent(group, (name, before) -> node);
    return TransferLeadershipResponse.newBuilder().setLeaderNode(node).setTerm(4).build();
  }

  @Override
  public void add(
      String group, String node, String raftAddress, String clientAddress, boolean asLearner) {
    members.put(
        node,
        GroupReplica.newBuilder()
            .setNode(node)
            .setStage(MemberStage.ANNOUNCED)
            .setRaftAddress(raftAddress)
            .setClientAddress(clientAddress)
            .setStaysLearner(asLearner)
            .build());
  }

  @Override
  public void remove(String group, String node, boolean force) {
    removals.add(group);
    members.remove(node);
  }

  @Override
  public void promote(String group, String node) {
    members.computeIfPresent(
        node,
        (name, member) ->
            member.toBuilder()
                .setStage(MemberStage.VOTER)
                .setIncarnation(1_000_000_004)
                .setStaysLearner(false)
                .build());
  }

  @Override
  public void demote(String group, String node) {
    members.computeIfPresent(
        node,
        (name, member) ->
            member.toBuilder()
                .setStage(MemberStage.CATCHING_UP)
                .setIncarnation(0)
                .setStaysLearner(true)
                .build());
  }

  @Override
  public List<GroupReplica> members(String group) {
    return List.copyOf(members.values());
  }

  @Override
  public Rebuilding.Group rebuilding(String group) {
    return new Rebuilding.Group() {
      private boolean rebuilt;

      @Override
      public List<GroupReplica> members() {
        return Stream.of("n1", "n2", "n3")
            .map(node ->
                GroupReplica.newBuilder()
                    .setNode(node)
                    .setStage(MemberStage.VOTER)
                    .setIncarnation(rebuilt && node.equals("n2") ? 2 : 1)
                    .setClientAddress(node)
                    .build())
            .toList();
      }

      @Override
      public Optional<ReplicaStatus> statusAt(String clientAddress) {
        return Optional.of(
            ReplicaStatus.newBuilder()
                .setNode(clientAddress)
                .setReady(true)
                .setRole(clientAddress.equals("n1") ? ReplicaRole.LEADER : ReplicaRole.FOLLOWER)
                .setPeerId("h:1:" + (rebuilt && clientAddress.equals("n2") ? 2 : 1))
                .build());
      }

      @Override
      public void lead(String node) {
        throw new IllegalStateException(node + " leads");
      }

      @Override
      public void rebuild(String clientAddress, String peerId, String source) {
        rebuilt = true;
      }
    };
  }

  @Override
  public Replacement.Group replacing(String group) {
    return new Replacement.Group() {
      @Override
      public List<GroupReplica> members() {
        return FakeTopology.this.members(group);
      }

      @Override
      public void add(String node, String raftAddress, String clientAddress) {
        FakeTopology.this.add(group, node, raftAddress, clientAddress, true);
      }

      @Override
      public void promote(String node) {
        FakeTopology.this.promote(group, node);
      }

      @Override
      public void remove(String node) {
        FakeTopology.this.remove(group, node, false);
      }

      @Override
      public Optional<ReplicaStatus> statusAt(String clientAddress) {
        return Optional.empty();
      }
    };
  }
}
