package io.keelmq.broker.serve.remoting.consume;

import com.google.protobuf.ByteString;
import io.keelmq.remoting.BrokerNames;
import io.keelmq.remoting.MessageQueue;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.remoting.Request;
import io.keelmq.remoting.RequestCode;
import io.keelmq.remoting.ResponseCode;
import io.keelmq.route.TopicLayout;
import java.time.Duration;
import java.util.BitSet;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * What the sender of a pull answers when it is asked about itself and the pull's topic. A result is
 * empty if the client is silent, refuses, or answers something else.
 *
 * @param startMillis when the application created the consumer, by the client's clock
 * @param stored the ids of the queues for which it has an offset
 * @param missing the ids of the queues that it has taken without one
 */
record ConsumerReport(Kind kind, long startMillis, BitSet stored, BitSet missing) {

  /** Go before 2.1.2 ignores the request for offsets. */
  private static final Duration GO_TIMEOUT = Duration.ofSeconds(3);

  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  enum Kind {
    BROADCAST_PUSH,
    BROADCAST_LITE_PULL,
    OTHER
  }

  /** Asks only for {@link #stored}, which changes nothing in the client. C++ does not answer. */
  static CompletableFuture<Optional<BitSet>> askStored(Request pull) {
    return call(
        pull,
        RequestCode.REPORT_OFFSETS,
        Map.of("group", pull.text("consumerGroup"), "topic", pull.text("topic")),
        pull.frame().isFromGo() ? GO_TIMEOUT : TIMEOUT,
        body -> {
          RemotingJson table = body.object("messageQueueTable");
          return ids(pull, table, queue -> table.number(queue) >= 0);
        });
  }

  /**
   * Must not go to a clustering push consumer that is starting. It would read the offsets that it
   * lacks, and its pulls would then not show that it has fallen back.
   *
   * @param clientId Go needs its own, and the others take any
   */
  static CompletableFuture<Optional<ConsumerReport>> ask(Request pull, String clientId) {
    String group = pull.text("consumerGroup");
    return call(
        pull,
        RequestCode.GET_RUNNING_INFO,
        Map.of("consumerGroup", group, "clientId", clientId, "jstackEnable", "false"),
        TIMEOUT,
        body -> read(pull, body));
  }

  /** False if a push consumer has taken the queue after this report. */
  boolean covers(int queue) {
    return kind != Kind.BROADCAST_PUSH || stored.get(queue) || missing.get(queue);
  }

  private static ConsumerReport read(Request pull, RemotingJson body) {
    RemotingJson properties = body.object("properties");
    RemotingJson table = body.has("mqTable") ? body.object("mqTable") : new RemotingJson();
    // C++ writes the offset as a text, and -1 without a sign.
    Predicate<MessageQueue> hasOffset =
        queue -> table.object(queue).findScalar("commitOffset").orElse("").matches("\\d{1,19}");
    return new ConsumerReport(
        kind(properties),
        Long.parseLong(properties.text("PROP_CONSUMER_START_TIMESTAMP")),
        ids(pull, table, hasOffset),
        ids(pull, table, hasOffset.negate()));
  }

  /** Only Java lists its settings. Others are asked if their heartbeat is of a broadcast. */
  private static Kind kind(RemotingJson properties) {
    if (properties.findText("messageModel").filter("CLUSTERING"::equals).isPresent()) {
      return Kind.OTHER;
    }
    if (properties.findText("PROP_CONSUME_TYPE").filter("CONSUME_ACTIVELY"::equals).isEmpty()) {
      return Kind.BROADCAST_PUSH;
    }
    return properties.has("autoCommit") ? Kind.BROADCAST_LITE_PULL : Kind.OTHER;
  }

  private static BitSet ids(Request pull, RemotingJson table, Predicate<MessageQueue> wanted) {
    var ids = new BitSet();
    table.queues().stream()
        .filter(queue -> queue.topic().equals(pull.text("topic")))
        .filter(queue -> queue.brokerName().equals(BrokerNames.FIRST))
        .filter(queue -> queue.queueId() >= 0 && queue.queueId() < TopicLayout.MAX_QUEUES)
        .filter(wanted)
        .forEach(queue -> ids.set(queue.queueId()));
    return ids;
  }

  private static <T> CompletableFuture<Optional<T>> call(
      Request pull,
      RequestCode code,
      Map<String, String> fields,
      Duration timeout,
      Function<RemotingJson, T> read) {
    return pull.connection()
        .call(code, fields, ByteString.EMPTY, timeout)
        .thenApply(answer ->
            Optional.of(answer)
                .filter(it -> it.is(ResponseCode.SUCCESS))
                .map(it -> read.apply(RemotingJson.parse(it.body()))))
        .exceptionally(failure -> Optional.empty());
  }
}
