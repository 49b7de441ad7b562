package io.keelmq.common;

import io.keelmq.v1.Loss;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.function.LongConsumer;

/**
 * The objects of the archive that the backup of a broker group refers to. The broker library
 * implements it, so that the command line depends on neither rows nor stores. No method needs a
 * cluster, or changes a store.
 *
 * <p>The methods throw {@link IllegalArgumentException} for an unknown setting.
 */
public interface BackupObjects {

  /**
   * How this machine reaches the store.
   *
   * @param settings as a broker has them. They complete those in the manifest, or replace them if
   *     they have another {@code archive.url}
   * @param environment may have credentials
   */
  record StoreAccess(Map<String, String> settings, Map<String, String> environment) {
    /** Finds the store only by the manifest. */
    public static final StoreAccess NONE = new StoreAccess(Map.of(), Map.of());

    public StoreAccess {
      settings = Map.copyOf(settings);
      environment = Map.copyOf(environment);
    }

    @Override
    public String toString() {
      return "StoreAccess" + settings.keySet();
    }
  }

  /**
   * The messages that are not in the backup's log, and the objects that have them.
   *
   * @param bytes of the objects
   * @param inheritedObjects those among them that belong to another cluster
   */
  record Needs(long messages, long objects, long bytes, long inheritedObjects) {
    public static final Needs NOTHING = new Needs(0, 0, 0, 0);
  }

  /**
   * The result of a check.
   *
   * @param unreadBytes the size of the objects of which only the index was read
   * @param storeFailure why the store could not be used, if it could not
   * @param problems of damaged and missing objects; only the first ones if there are many
   * @param loss the messages that neither these objects nor their rewritten versions have, or that
   *     could not be reached
   */
  record Report(
      BackupManifest manifest,
      Needs needs,
      long unreadBytes,
      Optional<String> storeFailure,
      List<String> problems,
      Loss loss) {

    public Report {
      problems = List.copyOf(problems);
    }

    public boolean isWhole() {
      return loss.getMessages() == 0;
    }
  }

  /** Reads only the backup's rows. */
  Needs needs(Path backup, BackupManifest manifest) throws IOException;

  /**
   * Checks the objects in the store, or those in the backup if it contains them.
   *
   * @param flaws the {@link BackupManifest#flaws}, which must all be of objects
   * @param isQuick reads only the size and the index of each sound object in the store
   * @param checked gets the size of each object after its check
   */
  Report check(
      Path backup,
      BackupManifest manifest,
      List<String> flaws,
      StoreAccess store,
      boolean isQuick,
      LongConsumer checked)
      throws IOException;

  /**
   * Fails unless the settings are enough to open a store. It makes no connection.
   *
   * @param location as in {@link BackupArchive}
   */
  void requireSettings(Map<String, String> location, StoreAccess store) throws IOException;

  /**
   * Copies the objects into the backup's folder, and checks the copies. Durable on return.
   *
   * @param base an earlier backup of the group. Its objects are linked, and not read
   * @return the new files, for the manifest
   * @throws IOException if the store lacks an object that the backup needs
   */
  List<BackupManifest.Entry> include(
      Path backup, BackupManifest manifest, Optional<Path> base, StoreAccess store)
      throws IOException;

  /** Empty if the broker library is not on the class path. */
  static Optional<BackupObjects> find() {
    return ServiceLoader.load(BackupObjects.class).findFirst();
  }
}
