package io.keelmq.broker.replica.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.keelmq.server.Scheduler;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RepliesTest {

  private final Replies replies = new Replies("test", Scheduler.SYSTEM);

  @AfterEach
  void stop() throws InterruptedException {
    replies.stop();
  }

  @Test
  void theCallerAnswersItselfWhenNothingWaits() {
    var thread = new CompletableFuture<Thread>();

    replies.dispatchHere(() -> replies.dispatch(() -> thread.complete(Thread.currentThread())));

    assertEquals(Thread.currentThread(), thread.getNow(null));
  }

  @Test
  void theCallerDoesNotOvertakeEarlierAnswers() {
    var order = new CopyOnWriteArrayList<String>();
    var release = new CompletableFuture<Void>();
    var last = new CompletableFuture<Void>();
    replies.dispatch(() -> {
      release.join();
      order.add("first");
    });

    replies.dispatchHere(() -> replies.dispatch(() -> order.add("second")));
    replies.dispatch(() -> last.complete(null));
    release.complete(null);

    last.join();
    assertEquals(List.of("first", "second"), order);
  }

  @Test
  void anErrorInAnAnswerDoesNotStopLaterOnes() {
    var later = new CompletableFuture<Void>();
    Runnable broken =
        () -> {
          throw new StackOverflowError();
        };

    assertThrows(
        StackOverflowError.class, () -> replies.dispatchHere(() -> replies.dispatch(broken)));
    replies.dispatch(() -> later.complete(null));

    later.join();
  }

  @Test
  void answersThatComeMeanwhileDoNotKeepTheCaller() {
    var thread = new CompletableFuture<Thread>();
    Runnable later = () -> thread.complete(Thread.currentThread());

    replies.dispatchHere(() -> replies.dispatch(() -> replies.dispatch(later)));

    assertNotEquals(Thread.currentThread(), thread.join());
  }
}
