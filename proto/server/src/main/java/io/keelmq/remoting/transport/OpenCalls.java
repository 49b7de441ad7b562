package io.keelmq.remoting.transport;

import io.keelmq.remoting.Answer;
import io.keelmq.remoting.RemotingException;
import io.keelmq.remoting.ResponseCode;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** The server's requests that one client has not answered yet. Owned by its event loop. */
final class OpenCalls {

  static final int MAX_CALLS = 1_024;

  private record Call(CompletableFuture<Answer> result, Future<?> timeout) {}

  private final ScheduledExecutorService loop;
  private final Map<Integer, Call> byNumber = new HashMap<>();

  OpenCalls(ScheduledExecutorService loop) {
    this.loop = loop;
  }

  static RemotingException failure(String why) {
    return new RemotingException(ResponseCode.SYSTEM_ERROR, why);
  }

  boolean isFull() {
    return byNumber.size() >= MAX_CALLS;
  }

  void add(int number, CompletableFuture<Answer> result, Duration timeout) {
    long millis = timeout.toMillis();
    Runnable expire = () -> fail(number, failure("the client did not answer in " + millis + " ms"));
    byNumber.put(number, new Call(result, loop.schedule(expire, millis, TimeUnit.MILLISECONDS)));
  }

  /** A late answer is dropped. */
  void answer(int number, Answer answer) {
    Call call = byNumber.remove(number);
    if (call != null) {
      call.timeout().cancel(false);
      call.result().complete(answer);
    }
  }

  void fail(int number, RemotingException why) {
    Call call = byNumber.remove(number);
    if (call != null) {
      call.timeout().cancel(false);
      call.result().completeExceptionally(why);
    }
  }

  void failAll(RemotingException why) {
    List.copyOf(byNumber.keySet()).forEach(number -> fail(number, why));
  }
}
