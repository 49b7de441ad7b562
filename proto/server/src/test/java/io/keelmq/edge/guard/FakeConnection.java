package io.keelmq.edge.guard;

import com.google.protobuf.ByteString;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.Connection;
import io.keelmq.remoting.RequestCode;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;

/** A Remoting connection without a socket. The test's thread is its loop, and runs its timers. */
final class FakeConnection implements Connection {

  final List<Runnable> timers = new ArrayList<>();
  Optional<SSLSession> session = Optional.empty();
  private final Map<Class<?>, Object> attachments = new HashMap<>();
  private final CompletableFuture<Void> closed = new CompletableFuture<>();

  /** Runs the timers that are set now, the newest first. */
  void fireTimers() {
    var due = new ArrayList<>(timers);
    timers.clear();
    for (int i = due.size() - 1; i >= 0; i--) {
      due.get(i).run();
    }
  }

  @Override
  public InetSocketAddress remote() {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), 50_000);
  }

  @Override
  public Optional<SSLSession> tls() {
    return session;
  }

  @Override
  public ScheduledExecutorService loop() {
    return new ScheduledThreadPoolExecutor(0) {
      @Override
      public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        timers.add(task);
        return null;
      }
    };
  }

  @Override
  public boolean isWritable() {
    return !closed.isDone();
  }

  @Override
  public CompletionStage<Void> closed() {
    return closed;
  }

  @Override
  public <T> T attachment(Class<T> type, Supplier<T> create) {
    return type.cast(attachments.computeIfAbsent(type, same -> create.get()));
  }

  @Override
  public CompletableFuture<Answer> call(
      RequestCode code, Map<String, String> fields, ByteString body, Duration timeout) {
    throw new AssertionError("the guard sends no requests");
  }

  @Override
  public boolean sendOneway(RequestCode code, Map<String, String> fields, ByteString body) {
    throw new AssertionError("the guard sends no requests");
  }

  @Override
  public void close() {
    closed.complete(null);
  }
}
