package io.keelmq.common;

import java.util.concurrent.ThreadFactory;

/** Threads that do not keep a process alive. */
public final class Daemons {

  private Daemons() {}

  /** The thread is not started. */
  public static Thread thread(Runnable task, String name) {
    var thread = new Thread(task, name);
    thread.setDaemon(true);
    return thread;
  }

  public static ThreadFactory named(String name) {
    return task -> thread(task, name);
  }
}
