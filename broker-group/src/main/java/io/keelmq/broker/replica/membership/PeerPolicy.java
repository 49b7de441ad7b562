package io.keelmq.broker.replica.membership;

import io.keelmq.access.ClusterSecret;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.raftlog.disk.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a replica talks to a peer that has not proved the cluster's secret. Brokers of
 * version 1.0.0 cannot prove it, so such peers are accepted until the group has the level of {@link
 * Feature#PROVED_PEERS}. Thread-safe.
 *
 * <p>The rows alone cannot show that level: a new replica has none yet, and a crash loses those
 * that were not flushed. So an empty file in the data folder records it.
 */
public final class PeerPolicy {

  private static final Logger LOG = LoggerFactory.getLogger(PeerPolicy.class);

  private static final String MARK = "peers-prove-secret";

  private final ClusterSecret secret;
  private final Path dataFolder;
  private final Disk disk;
  private volatile boolean allCanProve;

  // Guarded by this.
  private boolean marked;
  private boolean warned;

  public PeerPolicy(ClusterSecret secret, Path dataFolder, Disk disk) {
    this.secret = secret;
    this.dataFolder = dataFolder;
    this.disk = disk;
    this.allCanProve = Files.exists(dataFolder.resolve(MARK));
  }

  public ClusterSecret secret() {
    return secret;
  }

  /** Never blocks. Once it is false, it stays false. */
  public boolean acceptsUnproved() {
    return !(secret.isRequired() && allCanProve);
  }

  /** Takes the group's level, from the rows or from the leader. Blocks on disk at most once. */
  public synchronized void groupHasLevel(int level) {
    if (marked || !secret.exists() || level < Feature.PROVED_PEERS.level()) {
      return;
    }
    allCanProve = true;
    try {
      Files.write(dataFolder.resolve(MARK), new byte[0]);
      disk.forceDirectory(dataFolder);
      marked = true;
    } catch (IOException e) {
      if (!warned) {
        LOG.warn("{} cannot be written; trying again", dataFolder.resolve(MARK), e);
      }
      warned = true;
    }
  }
}
