package io.keelmq.bench.compare;

import io.keelmq.bench.access.SecureSetup;
import io.keelmq.common.Daemons;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * The client of a broker, for one measurement. An implementation has a public constructor that
 * takes a {@link Setup}. Only the sends are called by several threads.
 */
public interface Adapter {

  /**
   * @param endpoints separated by commas
   * @param nameServers for RocketMQ's admin tools. They differ from the endpoints behind a proxy
   * @param secret of the user; empty without users and TLS
   */
  record Setup(
      String endpoints,
      String nameServers,
      String secret,
      List<String> topics,
      int queues,
      Workload load) {

    public boolean isSecure() {
      return !secret.isEmpty();
    }

    public String user() {
      return SecureSetup.ROOT;
    }
  }

  /**
   * Creates the topics on RocketMQ or Kafka. Fails while a replica is missing, and is then called
   * again.
   */
  default void createTopics() throws Exception {
    throw new UnsupportedOperationException("this client cannot create topics");
  }

  CompletableFuture<?> send(String topic, byte[] body) throws Exception;

  /** Sends a batch of copies, if the load has batches. */
  default void sendAndWait(String topic, byte[] body) throws Exception {
    send(topic, body).get();
  }

  /**
   * Starts a consumer at the first message of the first topic. It calls the listener on any thread.
   */
  AutoCloseable consume(String group, Consumer<ByteBuffer> listener) throws Exception;

  void close() throws Exception;

  /** The key of an ordered message. Each sending thread has its own. */
  static int orderKey() {
    return Thread.currentThread().getName().hashCode() & Integer.MAX_VALUE;
  }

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
