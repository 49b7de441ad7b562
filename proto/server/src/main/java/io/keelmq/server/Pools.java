package io.keelmq.server;

import io.keelmq.common.Daemons;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Thread pools whose threads do not keep a process alive. */
public final class Pools {
  private static final long IDLE_SECONDS = 10;

  private Pools() {}

  /** Has no threads while it is idle, and rejects tasks beyond {@code queued}. */
  public static ThreadPoolExecutor bounded(String name, int threads, int queued) {
    var pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(queued),
            named(name));
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  public static ThreadFactory named(String name) {
    var number = new AtomicInteger();
    return task -> Daemons.thread(task, name + "-" + number.incrementAndGet());
  }
}
