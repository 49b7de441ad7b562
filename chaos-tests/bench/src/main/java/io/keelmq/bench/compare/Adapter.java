package io.keelmq.bench.compare;

import io.keelmq.common.Daemons;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * The client of a broker, for one measurement on one topic. An implementation has a public
 * constructor that takes a {@link Setup}. Only the sends are called by several threads.
 */
public interface Adapter {

  /**
   * @param endpoints separated by commas
   */
  record Setup(String endpoints, String topic, int queues, Workload load) {}

  /**
   * Creates the topic on RocketMQ or Kafka. Fails while a replica is missing, and is then called
   * again.
   */
  default void createTopic() throws Exception {
    throw new UnsupportedOperationException("this client cannot create topics");
  }

  CompletableFuture<?> send(byte[] body) throws Exception;

  default void sendAndWait(byte[] body) throws Exception {
    send(body).get();
  }

  /** Starts a consumer at the topic's first message. It calls the listener on any thread. */
  AutoCloseable consume(String group, Consumer<ByteBuffer> listener) throws Exception;

  void close() throws Exception;

  /**
   * Repeats a short poll on a new thread. Closing the result ends the thread, and then the
   * consumer.
   */
  static AutoCloseable polling(Runnable poll, AutoCloseable consumer) {
    var ending = new AtomicBoolean();
    Thread thread =
        Daemons.thread(
            () -> {
              while (!ending.get()) {
                poll.run();
              }
            },
            "poll");
    thread.start();
    return () -> {
      ending.set(true);
      thread.join();
      consumer.close();
    };
  }
}
