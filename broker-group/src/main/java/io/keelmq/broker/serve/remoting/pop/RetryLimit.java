package io.keelmq.broker.serve.remoting.pop;

import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.RemotingException;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.remoting.Request;
import io.keelmq.remoting.RequestCode;
import io.keelmq.remoting.ResponseCode;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A consumer's {@code maxReconsumeTimes}. Java's client acknowledges a message with more retries
 * without showing it to the listener, and one with that many if it fails and is four hours old.
 * Neither would become a dead letter, so the count that the client sees stays below its limit. No
 * request has the limit, so the broker asks for it. Immutable.
 *
 * @param startedMillis when the consumer started, which it reports with its limit; 0 if unknown
 */
record RetryLimit(int retries, long startedMillis) {

  /** It shows no retries: for first attempts, and for a caller that reports no limit. */
  static final RetryLimit UNKNOWN = new RetryLimit(1, 0);

  private static final String SETTING = "maxReconsumeTimes";
  private static final String STARTED = "PROP_CONSUMER_START_TIMESTAMP";
  private static final int NOT_SET = -1;
  private static final int DEFAULT_RETRIES = 16;

  /** A client waits for its pop 10 s longer than it asks the broker to. */
  private static final Duration TIMEOUT = Duration.ofSeconds(8);

  /**
   * @return empty if the caller is not a push consumer of Java's client. Fails if it is silent, or
   *     if no count is safe for it
   */
  static CompletableFuture<Optional<RetryLimit>> ask(Request pop, String clientId) {
    if (!pop.frame().isFromJava()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    Map<String, String> fields =
        Map.of(
            "consumerGroup",
            pop.text("consumerGroup"),
            "clientId",
            clientId,
            "jstackEnable",
            "false");
    return pop.connection()
        .call(RequestCode.GET_RUNNING_INFO, fields, ByteString.EMPTY, TIMEOUT)
        .thenApply(RetryLimit::read);
  }

  /** What the client sees for an attempt, which counts from 1. */
  int reconsumeTimes(int attempt) {
    return Math.min(attempt, retries) - 1;
  }

  private static Optional<RetryLimit> read(Answer answer) {
    if (!answer.is(ResponseCode.SUCCESS)) {
      return Optional.empty();
    }
    var properties = RemotingJson.parse(answer.body()).object("properties");
    long startedMillis = properties.findScalar(STARTED).map(Longs::tryParse).orElse(0L);
    return properties.findScalar(SETTING).map(text -> new RetryLimit(parse(text), startedMillis));
  }

  private static int parse(String text) {
    int retries = Objects.requireNonNullElse(Ints.tryParse(text), 0);
    if (retries < 1 && retries != NOT_SET) {
      throw new RemotingException(
          ResponseCode.SYSTEM_ERROR,
          ("a POP consumer with %s=%.16s drops failed messages: remove that setting, and set the"
                  + " group's attempts with keelmq group alter")
              .formatted(SETTING, text));
    }
    return retries == NOT_SET ? DEFAULT_RETRIES : retries;
  }
}
