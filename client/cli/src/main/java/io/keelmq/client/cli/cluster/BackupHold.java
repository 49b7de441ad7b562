package io.keelmq.client.cli.cluster;

import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.Converters;
import io.keelmq.client.cli.base.Table;
import io.keelmq.client.cli.base.Topology;
import io.keelmq.common.Quantities;
import io.keelmq.v1.KeepBackupRequest;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/**
 * The hold with which a cluster keeps the objects of one broker group for a backup. The group
 * itself keeps them from retention and rewrites. The first group keeps them from the removal of
 * that group, because it is the one that deletes the folder then. Thread-safe.
 */
record BackupHold(Topology cluster, String id, String group, String firstGroup) {

  /** The first feature level with holds. */
  static final int LEVEL = 8;

  private static final Duration LONGEST = Duration.ofDays(36_500);

  /** Parses a date in the future, or the time until then, such as {@code 30d}. */
  static Instant until(String option, String text, InstantSource clock) {
    Instant now = clock.instant();
    Instant until;
    try {
      until = now.plus(Quantities.duration(text, Duration.ZERO, LONGEST));
    } catch (Quantities.Refused _) {
      try {
        until = Converters.time(option, text, clock);
      } catch (CliError _) {
        until = now;
      }
    }
    if (!until.isAfter(clock.instant()) || until.isAfter(now.plus(LONGEST))) {
      throw CliError.usage(
          "%s \"%s\": expected a date within the next 100 years, such as 2040-12-31, or the time until then, such as 30d"
              .formatted(option, Table.printable(text)));
    }
    return until;
  }

  /** Before the snapshot. The hold ends by itself after {@code limit}, unless it is completed. */
  void begin(Instant until, Instant now, Duration limit) {
    cluster.keepBackup(group, request(until).setBeginForMillis(limit.toMillis()).build());
    keepFolder(now.plus(limit));
  }

  /** After the download. */
  void complete(Instant until) {
    cluster.keepBackup(group, request(until).setComplete(true).build());
    keepFolder(until);
  }

  /**
   * @param until {@link Instant#EPOCH} releases the hold
   * @param isRemoved the group has been removed from the cluster
   */
  void change(Instant until, boolean isRemoved) {
    if (!isRemoved) {
      cluster.keepBackup(group, request(until).build());
    }
    keepFolder(until);
  }

  void release() {
    try {
      cluster.keepBackup(group, request(Instant.EPOCH).build());
    } finally {
      keepFolder(Instant.EPOCH);
    }
  }

  private void keepFolder(Instant until) {
    if (!group.equals(firstGroup)) {
      cluster.keepBackup(firstGroup, request(until).setBrokerGroup(group).build());
    }
  }

  private KeepBackupRequest.Builder request(Instant until) {
    return KeepBackupRequest.newBuilder().setBackupId(id).setUntilMillis(until.toEpochMilli());
  }
}
