package io.keelmq.broker.archive;

import static com.google.common.base.Preconditions.checkState;

import com.google.common.base.Throwables;
import io.keelmq.server.Scheduler;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives each call to a folder a time limit. A call to a share whose server is gone waits in the
 * kernel, and nothing can end it. So the calls run on a few threads of their own. The caller gives
 * up, and the thread stays until the share answers. A call that has not begun by then is dropped.
 *
 * <p>Thread-safe.
 */
final class TimedStore implements ObjectStore {
  private static final Logger LOG = LoggerFactory.getLogger(TimedStore.class);

  static final Duration CALL_TIME = Duration.ofSeconds(30);

  /** More than the threads of {@link ArchiveReader}, so that reads cannot hold up all uploads. */
  static final int MAX_THREADS = 16;

  private static final int MAX_WAITING_CALLS = 1_024;

  private interface Step {
    void run() throws ArchiveException;
  }

  private final ObjectStore store;
  private final String where;
  private final Duration callTime;
  private final ExecutorService threads =
      Scheduler.SYSTEM.pool("archive-folder", MAX_THREADS, MAX_WAITING_CALLS);

  /**
   * @param where the store's name in errors
   */
  TimedStore(ObjectStore store, String where, Duration callTime) {
    this.store = store;
    this.where = where;
    this.callTime = callTime;
  }

  @Override
  public Upload upload(String name) throws ArchiveException {
    var upload = new TimedUpload(name);
    try {
      upload.open();
      return upload;
    } catch (ArchiveException e) {
      upload.close();
      throw e;
    }
  }

  @Override
  public long size(String name) throws ArchiveException {
    return call("read", name, () -> store.size(name));
  }

  @Override
  public byte[] get(String name, long position, int bytes) throws ArchiveException {
    return call("read", name, () -> store.get(name, position, bytes));
  }

  @Override
  public List<String> list(String folder, String after) throws ArchiveException {
    return call("list", folder, () -> store.list(folder, after));
  }

  @Override
  public void delete(String name) throws ArchiveException {
    call("delete", name, task(() -> store.delete(name)));
  }

  @Override
  public void close() {
    threads.shutdown();
    store.close();
  }

  private <T> T call(String verb, String name, Callable<T> task) throws ArchiveException {
    Future<T> result = submit(task);
    try {
      return await(verb, name, result);
    } finally {
      result.cancel(false);
    }
  }

  private <T> Future<T> submit(Callable<T> task) {
    try {
      return threads.submit(task);
    } catch (RejectedExecutionException _) {
      return CompletableFuture.failedFuture(
          ArchiveException.unavailable(
              threads.isShutdown() ? "the broker stops" : "too many calls wait for " + where));
    }
  }

  private <T> T await(String verb, String name, Future<T> result) throws ArchiveException {
    try {
      return result.get(callTime.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      Throwables.throwIfUnchecked(e.getCause());
      throw ArchiveException.of(e.getCause());
    } catch (TimeoutException _) {
      throw ArchiveException.unavailable(
          "cannot %s %s/%s: the folder has not answered for %d s"
              .formatted(verb, where, name, callTime.toSeconds()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ArchiveException.unavailable("the caller was interrupted", e);
    }
  }

  private static Callable<Boolean> task(Step step) {
    return () -> {
      step.run();
      return true;
    };
  }

  /** Its lock keeps the steps apart: one that the caller gave up may still run at the close. */
  private final class TimedUpload implements Upload {
    private final String name;

    /** Guarded by the lock. */
    private Optional<Upload> upload = Optional.empty();

    /** Owned by the caller. */
    private boolean hasFailed;

    TimedUpload(String name) {
      this.name = name;
    }

    void open() throws ArchiveException {
      run(() -> upload = Optional.of(store.upload(name)));
    }

    @Override
    public void write(byte[] bytes) throws ArchiveException {
      run(() -> upload.orElseThrow().write(bytes));
    }

    @Override
    public void finish() throws ArchiveException {
      run(() -> upload.orElseThrow().finish());
    }

    /** It is never dropped, so the share loses the unfinished file when it answers again. */
    @Override
    public void close() {
      Future<?> closed = submit(locked(() -> upload.ifPresent(Upload::close)));
      try {
        if (!hasFailed) {
          await("close", name, closed);
        }
      } catch (ArchiveException e) {
        LOG.debug("an upload is closed later: {}", e.getMessage());
      }
    }

    private void run(Step step) throws ArchiveException {
      checkState(!hasFailed, "the upload of %s has failed", name);
      hasFailed = true;
      call("write", name, locked(step));
      hasFailed = false;
    }

    private Callable<?> locked(Step step) {
      return task(() -> {
        synchronized (this) {
          step.run();
        }
      });
    }
  }
}
