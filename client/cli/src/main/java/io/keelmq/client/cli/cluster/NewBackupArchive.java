package io.keelmq.client.cli.cluster;

import io.keelmq.client.ClusterStatus.GroupState;
import io.keelmq.client.KeelException;
import io.keelmq.client.cli.base.Converters;
import io.keelmq.client.cli.base.Topology;
import io.keelmq.common.BackupArchive;
import io.keelmq.common.BackupManifest;
import io.keelmq.common.BackupObjects;
import io.keelmq.common.BackupObjects.Needs;
import io.keelmq.common.BackupObjects.StoreAccess;
import io.keelmq.v1.ArchiveStatus;
import io.keelmq.v1.ReplicaStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The archive's part in the new backup of one broker group. The command calls {@link #begin} before
 * the download, {@link #add} after it, and {@link #complete} when all groups are saved. For one
 * thread, but any thread may call {@link #abandon}.
 */
final class NewBackupArchive {

  /**
   * What the operator has chosen.
   *
   * @param holdId the same for all broker groups
   * @param until empty: the cluster is not asked to keep anything
   * @param copiesFrom not empty: the backup contains its objects
   */
  record Choice(String holdId, Optional<Instant> until, Optional<StoreAccess> copiesFrom) {}

  private final BackupObjects objects =
      BackupObjects.find().orElseThrow(NewCluster::noBrokerLibrary);
  private final Choice choice;
  private final Path folder;
  private final ArchiveStatus status;
  private final Optional<BackupHold> hold;

  /** Null until {@link #add}. */
  private BackupManifest manifest;

  private Needs needs = Needs.NOTHING;

  private NewBackupArchive(
      Choice choice, Path folder, ArchiveStatus status, Optional<BackupHold> hold) {
    this.choice = choice;
    this.folder = folder;
    this.status = status;
    this.hold = hold;
  }

  /** Empty if the group has no archive. */
  static Optional<NewBackupArchive> of(Topology cluster, String group, Path folder, Choice choice) {
    List<GroupState> running = cluster.status().groups();
    return replicas(running, group).stream()
        .filter(ReplicaStatus::hasArchive)
        .map(ReplicaStatus::getArchive)
        // A replica that lags behind still counts the objects that the leader has copied.
        .max(
            Comparator.comparing((ArchiveStatus status) -> !status.getUrl().isEmpty())
                .thenComparingLong(ArchiveStatus::getInheritedObjects))
        .map(status ->
            new NewBackupArchive(
                choice,
                folder,
                status,
                choice.until().flatMap(_ -> hold(cluster, running, group, choice.holdId()))));
  }

  void begin(Instant now, Duration limit) throws IOException {
    if (choice.copiesFrom().isPresent()) {
      objects.requireSettings(location(), choice.copiesFrom().get());
    }
    hold.ifPresent(it -> it.begin(choice.until().orElseThrow(), now, limit));
  }

  /**
   * @param base the earlier backup of this group
   */
  void add(BackupManifest downloaded, Optional<Path> base) throws IOException {
    // The folder is not a backup until its objects are safe.
    Files.delete(folder.resolve(BackupManifest.NAME));
    needs = objects.needs(folder, downloaded);
    long inheritedUntil =
        needs.inheritedObjects() == 0
            ? BackupArchive.NOT_INHERITED
            : status.getInheritedUntilMillis();
    manifest = downloaded.with(new BackupArchive(location(), "", 0, inheritedUntil), List.of());
    if (choice.copiesFrom().isPresent()) {
      manifest =
          manifest.with(
              archive(), objects.include(folder, manifest, base, choice.copiesFrom().get()));
    }
  }

  /** Writes the manifest, and returns it. */
  BackupManifest complete() throws IOException {
    if (hold.isPresent() && choice.copiesFrom().isPresent()) {
      hold.get().release();
    } else if (hold.isPresent()) {
      Instant until = choice.until().orElseThrow();
      hold.get().complete(until);
      manifest =
          manifest.with(
              new BackupArchive(
                  location(),
                  hold.get().id(),
                  until.toEpochMilli(),
                  archive().inheritedUntilMillis()),
              List.of());
    }
    manifest.write(folder);
    return manifest;
  }

  /**
   * Leaves neither a hold nor a manifest that promises one.
   *
   * @return what it could not undo
   */
  Optional<String> abandon() {
    try {
      try {
        hold.ifPresent(BackupHold::release);
      } finally {
        Files.deleteIfExists(folder.resolve(BackupManifest.NAME));
      }
      return Optional.empty();
    } catch (IOException | KeelException e) {
      return hold.map(it ->
          "the hold of group %s may be left until --limit or its date has passed; `keelmq backup keep --id %s --release` ends it: %s"
              .formatted(it.group(), it.id(), e.getMessage()));
    }
  }

  Needs needs() {
    return needs;
  }

  /** Why the backup may lose archived messages earlier than the operator has chosen. */
  Optional<String> warning() {
    if (needs.objects() == 0 || manifest.containsObjects() || choice.until().isEmpty()) {
      return Optional.empty();
    }
    String advice = ". To be safe, use --with-objects";
    if (hold.isEmpty()) {
      return Optional.of(
          "group %s cannot keep objects for a backup below feature level %d, so this backup is whole only for archive.grace%s"
              .formatted(manifest.brokerGroup(), BackupHold.LEVEL, advice));
    }
    Optional<Instant> kept = archive().wholeUntil();
    if (kept.filter(until -> until.toEpochMilli() == archive().keptUntilMillis()).isPresent()) {
      return Optional.empty();
    }
    return Optional.of(
        "group %s has not yet copied %d objects of the cluster from which it was restored, and that cluster %s%s, or back up again when `keelmq doctor` has stopped noting ARCHIVE_INHERITED"
            .formatted(
                manifest.brokerGroup(),
                needs.inheritedObjects(),
                kept.map(until -> "keeps them only until " + Converters.describe(until))
                    .orElse("may delete them at any time"),
                advice));
  }

  private BackupArchive archive() {
    return manifest.archive().orElseThrow();
  }

  /** A broker of version 1.1.0 reports only the URL. */
  private Map<String, String> location() {
    return status.getLocationCount() > 0 || status.getUrl().isEmpty()
        ? status.getLocationMap()
        : Map.of(BackupArchive.URL, status.getUrl());
  }

  /** Empty while the group or the first group has a level without holds. */
  private static Optional<BackupHold> hold(
      Topology cluster, List<GroupState> running, String group, String id) {
    String first = cluster.list().getFirst().getBrokerGroup();
    return hasHolds(running, group) && hasHolds(running, first)
        ? Optional.of(new BackupHold(cluster, id, group, first))
        : Optional.empty();
  }

  private static boolean hasHolds(List<GroupState> running, String group) {
    return replicas(running, group).stream()
        .anyMatch(replica -> replica.getFeatureLevel() >= BackupHold.LEVEL);
  }

  private static List<ReplicaStatus> replicas(List<GroupState> running, String group) {
    return running.stream()
        .filter(state -> state.route().getBrokerGroup().equals(group))
        .flatMap(state -> state.replicas().stream())
        .flatMap(replica -> replica.status().stream())
        .toList();
  }
}
