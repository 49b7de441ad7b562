package io.keelmq.local;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.UnaryOperator;

/**
 * A cluster for one measurement, on free ports and in a temporary folder. The folder is deleted on
 * close, or at the latest when this JVM exits. Owned by one thread.
 */
public final class ScratchCluster implements AutoCloseable {

  private static final Duration GRACEFUL_STOP = Duration.ofSeconds(5);

  private final LocalCluster cluster;
  private final ExitHook guard;

  private ScratchCluster(LocalCluster cluster) {
    this.cluster = cluster;
    this.guard = ExitHook.killing(cluster, () -> ClusterFolder.delete(cluster.dir()));
  }

  /** Chooses the nodes' ports, but starts no node. */
  public static ScratchCluster create(UnaryOperator<ClusterOptions> change) {
    try {
      Path folder = Files.createTempDirectory("keelmq-");
      var options = ClusterOptions.onFreePorts(folder, Seed.fresh());
      return new ScratchCluster(LocalCluster.create(change.apply(options), new ClientBootstrap()));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot make a temporary folder", e);
    }
  }

  public LocalCluster cluster() {
    return cluster;
  }

  @Override
  public void close() {
    cluster.stop(GRACEFUL_STOP);
    ClusterFolder.delete(cluster.dir());
    guard.close();
  }
}
