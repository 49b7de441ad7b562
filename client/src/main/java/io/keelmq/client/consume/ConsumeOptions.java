package io.keelmq.client.consume;

import io.keelmq.client.MessagesTrimmed;
import io.keelmq.client.Verdict;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The options of a consumer; {@code Consumer.Builder} describes them. Immutable.
 *
 * @param listener empty: the application calls {@code receive}
 */
public record ConsumeOptions(
    String consumerGroup,
    String topic,
    String tags,
    String sql,
    String clientId,
    Optional<Listener> listener,
    int concurrency,
    int maxInFlight,
    long maxInFlightBytes,
    Duration invisible,
    boolean renew,
    Duration firstBackoff,
    Duration mostBackoff,
    Duration openTimeout,
    Duration closeTimeout,
    Consumer<MessagesTrimmed> onTrimmed) {

  /** The application's listener. */
  public interface Listener {
    /** Called on a thread of the consumer; an exception counts as a nack. */
    Verdict consume(LeasedMessage message) throws Exception;
  }

  /** Small deliveries share a short backlog among many consumers. */
  private static final int BATCH_MESSAGES = 64;

  /** The broker's limit for one delivery. */
  private static final int MAX_BATCH_MESSAGES = 256;

  /** A consumer that takes more deliveries than this at a time gets larger ones. */
  private static final int BATCHES_IN_FLIGHT = 16;

  int batchMessages() {
    return Math.max(
        Math.min(BATCH_MESSAGES, maxInFlight),
        Math.min(MAX_BATCH_MESSAGES, maxInFlight / BATCHES_IN_FLIGHT));
  }

  /** The broker leases one half of the window while the application works on the other. */
  int backlogBatchMessages() {
    return maxInFlight / 2;
  }

  /** The delay before redelivery after the listener failed. */
  long backoffMillis(int attempt) {
    long first = firstBackoff.toMillis();
    int doublings = Math.min(attempt - 1, 30);
    long most = mostBackoff.toMillis();
    return first > most >> doublings ? most : first << doublings;
  }
}
