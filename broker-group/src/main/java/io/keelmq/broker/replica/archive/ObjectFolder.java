package io.keelmq.broker.replica.archive;

import io.keelmq.broker.archive.ArchiveException;
import io.keelmq.broker.archive.ObjectStore;
import io.keelmq.v1.log.ArchivedObject;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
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
  private static final Pattern REMOVAL = Pattern.compile("/removed-(\\d{1,18})[^/]*$");
  private static final Pattern MARKER = Pattern.compile("/marker-([0-7]\\p{XDigit}{15})$");
  private static final Pattern PROOF =
      Pattern.compile("/(marker-\\p{XDigit}{16}|owner)(\\.[^/]*)?$");

  public String path() {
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
  String removalName(long logMillis) {
    return path() + "/removed-" + logMillis;
  }

  /** The name of a {@link StoreMarker}. */
  String markerName(long marker) {
    return "%s/marker-%016x".formatted(path(), marker);
  }

  /** The name of the token of {@link Ownership}. */
  String tokenName() {
    return path() + "/owner";
  }

  /** A name after those of all objects with messages, and before all others. */
  String beforeNotes() {
    return path() + "/a";
  }

  public boolean owns(ArchivedObject object) {
    return pathOf(object).equals(path());
  }

  public static String pathOf(ArchivedObject object) {
    return object.getName().substring(0, Math.max(0, object.getName().lastIndexOf('/')));
  }

  /** Empty for a name that no broker has made. */
  static Optional<Long> versionOf(String name) {
    return number(NAME, name, 1);
  }

  static Optional<Long> fromIndexOf(String name) {
    return number(NAME, name, 2);
  }

  /** Empty unless it is a {@link #removalName}. */
  static Optional<Long> removedMillisOf(String name) {
    return number(REMOVAL, name, 1);
  }

  /** Empty unless it is a {@link #markerName}. */
  static Optional<Long> markerOf(String name) {
    return MARKER
        .matcher(name)
        .results()
        .findFirst()
        .map(parts -> HexFormat.fromHexDigitsToLong(parts.group(1)));
  }

  /** Whether it is a marker or a token, or what an interrupted upload of one has left. */
  static boolean isProof(String name) {
    return PROOF.matcher(name).find();
  }

  /** All names in a folder of the store. */
  static List<String> namesIn(ObjectStore store, String path) throws ArchiveException {
    var names = new ArrayList<String>();
    for (List<String> page = store.list(path, "");
        !page.isEmpty();
        page = store.list(path, page.getLast())) {
      names.addAll(page);
    }
    return names;
  }

  private static Optional<Long> number(Pattern pattern, String name, int position) {
    return pattern
        .matcher(name)
        .results()
        .findFirst()
        .map(parts -> Long.valueOf(parts.group(position)));
  }
}
