package io.keelmq.broker.replica.backup;

import io.keelmq.broker.archive.ArchiveException;
import io.keelmq.broker.archive.ArchiveOptions;
import io.keelmq.broker.archive.ObjectStore;
import io.keelmq.common.BackupArchive;
import io.keelmq.common.BackupManifest;
import io.keelmq.common.BackupObjects.StoreAccess;
import io.keelmq.common.ConfigurationException;
import io.keelmq.server.Settings;
import java.util.Map;
import java.util.TreeMap;

/**
 * The settings of a backup's store: those of its manifest, and those that the operator has given.
 * Immutable.
 */
record StoreSettings(Settings settings, Map<String, String> environment) {

  static StoreSettings of(BackupManifest manifest, StoreAccess access) {
    return of(manifest.archive().map(BackupArchive::location).orElse(Map.of()), access);
  }

  /**
   * @throws IllegalArgumentException if a key is unknown
   */
  static StoreSettings of(Map<String, String> location, StoreAccess access) {
    var all = new TreeMap<String, String>();
    String url = access.settings().get(BackupArchive.URL);
    if (url == null || url.equals(location.get(BackupArchive.URL))) {
      all.putAll(location);
    }
    all.putAll(access.settings());
    try {
      return new StoreSettings(
          Settings.parse(
              ArchiveOptions.KEYS, all.entrySet().stream().map(Object::toString).toList()),
          access.environment());
    } catch (ConfigurationException e) {
      throw new IllegalArgumentException("--store: " + e.getMessage(), e);
    }
  }

  /**
   * Makes no connection. The caller closes the store.
   *
   * @throws ArchiveException if the settings name no store, or lack its credentials
   */
  ObjectStore open() throws ArchiveException {
    if (!settings.isSet(BackupArchive.URL)) {
      throw ArchiveException.unavailable(
          "its location is not known: name it with --store archive.url=URL");
    }
    try {
      return ArchiveOptions.of(settings, environment).orElseThrow().store().get();
    } catch (ConfigurationException e) {
      throw ArchiveException.unavailable(
          e.getMessage() + ": give the brokers' settings with --store");
    }
  }

  @Override
  public String toString() {
    return "StoreSettings[hidden]";
  }
}
