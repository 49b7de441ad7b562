package io.keelmq.bench.size;

import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.keelmq.local.Node;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The calls of one of RocketMQ's push consumers, without its threads, so that thousands fit into
 * one JVM. It has a connection and a group of its own, and reads its topic from the beginning.
 */
interface PlainConsumer {

  /**
   * @param brokers the consumer uses the first, and the next when its connection fails
   * @param bodies gets the body of each message
   * @param failures gets the reason of each call that has failed
   */
  record Setup(
      EventLoop loop,
      List<Node> brokers,
      String group,
      String topic,
      Consumer<ByteBuffer> bodies,
      Consumer<String> failures) {

    /**
     * Repeats a task. Consumers that start together get different phases, as separate processes
     * have.
     */
    void every(int seconds, Runnable task) {
      long millis = TimeUnit.SECONDS.toMillis(seconds);
      var unused =
          loop.scheduleWithFixedDelay(
              task,
              new SplittableRandom(group.hashCode()).nextLong(millis),
              millis,
              TimeUnit.MILLISECONDS);
    }
  }

  /** Called on the loop. */
  void start();

  /** Called after the loop has ended. */
  default void close() {}
}
