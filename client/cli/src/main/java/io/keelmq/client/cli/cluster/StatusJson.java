package io.keelmq.client.cli.cluster;

import io.keelmq.client.ClusterStatus;
import io.keelmq.client.ClusterStatus.GroupState;
import io.keelmq.client.ClusterStatus.ReplicaState;
import io.keelmq.client.GroupLevels;
import io.keelmq.client.doctor.ArchiveExamination;
import io.keelmq.client.doctor.LinkExamination;
import io.keelmq.common.Json;
import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.ReplicaStatus;

/** {@code cluster status} as JSON. */
final class StatusJson {

  private StatusJson() {}

  static Json of(ClusterStatus status) {
    return new Json()
        .putObjects(
            "name_servers",
            status.nameServers(),
            server ->
                new Json()
                    .put("address", server.address())
                    .put("reachable", server.reachable())
                    .put("warming_up", server.warmingUp())
                    .put("problem", server.problem()))
        .putObjects(
            "groups",
            status.groups(),
            group ->
                withArchive(group)
                    .put("cluster_id", group.route().getClusterId())
                    .put("broker_group", group.route().getBrokerGroup())
                    .put("term", group.route().getTerm())
                    .put("leader_node", group.route().getLeaderNode())
                    .put("feature_level", GroupLevels.of(group).now())
                    .put("feature_level_supported", GroupLevels.of(group).supported())
                    .put("feature_level_possible", GroupLevels.of(group).possible())
                    .putObjects(
                        "replicas",
                        group.replicas().stream()
                            .filter(ReplicaState::reports)
                            .map(StatusJson::replica)
                            .toList())
                    .putObjects("members", group.members(), StatusJson::member)
                    .putObjects(
                        "absent_voters",
                        group.replicas().stream()
                            .filter(replica -> !replica.reports())
                            .map(StatusJson::replica)
                            .toList())
                    .putObjects(
                        "duplicate_nodes",
                        group.route().getDuplicateNodesList(),
                        each ->
                            new Json()
                                .put("node", each.getNode())
                                .putTexts("client_addresses", each.getClientAddressesList()))
                    .putObjects("links", LinkExamination.of(group), DoctorCommand::json));
  }

  static Json member(GroupReplica member) {
    return new Json()
        .put("node", member.getNode())
        .put("stage", MemberChangeCommand.stage(member))
        .put("incarnation", member.getIncarnation())
        .put("joining_incarnation", member.getJoiningIncarnation())
        .put("alive", member.getAlive())
        .put("durable_index", member.getDurableIndex())
        .put("stays_learner", member.getStaysLearner())
        .put("raft_address", member.getRaftAddress())
        .put("client_address", member.getClientAddress());
  }

  private static Json withArchive(GroupState group) {
    return ArchiveExamination.archiveOf(group)
        .map(archive ->
            new Json()
                .put("url", archive.getUrl())
                .put("objects", archive.getObjects())
                .put("bytes", archive.getStoredBytes())
                .put("body_bytes", archive.getBodyBytes())
                .put("retired_bytes", archive.getRetiredBytes())
                .put("lag_bytes", archive.getLagBytes())
                .put("lag_seconds", archive.getLagMillis() / 1e3)
                .putObjects("findings", ArchiveExamination.of(group), DoctorCommand::json))
        .map(archive -> new Json().put("archive", archive))
        .orElseGet(Json::new);
  }

  private static Json replica(ReplicaState replica) {
    var route = replica.route();
    var json =
        new Json()
            .put("node", route.getNode())
            .put("role", ClusterCommand.role(replica))
            .put("reachable", replica.reachable())
            .put("ready", ClusterCommand.ready(replica))
            .put(
                "problem",
                replica.status().map(ReplicaStatus::getReason).orElseGet(replica::problem))
            .put("client_address", route.getClientAddress())
            .put("raft_address", route.getRaftAddress())
            .put("ops_address", route.getOpsAddress())
            .put("software_version", route.getSoftwareVersion());
    // Fields that only the replica can report are null while it does not answer.
    if (replica.status().isEmpty()) {
      return json.putNull(
          "peer_id",
          "term",
          "committed_index",
          "applied_index",
          "log_first_index",
          "log_last_index",
          "digest",
          "feature_level",
          "feature_level_most",
          "feature_level_newest",
          "lag_seconds");
    }
    ReplicaStatus status = replica.status().get();
    json.put("peer_id", status.getPeerId())
        .put("term", status.getTerm())
        .put("committed_index", status.getCommittedIndex())
        .put("applied_index", status.getAppliedIndex())
        .put("log_first_index", status.getLogFirstIndex())
        .put("log_last_index", status.getLogLastIndex())
        .put("digest", status.getDigest())
        .put("feature_level", GroupLevels.now(status))
        .put("feature_level_most", GroupLevels.most(status))
        .put("feature_level_newest", GroupLevels.newest(status));
    return status.hasLagMillis()
        ? json.put("lag_seconds", status.getLagMillis() / 1e3)
        : json.putNull("lag_seconds");
  }
}
