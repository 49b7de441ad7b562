package io.keelmq.client.admin;

import io.keelmq.common.BackupManifest;
import io.keelmq.common.BackupManifest.Entry;
import io.keelmq.common.DamagedBackupException;
import io.keelmq.v1.CopySnapshotRequest;
import io.keelmq.v1.SnapshotFile;
import io.keelmq.v1.SnapshotHeader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;

/**
 * An earlier backup of a broker group, from which a new one takes the files that have not changed.
 * They are linked and not read, so the work follows what is new. Immutable.
 */
public final class BackupBase {

  /** Keeps the request near 2 MiB. Further files are downloaded again. */
  private static final int MAX_FILES = 40_000;

  private final Path folder;
  private final BackupManifest manifest;
  private final Map<String, Entry> files = new TreeMap<>();

  private BackupBase(Path folder, BackupManifest manifest) {
    this.folder = folder;
    this.manifest = manifest;
  }

  /**
   * Files that are missing or have another length are left out, and so are downloaded again.
   *
   * @throws DamagedBackupException if the folder has no intact manifest
   */
  public static BackupBase read(Path folder) throws IOException {
    var base = new BackupBase(folder, BackupManifest.read(folder));
    base.manifest.presentFiles(folder).values().stream()
        .filter(file -> !file.isObject())
        .limit(MAX_FILES)
        .forEach(file -> base.files.put(file.name(), file));
    return base;
  }

  CopySnapshotRequest request() {
    var request = CopySnapshotRequest.newBuilder();
    for (Entry file : files.values()) {
      SnapshotFile.Builder offered =
          request
              .addBaseFilesBuilder()
              .setName(file.name())
              .setBytes(file.bytes())
              .setCrc32C(file.checksum());
      file.content()
          .ifPresent(content ->
              offered
                  .setSealed(true)
                  .setLastIndex(content.lastIndex())
                  .setContentCrc32C(content.checksum()));
    }
    return request.build();
  }

  /** Equal names and checksums prove equal entries only within one log. */
  void requireSameLog(SnapshotHeader snapshot) throws IOException {
    if (!snapshot.getClusterId().equals(manifest.clusterId())
        || !snapshot.getBrokerGroup().equals(manifest.brokerGroup())) {
      throw new IOException(
          "the base %s is of group %s of cluster %s, expected group %s of cluster %s: make a backup without a base"
              .formatted(
                  folder,
                  manifest.brokerGroup(),
                  manifest.clusterId(),
                  snapshot.getBrokerGroup(),
                  snapshot.getClusterId()));
    }
  }

  /**
   * Puts a file into a new backup: as a hard link, or else as a durable copy.
   *
   * @return its entry for the manifest
   */
  Entry share(String name, Path backup) throws IOException {
    Entry file = files.get(name);
    if (file == null) {
      throw new DamagedBackupException("the replica left out " + name + ", which the base lacks");
    }
    BackupManifest.share(folder.resolve(name), backup.resolve(name));
    return file;
  }
}
