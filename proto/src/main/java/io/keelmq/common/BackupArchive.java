package io.keelmq.common;

import java.time.Instant;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * What a {@link BackupManifest} says about the archive of its broker group. The backup's rows list
 * the objects. Immutable.
 *
 * @param location the broker's settings that say where the store is. They have no secret
 * @param holdId the name under which the cluster keeps the objects; empty if it never has
 * @param keptUntilMillis the time of day until which it keeps them; 0 if it does not
 * @param inheritedUntilMillis the same for the objects that the cluster has inherited from the
 *     source of a restore, and cannot keep itself; 0 if that time is not known, and {@link
 *     #NOT_INHERITED} if it needs no such object
 */
public record BackupArchive(
    Map<String, String> location, String holdId, long keptUntilMillis, long inheritedUntilMillis) {

  public static final String URL = "archive.url";
  public static final long NOT_INHERITED = Long.MAX_VALUE;

  /** A manifest must not choose the credentials of the machine that reads it. */
  private static final Pattern SETTING =
      Pattern.compile("archive\\.(url|s3\\.(endpoint|region|style))=.+");

  private static final Pattern HOLD_ID = Pattern.compile("[\\w-]{0,64}");

  public BackupArchive {
    location = Collections.unmodifiableMap(new TreeMap<>(location));
    for (var setting : location.entrySet()) {
      if (!SETTING.matcher(setting.getKey() + "=" + setting.getValue()).matches()) {
        throw new IllegalArgumentException(
            "\"" + setting.getKey() + "\" is not a valid setting in a manifest");
      }
    }
    if (!HOLD_ID.matcher(holdId).matches()) {
      throw new IllegalArgumentException("\"" + holdId + "\" is not a valid id of a hold");
    }
  }

  /**
   * The date until which all objects that the backup needs stay. Empty if some may go at any time.
   */
  public Optional<Instant> wholeUntil() {
    return Optional.of(Math.min(keptUntilMillis, inheritedUntilMillis))
        .filter(millis -> millis > 0)
        .map(Instant::ofEpochMilli);
  }

  public BackupArchive keptUntil(long millis) {
    return new BackupArchive(location, holdId, millis, inheritedUntilMillis);
  }
}
