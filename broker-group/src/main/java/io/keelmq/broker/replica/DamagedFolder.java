package io.keelmq.broker.replica;

import io.keelmq.broker.replica.datadir.DamagedFolderException;
import io.keelmq.broker.replica.datadir.FolderLock;
import io.keelmq.broker.replica.datadir.IdentityFile;
import io.keelmq.broker.replica.datadir.Quarantine;
import io.keelmq.broker.replica.datadir.ReplicaIdentity;
import io.keelmq.broker.replica.datadir.UnusableFolderException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A damaged data folder that is not in use. It is locked while this object is open, reports its
 * owner, and can be moved to quarantine to leave an empty folder. For one thread.
 *
 * <p>Quarantined files are not deleted. An identity stays in the folder: it names the cluster, and
 * the incarnation that must not be used again.
 */
public final class DamagedFolder implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(DamagedFolder.class);

  /**
   * The replica that the folder belongs to.
   *
   * @param alone whether it was created for a group of one, which has no other member to recover
   *     from
   */
  public record Owner(String clusterId, String brokerGroup, String node, boolean alone) {
    private static Owner of(ReplicaIdentity identity) {
      return new Owner(
          identity.plan().clusterId(),
          identity.plan().brokerGroup(),
          identity.node(),
          identity.plan().members().size() == 1);
    }
  }

  private final Path folder;
  private final FolderLock lock;
  private final ReplicaIdentity identity;

  private DamagedFolder(Path folder, FolderLock lock, ReplicaIdentity identity) {
    this.folder = folder;
    this.lock = lock;
    this.identity = identity;
  }

  /**
   * @throws UnusableFolderException if the folder is in use, or nothing proves that it belongs to
   *     this replica
   */
  public static DamagedFolder take(RaftReplicaOptions options)
      throws IOException, UnusableFolderException {
    FolderLock lock = FolderLock.take(options.dataFolder());
    boolean taken = false;
    try {
      var found = new DamagedFolder(options.dataFolder(), lock, identity(options));
      taken = true;
      return found;
    } finally {
      if (!taken) {
        lock.close();
      }
    }
  }

  /** Like {@link #owner}, for a folder that may be in use. */
  public static Owner ownerOf(RaftReplicaOptions options)
      throws IOException, UnusableFolderException {
    return Owner.of(identity(options));
  }

  /** Reads the identity, or its copy if the identity is missing or damaged. */
  private static ReplicaIdentity identity(RaftReplicaOptions options)
      throws IOException, UnusableFolderException {
    Path folder = options.dataFolder();
    Optional<ReplicaIdentity> found;
    try {
      found = new IdentityFile(folder).read();
    } catch (DamagedFolderException e) {
      LOG.warn("{}; reading its copy", e.getMessage());
      found = Optional.empty();
    }
    if (found.isEmpty()) {
      found = IdentityFile.copyIn(folder).read();
    }
    ReplicaIdentity identity =
        found.orElseThrow(() ->
            new DamagedFolderException(
                "neither %s nor its copy in %s says whose the folder is: restore one of them, or empty the folder and let the replica rejoin as a new incarnation"
                    .formatted(IdentityFile.NAME, folder)));
    ReplicaFolder.requireAsConfigured(identity, options);
    return identity;
  }

  public Owner owner() {
    return Owner.of(identity);
  }

  public int incarnation() {
    return identity.self().incarnation();
  }

  /**
   * Moves the folder's contents to quarantine, durably. After a crash the next start completes the
   * move.
   *
   * @return the quarantine folder
   */
  public Path quarantine() throws IOException {
    return new Quarantine(folder).moveAll(identity);
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }
}
