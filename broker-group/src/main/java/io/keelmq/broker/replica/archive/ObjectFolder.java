package io.keelmq.broker.replica.archive;

import io.keelmq.v1.log.ArchivedObject;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;

/**
 * The folder of a group's own objects in the store. A restored cluster has another id, so the
 * objects of its source are outside its folder, and it never deletes them.
 */
public record ObjectFolder(String clusterId, String brokerGroup) {
  private static final Pattern NAME =
      Pattern.compile("/(\\d{12})-(\\d{1,18})-\\p{XDigit}{16}\\.keel[^/]*$");
  private static final Pattern MARKER = Pattern.compile("/removed-(\\d{1,18})[^/]*$");

  String path() {
    return clusterId + "/" + brokerGroup;
  }

  /**
   * A name that no other attempt has.
   *
   * @param version the only version of the archive at which the object can be added
   */
  String newName(long version, long fromIndex) {
    long attempt = ThreadLocalRandom.current().nextLong();
    return String.format(
        Locale.ROOT, "%s/%012d-%d-%016x.keel", path(), version, fromIndex, attempt);
  }

  /**
   * The name that says that this folder's group was removed by this log time of the first group.
   */
  String markerName(long logMillis) {
    return path() + "/removed-" + logMillis;
  }

  boolean owns(ArchivedObject object) {
    return pathOf(object).equals(path());
  }

  static String pathOf(ArchivedObject object) {
    return object.getName().substring(0, Math.max(0, object.getName().lastIndexOf('/')));
  }

  /** Empty for a name that no broker has made. */
  static Optional<Long> versionOf(String name) {
    return number(NAME, name, 1);
  }

  static Optional<Long> fromIndexOf(String name) {
    return number(NAME, name, 2);
  }

  /** Empty unless it is a {@link #markerName}. */
  static Optional<Long> markedMillisOf(String name) {
    return number(MARKER, name, 1);
  }

  private static Optional<Long> number(Pattern pattern, String name, int position) {
    return pattern
        .matcher(name)
        .results()
        .findFirst()
        .map(parts -> Long.valueOf(parts.group(position)));
  }
}
