package io.keelmq.client.doctor;

import io.keelmq.client.ClusterStatus;
import io.keelmq.client.ClusterStatus.GroupState;
import io.keelmq.client.doctor.Finding.Kind;
import io.keelmq.common.Durations;
import io.keelmq.common.Sizes;
import io.keelmq.v1.ArchiveStatus;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Checks the archive of each broker group. Stateless. */
public final class ArchiveExamination {
  static final Duration MAX_LAG = Duration.ofHours(1);

  private ArchiveExamination() {}

  /** The archive as the leader reports it, or else the replica that has applied most. */
  public static Optional<ArchiveStatus> archiveOf(GroupState group) {
    return statuses(group)
        .filter(ReplicaStatus::hasArchive)
        .max(
            Comparator.comparing((ReplicaStatus status) -> status.getRole() == ReplicaRole.LEADER)
                .thenComparingLong(ReplicaStatus::getAppliedIndex))
        .map(ReplicaStatus::getArchive);
  }

  public static List<Finding> of(GroupState group) {
    var findings = new ArrayList<Finding>();
    String name = group.route().getBrokerGroup();
    archiveOf(group)
        .ifPresent(archive -> {
          damaged(group).ifPresent(findings::add);
          differentUrls(group).ifPresent(findings::add);
          statuses(group).forEach(status -> unavailable(status).ifPresent(findings::add));
          lags(name, archive).ifPresent(findings::add);
          inherited(name, archive).ifPresent(findings::add);
        });
    return findings;
  }

  static List<Finding> of(ClusterStatus status) {
    return status.groups().stream().flatMap(group -> of(group).stream()).toList();
  }

  private static Optional<Finding> damaged(GroupState group) {
    var problems = new TreeMap<String, String>();
    statuses(group)
        .flatMap(status -> status.getArchive().getDamagedList().stream())
        .forEach(object -> problems.put(object.getName(), object.getProblem()));
    return Optional.ofNullable(problems.firstEntry())
        .map(first ->
            Finding.critical(
                Kind.ARCHIVE_DAMAGED,
                group.route().getBrokerGroup(),
                "cannot read %d of its archived objects, so consumers wait and readers fail: %s"
                    .formatted(problems.size(), first.getValue()),
                "restore the objects in the store, and run `keelmq archive verify`"));
  }

  private static Optional<Finding> differentUrls(GroupState group) {
    Map<String, List<String>> nodesByUrl = new TreeMap<>();
    // A replica without data has not opened its archive yet.
    statuses(group)
        .filter(ReplicaStatus::getReady)
        .forEach(status ->
            nodesByUrl
                .computeIfAbsent(status.getArchive().getUrl(), url -> new ArrayList<>())
                .add(status.getNode()));
    if (nodesByUrl.size() < 2 && !nodesByUrl.containsKey("")) {
      return Optional.empty();
    }
    var parts = new ArrayList<String>();
    nodesByUrl.forEach((url, nodes) ->
        parts.add((url.isEmpty() ? "none" : url) + " at " + String.join(", ", nodes)));
    return Optional.of(
        Finding.warning(
            Kind.ARCHIVE_URL_DIFFERS,
            group.route().getBrokerGroup(),
            "has an archive, but the archive.url of its brokers is " + String.join("; ", parts),
            "give all its brokers the archive.url under which the objects are stored"));
  }

  private static Optional<Finding> unavailable(ReplicaStatus status) {
    return Optional.of(status.getArchive().getLastError())
        .filter(error -> !error.isEmpty() && !status.getArchive().getUrl().isEmpty())
        .map(error ->
            Finding.warning(
                Kind.ARCHIVE_UNAVAILABLE,
                status.getNode(),
                "cannot use the archive, so old reads wait and its disk fills: " + error,
                "check the store, the network to it, and the credentials"));
  }

  private static Optional<Finding> lags(String group, ArchiveStatus archive) {
    if (archive.getLagMillis() <= MAX_LAG.toMillis()) {
      return Optional.empty();
    }
    return Optional.of(
        Finding.warning(
            Kind.ARCHIVE_LAGS,
            group,
            "has %s that is due for the archive, the oldest for %s"
                .formatted(
                    Sizes.text(archive.getLagBytes()),
                    Durations.text(Duration.ofMillis(archive.getLagMillis()))),
            "check the store and the leader's log, and watch the free disk space"));
  }

  private static Optional<Finding> inherited(String group, ArchiveStatus archive) {
    if (archive.getInheritedObjects() == 0) {
      return Optional.empty();
    }
    return Optional.of(
        Finding.note(
            Kind.ARCHIVE_INHERITED,
            group,
            "still reads %d objects of the cluster from which it was restored"
                .formatted(archive.getInheritedObjects()),
            "keep that cluster's objects until the leader has copied them"));
  }

  private static Stream<ReplicaStatus> statuses(GroupState group) {
    return group.replicas().stream().flatMap(replica -> replica.status().stream());
  }
}
