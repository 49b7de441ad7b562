package io.keelmq.chaos.workload;

import io.keelmq.common.Daemons;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The threads of a workload, and what went wrong with them. Thread-safe. */
final class Workers {

  private static final long JOIN_SECONDS = 90;

  private final List<String> troubles = Collections.synchronizedList(new ArrayList<>());

  Thread start(String name, Runnable work) {
    var thread =
        Daemons.thread(
            () -> {
              try {
                work.run();
              } catch (RuntimeException e) {
                troubles.add(name + " ended with " + e);
              }
            },
            name);

    thread.start();
    return thread;
  }

  /** Waits until the thread ends; interrupts it if that takes too long. */
  void join(Thread thread) {
    try {
      thread.join(TimeUnit.SECONDS.toMillis(JOIN_SECONDS));
      if (thread.isAlive()) {
        troubles.add(thread.getName() + " does not end");
        thread.interrupt();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  List<String> troubles() {
    synchronized (troubles) {
      return List.copyOf(troubles);
    }
  }
}
