package io.keelmq.local;

/**
 * While open, kills every process of a cluster when this JVM exits, also on Ctrl-C. After a SIGKILL
 * of this JVM, {@code scripts/cluster stop --dir} finds the remaining processes in the cluster's
 * file. Thread-safe.
 */
public final class KillOnExit implements AutoCloseable {

  private final Thread hook;

  public KillOnExit(LocalCluster cluster) {
    this(cluster, () -> {});
  }

  /**
   * @param then called after the processes have ended
   */
  public KillOnExit(LocalCluster cluster, Runnable then) {
    hook =
        new Thread(
            () -> {
              cluster.killEverything();
              then.run();
            },
            "kill-on-exit");
    Runtime.getRuntime().addShutdownHook(hook);
  }

  @Override
  public void close() {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // The JVM is already exiting, and the hook runs.
      hook.isAlive();
    }
  }
}
