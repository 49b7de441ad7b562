package io.keelmq.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SystemSchedulerTest {

  private final Scheduler scheduler = Scheduler.SYSTEM;

  @Test
  void aBlockedTaskDelaysOnlyItsOwnExecutor() throws Exception {
    var disk = new CompletableFuture<Void>();
    ExecutorService pool = scheduler.pool("stalled", 1, 1);
    ExecutorService timer = scheduler.timer("stalled");
    ExecutorService watchdog = scheduler.timer("watchdog");
    try {
      var begun = new CompletableFuture<Void>();
      pool.execute(() -> {
        begun.complete(null);
        disk.join();
      });
      begun.join();
      List.of(pool, timer).forEach(executor -> executor.execute(disk::join));

      assertThrows(RejectedExecutionException.class, () -> pool.execute(disk::join));
      assertEquals("ran", watchdog.submit(() -> "ran").get(1, TimeUnit.MINUTES));
    } finally {
      disk.complete(null);
      List.of(pool, timer, watchdog).forEach(ExecutorService::shutdown);
    }
  }
}
