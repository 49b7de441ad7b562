package io.keelmq.local;

/** While open, runs a task when this JVM exits, also on Ctrl-C. Thread-safe. */
public final class ExitHook implements AutoCloseable {

  private final Thread hook;

  public ExitHook(Runnable task) {
    hook = new Thread(task, "exit-hook");
    Runtime.getRuntime().addShutdownHook(hook);
  }

  /**
   * Kills every process of a cluster, and then runs the task. After a SIGKILL of this JVM, {@code
   * scripts/cluster stop --dir} finds the remaining processes in the cluster's file.
   */
  public static ExitHook killing(LocalCluster cluster, Runnable then) {
    return new ExitHook(() -> {
      cluster.killEverything();
      then.run();
    });
  }

  @Override
  public void close() {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // The JVM is already exiting, and the hook runs.
    }
  }
}
