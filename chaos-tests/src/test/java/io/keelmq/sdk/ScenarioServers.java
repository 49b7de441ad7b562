package io.keelmq.sdk;

import static org.awaitility.Awaitility.await;

import io.keelmq.client.KeelException;
import io.keelmq.remoting.RemotingOptions;
import java.time.Duration;
import java.util.concurrent.Callable;

/** The servers against which scenarios run: KeelMQ's or RocketMQ's. Thread-safe. */
interface ScenarioServers {

  /** A cluster moves one queue at a time, and all scenarios ask at once. */
  Duration WITHIN = Duration.ofMinutes(5);

  /** For the scenario "settings": the default levels, and one more. */
  String DELAY_LEVELS = RemotingOptions.DEFAULTS.delayLevels().text() + " 2s";

  /** Separated by semicolons. */
  String nameServers();

  /** The access point of the gRPC SDKs. */
  String sdkEndpoints() throws Exception;

  void createLite(LiteSetup setup) throws Exception;

  /**
   * Creates a FIFO topic with four queues behind {@link #sdkEndpoints}. The group of the same name
   * is a FIFO group.
   *
   * @return the name servers for a Remoting producer of this topic
   */
  String createFifo(String topic) throws Exception;

  /** With four queues, for messages of all types. */
  void createTopic(String topic) throws Exception;

  /** Whether the group with the topic's name has committed the end of each queue. */
  boolean isCommitted(String topic) throws Exception;

  boolean hasMessages(String topic) throws Exception;

  /** Returns when the first queue is in another broker group, if this run moves topics. */
  void beginMove(String topic);

  /** Returns when all queues have arrived. */
  void endMove(String topic);

  /** Makes the topic look old, so that a new group starts at its end. */
  void age(String topic);

  /** Stops all brokers in order, and starts them again. */
  void restart() throws Exception;

  /** Makes the queues unavailable until the result is closed. */
  AutoCloseable outage() throws Exception;

  static void awaitThat(String what, Callable<Boolean> condition) {
    await(what)
        .atMost(WITHIN)
        .pollInterval(Duration.ofMillis(500))
        .ignoreExceptionsInstanceOf(KeelException.class)
        .until(condition);
  }
}
