package io.keelmq.common;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Creates the data folders of a new cluster from a backup. The broker library implements it, so
 * that the command line does not depend on the format of data folders.
 */
public interface BackupRestorer {

  /**
   * A member of the new cluster.
   *
   * @param raftAddress host:port, as its broker will advertise it
   * @param clientAddress host:port, as its broker will advertise it
   */
  record Member(String node, String raftAddress, String clientAddress) {}

  /**
   * What the new cluster gets of an archive. The objects are checked quickly before a folder is
   * written. Those that a backup contains are uploaded to the store.
   *
   * @param allowsMissing goes on although messages are lost, or cannot be reached
   * @param reports gets the result for each broker group that needs objects, also if the command
   *     then fails
   */
  record ArchiveUse(
      BackupObjects.StoreAccess store,
      boolean allowsMissing,
      Consumer<BackupObjects.Report> reports) {}

  /**
   * The brokers of the new cluster, which groups they get, and its archive.
   *
   * @param nodes by broker group, the 1, 3 or 5 members with a replica; other groups get all
   *     members
   * @param without broker groups that are not restored, although the catalogue lists them
   */
  record Layout(
      List<Member> members,
      Map<String, List<String>> nodes,
      Set<String> without,
      ArchiveUse archive) {

    public Layout {
      members = List.copyOf(members);
      nodes = Map.copyOf(nodes);
      without = Set.copyOf(without);
    }

    /** It finds a store only by the manifest, and needs all objects. */
    public Layout(List<Member> members, Map<String, List<String>> nodes, Set<String> without) {
      this(members, nodes, without, new ArchiveUse(BackupObjects.StoreAccess.NONE, false, _ -> {}));
    }
  }

  /**
   * Creates {@code target/NODE} for each member, to use as its {@code data.dir}. Durable on return.
   *
   * @param clusterId id of the new cluster, random and unique
   * @param target an empty or new folder
   * @param backups one {@link BackupSet}, or a backup of each broker group
   * @throws DamagedBackupException if a backup is damaged or lacks archived messages, or the
   *     backups do not fit together; do not use the target then
   * @throws IllegalArgumentException if the layout is invalid, with the reason
   */
  void restore(List<Path> backups, Path target, String clusterId, Layout layout) throws IOException;

  /** Empty if the broker library is not on the class path. */
  static Optional<BackupRestorer> find() {
    return ServiceLoader.load(BackupRestorer.class).findFirst();
  }
}
