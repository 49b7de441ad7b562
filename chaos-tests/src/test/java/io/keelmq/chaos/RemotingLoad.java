package io.keelmq.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.keelmq.client.Admin;
import io.keelmq.local.Node;
import io.keelmq.remoting.BrokerNames;
import io.keelmq.remoting.MessageQueue;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.remoting.RequestCode;
import io.keelmq.remoting.ResponseCode;
import io.keelmq.route.TopicLayout;
import io.keelmq.testing.Progress;
import io.keelmq.testing.RemotingTestClient;
import io.keelmq.testing.RemotingTestClient.Received;
import io.keelmq.v1.Deduplication;
import io.keelmq.v1.Topic;
import io.keelmq.v1.TopicType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * A Remoting producer and an orderly consumer of a topic with one open queue. The consumer is
 * slower, and knows only queue 0, so it depends on offsets that continue after a move. For one
 * thread.
 */
final class RemotingLoad implements AutoCloseable {

  private static final String TOPIC = "remote";
  private static final String GROUP = "orderly";
  private static final Duration SILENCE = Duration.ofSeconds(10);
  private static final Set<Integer> ANSWERS =
      Set.of(
          ResponseCode.SUCCESS.number(),
          ResponseCode.NOTHING_NEW.number(),
          ResponseCode.NOTHING_MATCHED.number());

  private final Admin admin;
  private final RemotingTestClient client;

  private final List<Integer> consumed = new ArrayList<>();
  private String nextOffset = "0";
  private int sent;

  RemotingLoad(Admin admin, Node broker) {
    this.admin = admin;
    admin.createTopic(
        Topic.newBuilder()
            .setTopic(TOPIC)
            .setType(TopicType.NORMAL)
            .setQueues(1)
            .setDeduplication(Deduplication.DEDUPLICATION_ON)
            .build(),
        List.of("g0"));
    try {
      var socket = new Socket(InetAddress.getLoopbackAddress(), broker.clientPort());
      client = new RemotingTestClient(socket);
      socket.setSoTimeout((int) SILENCE.toMillis());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    send();
  }

  void moveTo(String group) {
    admin.alterTopic(
        TOPIC, OptionalInt.empty(), Optional.empty(), OptionalLong.empty(), List.of(group));
  }

  /** Sends and consumes until a message has gone to a broker group that the test waits for. */
  void runUntil(Predicate<String> isWanted) {
    Progress.untilTrue(
        () -> {
          send();
          long offset = send();
          consume(1);
          TopicLayout layout = layout();
          return layout
              .groupOf(layout.chains().get(0).at(offset).queue())
              .filter(isWanted)
              .isPresent();
        },
        this::layout);
  }

  /** Consumes the rest. A send that was repeated comes once. */
  void assertConsumedInOrder() {
    Progress.untilTrue(() -> consume(32) && consumed.contains(sent - 1), () -> consumed);
    assertEquals(IntStream.range(0, sent).boxed().toList(), consumed);
  }

  @Override
  public void close() {
    client.close();
  }

  /** Returns the offset of the message. */
  private long send() {
    var fields =
        Map.of(
            "producerGroup",
            "p",
            "topic",
            TOPIC,
            "queueId",
            "0",
            "properties",
            "UNIQ_KEY\1" + sent);
    var receipts = new ArrayList<Received>();
    Progress.untilTrue(
        () -> {
          ask(RequestCode.SEND, fields, ByteString.copyFromUtf8(Integer.toString(sent)))
              .ifPresent(receipts::add);
          return !receipts.isEmpty();
        },
        () -> "no receipt for message " + sent);
    sent++;
    assertEquals("0", receipts.get(0).field("queueId"));
    return Long.parseLong(receipts.get(0).field("queueOffset"));
  }

  /** Returns false if the lock or the commit has failed. */
  private boolean consume(int most) {
    if (!lock()) {
      return false;
    }
    pull(most);
    return ask(RequestCode.SET_OFFSET, fields("commitOffset"), ByteString.EMPTY).isPresent();
  }

  private boolean lock() {
    RemotingJson body =
        new RemotingJson()
            .put("consumerGroup", GROUP)
            .put("clientId", "c")
            .put("mqSet", List.of(new MessageQueue(TOPIC, BrokerNames.FIRST, 0)));
    return ask(RequestCode.LOCK_QUEUES, Map.of(), body.bytes())
        .filter(answer -> answer.text().contains(TOPIC))
        .isPresent();
  }

  private void pull(int most) {
    Map<String, String> fields = fields("queueOffset");
    fields.putAll(Map.of("maxMsgNums", Integer.toString(most), "sysFlag", "4"));
    Optional<Received> answer = ask(RequestCode.PULL, fields, ByteString.EMPTY);
    byte[] bytes = answer.map(Received::body).orElse(new byte[0]);
    ByteBuffer in = ByteBuffer.wrap(bytes);
    for (int at = 0; at < bytes.length; at += in.getInt(at)) {
      consumed.add(Integer.parseInt(new String(bytes, at + 88, in.getInt(at + 84), UTF_8)));
    }
    answer.ifPresent(pulled -> nextOffset = pulled.field("nextBeginOffset"));
  }

  private Map<String, String> fields(String offsetField) {
    return new HashMap<>(
        Map.of("consumerGroup", GROUP, "topic", TOPIC, "queueId", "0", offsetField, nextOffset));
  }

  /** Empty where a client tries again: a consumer after any failure, a producer after some. */
  private Optional<Received> ask(RequestCode code, Map<String, String> fields, ByteString body) {
    Received answer;
    try {
      answer = client.call(code.number(), fields, body.toByteArray());
    } catch (UncheckedIOException e) {
      if (e.getCause() instanceof SocketTimeoutException) {
        return Optional.empty();
      }
      throw e;
    }
    if (ANSWERS.contains(answer.code())) {
      return Optional.of(answer);
    }
    assertTrue(
        code != RequestCode.SEND || answer.code() == ResponseCode.NOT_AVAILABLE.number(),
        answer::toString);
    return Optional.empty();
  }

  private TopicLayout layout() {
    return TopicLayout.of(admin.describeTopic(TOPIC), "g0");
  }
}
