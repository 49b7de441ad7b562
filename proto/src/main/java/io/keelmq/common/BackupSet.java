package io.keelmq.common;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The backup of a cluster with several broker groups: a backup of each group in {@code
 * groups/NAME}, and the file {@code manifest}, which lists them. Immutable.
 *
 * <pre>
 * keelmq-backup-set 1
 * group g0 3f... 70412       name, cluster, last log entry; the first group first
 * group g1 3f... 51022
 * crc32c 89abcdef            of all lines before
 * </pre>
 *
 * <p>The file is written and synced last: a folder without it is not a complete backup.
 */
public record BackupSet(List<Part> parts) {

  private static final String KIND = "keelmq-backup-set ";
  private static final String FORMAT = KIND + "1";
  private static final String GROUPS = "groups";

  /** Names come from another machine or a disk, and become names of folders. */
  private static final Pattern GROUP = Pattern.compile("[A-Za-z0-9_-]{1,63}");

  /** Identifies the backup of one group. */
  public record Part(String brokerGroup, String clusterId, long index) {

    public static Part of(BackupManifest manifest) {
      return new Part(manifest.brokerGroup(), manifest.clusterId(), manifest.index());
    }
  }

  public BackupSet {
    parts = List.copyOf(parts);
    if (parts.isEmpty()) {
      throw new IllegalArgumentException("it lists no broker group");
    }
    if (parts.stream().map(Part::brokerGroup).distinct().count() < parts.size()) {
      throw new IllegalArgumentException("it lists a broker group twice");
    }
  }

  /** Where a set has the backup of a group. */
  public static Path folder(Path set, String group) throws DamagedBackupException {
    if (!GROUP.matcher(group).matches()) {
      throw new DamagedBackupException("\"" + group + "\" is not a valid name of a broker group");
    }
    return set.resolve(GROUPS).resolve(group);
  }

  /** Completes a folder that has the backups of all parts. Durable on return. */
  public void write(Path set) throws IOException {
    var body = new StringBuilder(FORMAT).append('\n');
    for (Part part : parts) {
      body.append("group %s %s %s\n".formatted(part.brokerGroup(), part.clusterId(), part.index()));
    }
    Fsync.force(set.resolve(GROUPS));
    BackupManifest.write(set, body.toString());
  }

  /**
   * The backups of single groups in a folder: those of a set, or else the folder itself.
   *
   * @throws DamagedBackupException if a part of a set is missing, or was replaced by another backup
   */
  public static List<Path> folders(Path backup) throws IOException {
    if (!isSet(backup)) {
      return List.of(backup);
    }
    var folders = new ArrayList<Path>();
    for (Part listed : BackupManifest.read(backup, List.of(FORMAT), BackupSet::parse).parts()) {
      Path folder = folder(backup, listed.brokerGroup());
      Part found = Part.of(BackupManifest.read(folder));
      if (!found.equals(listed)) {
        throw new DamagedBackupException(
            "%s belongs to another backup: it has %s, expected %s"
                .formatted(folder, text(found), text(listed)));
      }
      folders.add(folder);
    }
    return folders;
  }

  private static boolean isSet(Path backup) throws IOException {
    Path file = backup.resolve(BackupManifest.NAME);
    if (!Files.isRegularFile(file)) {
      return false;
    }
    try (var in = Files.newInputStream(file)) {
      return Arrays.equals(KIND.getBytes(StandardCharsets.UTF_8), in.readNBytes(KIND.length()));
    }
  }

  private static BackupSet parse(List<String> lines) {
    return new BackupSet(
        lines.stream()
            .map(line -> line.split(" ", -1))
            .filter(words -> words[0].equals("group"))
            .map(words -> new Part(words[1], words[2], Long.parseLong(words[3])))
            .toList());
  }

  private static String text(Part part) {
    return "group %s of cluster %s up to entry %d"
        .formatted(part.brokerGroup(), part.clusterId(), part.index());
  }
}
