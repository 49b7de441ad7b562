package io.keelmq.bench.stress;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.List;

/**
 * A connection on which each message is a call of its own. Owned by one thread, but any thread may
 * close it.
 */
interface Sender extends AutoCloseable {

  /** How long a call may wait for its response. */
  Duration DEADLINE = Duration.ofSeconds(30);

  /**
   * Sends a message for each id, and then waits for all responses.
   *
   * @param tally counts the results
   * @return the ids that were not acknowledged
   */
  List<String> send(String topic, List<String> messageIds, ByteString body, Tally tally);

  @Override
  void close();
}
