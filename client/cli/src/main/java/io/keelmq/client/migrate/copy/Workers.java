package io.keelmq.client.migrate.copy;

import io.keelmq.client.KeelException;
import io.keelmq.common.Daemons;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BiConsumer;

/** The threads on which an import works side by side. For one caller. */
public final class Workers implements AutoCloseable {
  /** Each has one page and one unpacked message in memory. */
  private static final int THREADS = 8;

  @FunctionalInterface
  public interface Task<T> {
    void run(T item) throws IOException;
  }

  private final ExecutorService threads =
      Executors.newFixedThreadPool(THREADS, Daemons.named("keelmq-import"));

  /** Waits for a future, and throws its failure as it is. */
  public static <T> T join(CompletableFuture<T> future) {
    try {
      return future.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException failure ? failure : e;
    }
  }

  /** Waits for all items. One that fails does not stop the others. */
  public <T> void each(Collection<T> items, Task<T> task, BiConsumer<T, Exception> failed) {
    var running = new ArrayList<CompletableFuture<Void>>();
    for (T item : items) {
      running.add(
          CompletableFuture.runAsync(
              () -> {
                try {
                  task.run(item);
                } catch (IOException | KeelException e) {
                  failed.accept(item, e);
                }
              },
              threads));
    }
    join(CompletableFuture.allOf(running.toArray(CompletableFuture<?>[]::new)));
  }

  @Override
  public void close() {
    threads.shutdown();
  }
}
