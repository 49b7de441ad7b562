package io.keelmq.broker.replica;

import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.ReplicaControl.Plan;
import io.keelmq.broker.replica.backup.ObjectsOfBackups;
import io.keelmq.broker.replica.datadir.SnapshotFile;
import io.keelmq.broker.replica.datadir.UnsupportedLevelException;
import io.keelmq.broker.replica.retention.RowLedger;
import io.keelmq.broker.replica.snapshot.SnapshotInfo;
import io.keelmq.broker.state.codec.LogEntryBytes;
import io.keelmq.broker.state.codec.LogEntryBytes.Decoded;
import io.keelmq.broker.state.machine.BrokerState;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.CommandLevels;
import io.keelmq.broker.state.model.Features;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.PlacedCommand;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.store.RocksTables;
import io.keelmq.common.BackupManifest;
import io.keelmq.common.ClusterRecovery.Survived;
import io.keelmq.raftlog.LinkedSegment;
import io.keelmq.raftlog.LogRecord;
import io.keelmq.raftlog.SegmentedLog;
import io.keelmq.raftlog.disk.RealDisk;
import io.keelmq.v1.log.LogCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A backup that was made from a stopped replica, by applying its log to the rows of its snapshot.
 *
 * <p>Nobody is left to say which entries were committed, so all count. The others are of calls with
 * an unknown outcome, and any log is a valid history for the state machine.
 *
 * @param folder valid while the replica's folders are unchanged, because it borrows their segments
 */
record ReplayedBackup(Path folder, SavedCatalogue catalogue, Survived survived) {

  private static final long BATCH_BYTES = 1L << 20;

  /**
   * @param catalogueVersion the replay ends before an entry that copies a later version
   */
  static ReplayedBackup of(SurvivingReplica replica, long catalogueVersion) throws IOException {
    Path store = replica.work().resolve("store");
    Path backup = Files.createDirectories(replica.work().resolve("backup"));
    Plan plan = replica.identity().plan();
    SegmentedLog log = replica.log();
    long stored = log.last();
    replica.copyRows(store);
    try (RocksTables rows = RocksTables.open(store)) {
      RowLedger.observing(rows, log::segmentStart);
      var state = new BrokerState(rows);
      requireSupported(state.features(), replica);
      long last = replay(replica, rows, state, catalogueVersion);
      log.truncateSuffix(last);
      rows.checkpoint(backup.resolve(SnapshotFile.ROWS));
      new SnapshotInfo(
              plan.clusterId(), plan.brokerGroup(), last, state.applied().index(), state.features())
          .write(new RealDisk(), backup.resolve(SnapshotFile.ABOUT));
      var view = new StateView(rows.committed());
      var survived =
          new Survived(
              plan.brokerGroup(),
              replica.identity().node(),
              last,
              Instant.ofEpochMilli(view.timeline().clockMillis(state.applied().timeMillis())),
              stored - last,
              movingTopics(view),
              plan.clusterId(),
              plan.voters(view.members()).stream().map(Member::clientAddress).toList());
      manifest(replica, backup, survived).write(backup);
      return new ReplayedBackup(backup, SavedCatalogue.of(plan.brokerGroup(), view), survived);
    }
  }

  /** Returns the last entry that the rows cover, Raft's own entries included. */
  private static long replay(
      SurvivingReplica replica, RocksTables rows, BrokerState state, long catalogueVersion) {
    long last = replica.snapshotIndex();
    while (last < replica.log().last()) {
      LogRecord record = replica.log().reader().read(last + 1).orElseThrow();
      if (record.type() == LogRecord.Type.DATA) {
        Decoded entry = LogEntryBytes.decode(record.index(), record.data());
        if (entry.commands().stream()
            .anyMatch(placed -> copiedVersion(placed.command()) > catalogueVersion)) {
          break;
        }
        var info = new LogEntryInfo(record.index(), record.term(), entry.timeMillis());
        for (PlacedCommand placed : entry.commands()) {
          requireSupported(
              new Features(CommandLevels.understoodFrom(placed.command()), "", record.index()),
              replica);
          state.apply(info, placed.origin(), placed);
        }
        state.finish(info);
        if (rows.batchBytes() >= BATCH_BYTES) {
          commit(rows, state);
        }
      }
      last++;
    }
    commit(rows, state);
    return last;
  }

  private static void commit(RocksTables rows, BrokerState state) {
    if (state.features().level() > LevelRange.FIRST) {
      rows.refuseVersionsBeforeLevels();
    }
    rows.commit();
    state.changes().committed();
    if (rows.flushDue()) {
      rows.flushAndWait();
    }
  }

  /** The version of the first group's catalogue that a command brings to another group, or 0. */
  private static long copiedVersion(LogCommand command) {
    if (command.hasCatalogueFollowed()) {
      return command.getCatalogueFollowed().getVersion();
    }
    if (command.hasPlaceTopic() && !command.getPlaceTopic().hasReplaces()) {
      return command.getPlaceTopic().getSpread().getVersion();
    }
    if (command.hasDeleteTopic()) {
      return command.getDeleteTopic().getCatalogueVersion();
    }
    return command.hasDeleteConsumerGroup()
        ? command.getDeleteConsumerGroup().getCatalogueVersion()
        : 0;
  }

  private static void requireSupported(Features features, SurvivingReplica replica) {
    if (features.level() > LevelRange.NEWEST) {
      UnsupportedLevelException.require(
          ObjectsOfBackups.VERSION, features, "data folder " + replica.folder());
    }
  }

  private static List<String> movingTopics(StateView state) {
    return state.topics().stream()
        .filter(topic ->
            topic.spread().filter(spread -> spread.heads().contains(Spread.MOVING)).isPresent())
        .map(topic -> topic.name())
        .toList();
  }

  /** Also links the log into the backup. */
  private static BackupManifest manifest(SurvivingReplica replica, Path backup, Survived survived)
      throws IOException {
    var files = new ArrayList<BackupManifest.Entry>();
    files.add(whole(backup, SnapshotFile.ABOUT));
    try (Stream<Path> rows = Files.list(backup.resolve(SnapshotFile.ROWS))) {
      for (Path file : rows.toList()) {
        files.add(whole(backup, SnapshotFile.ROWS + "/" + file.getFileName()));
      }
    }
    for (LinkedSegment segment :
        replica.log().linkUpTo(survived.index(), backup.resolve(SnapshotFile.LOG))) {
      String name = SnapshotFile.LOG + "/" + segment.file().getFileName();
      if (segment.sealed().isEmpty()) {
        files.add(whole(backup, name));
        continue;
      }
      // With the checksum from when it was sealed, the restore finds later damage.
      var sealed = segment.sealed().get();
      var content = new BackupManifest.Content(sealed.lastIndex(), sealed.contentChecksum());
      files.add(
          new BackupManifest.Entry(name, sealed.bytes(), sealed.checksum(), Optional.of(content)));
      files.add(whole(backup, SnapshotFile.sidecarOf(name)));
    }
    return new BackupManifest(
        replica.identity().plan().clusterId(),
        survived.brokerGroup(),
        survived.node(),
        "unknown",
        survived.index(),
        replica.lastTerm(),
        survived.time().toEpochMilli(),
        files);
  }

  private static BackupManifest.Entry whole(Path backup, String name) throws IOException {
    Path file = backup.resolve(name);
    return new BackupManifest.Entry(
        name, Files.size(file), BackupManifest.checksumOf(file), Optional.empty());
  }
}
