package io.keelmq.broker.simulation.clients;

import com.google.protobuf.ByteString;
import io.keelmq.broker.simulation.cluster.RemotingSocket;
import io.keelmq.broker.simulation.oracle.Place;
import io.keelmq.broker.simulation.oracle.Received;
import io.keelmq.broker.simulation.oracle.Sent;
import io.keelmq.broker.simulation.oracle.Subscription;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.RequestCode;
import io.keelmq.remoting.ResponseCode;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * A clustering push consumer of the Remoting protocol, with the habits that can skip messages. It
 * takes its queues one by one, replaces its connection after a timeout, goes to another broker and
 * back, and may end without a commit.
 */
public final class RemotingConsumer implements Member {
  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  private static final Duration PULL_WAIT = Duration.ofSeconds(4);
  private static final long ROUND_MILLIS = 2_000;
  private static final long NO_OFFSET = -1;

  // The places of fields in a stored message.
  private static final int OFFSET_AT = 20;
  private static final int BODY_SIZE_AT = 84;

  private final Client client;
  private final Subscription group;

  /** The C++ client takes a timeout for "no offset". Java's asks again. */
  private final boolean fallsBack;

  /** What it commits for the queues that it has taken. */
  private final Map<Integer, Long> offsets = new TreeMap<>();

  private RemotingSocket socket;

  /** The connection that it has left open at its previous broker. */
  private Optional<RemotingSocket> previous = Optional.empty();

  private boolean joined;

  /** Rises when it leaves, so that the work of that life ends. */
  private int life;

  public RemotingConsumer(Client client, Subscription group) {
    this.client = client;
    this.group = group;
    this.fallsBack = client.world().chance(0.7);
  }

  @Override
  public void join() {
    if (!joined) {
      joined = true;
      client.model().requested(group);
      socket = client.connect();
      previous.ifPresent(closed -> closed.like(socket));
      round();
    }
  }

  @Override
  public void leave() {
    if (joined) {
      if (client.world().chance(0.5)) {
        commit();
      }
      joined = false;
      life++;
      offsets.clear();
      socket.close();
      previous.ifPresent(RemotingSocket::close);
    }
  }

  private void round() {
    if (client.world().chance(0.1)) {
      RemotingSocket left = socket;
      socket = previous.orElseGet(() -> client.connect().like(left));
      previous = Optional.of(left);
    }
    commit();
    for (int id = 0; id < client.layout(group.topic()).chains().size(); id++) {
      if (!offsets.containsKey(id) && client.world().chance(0.5)) {
        take(id);
      }
    }
    later(this::round);
  }

  private void commit() {
    offsets.forEach((id, offset) -> {
      if (offset != NO_OFFSET) {
        socket().tell(RequestCode.SET_OFFSET, fields(id));
      }
    });
  }

  private void take(int id) {
    offsets.put(id, NO_OFFSET);
    ask(
        RequestCode.GET_OFFSET,
        fields(id),
        answer -> {
          if (!answer.equals(Answer.SILENCE)) {
            client.model().started(group);
          }
          if (answer.is(ResponseCode.SUCCESS)) {
            offsets.put(id, number(answer, "offset"));
            pull(id, offsets.get(id));
          } else if (answer.is(ResponseCode.NOT_FOUND) || fallsBack) {
            fallBack(id);
          } else {
            offsets.remove(id);
          }
        });
  }

  private void fallBack(int id) {
    if (!group.settings().fromLatest()) {
      pull(id, 0);
      return;
    }
    ask(
        RequestCode.GET_END_OFFSET,
        fields(id),
        answer -> {
          if (answer.is(ResponseCode.SUCCESS)) {
            pull(id, number(answer, "offset"));
          } else {
            offsets.remove(id);
          }
        });
  }

  private void pull(int id, long offset) {
    Map<String, String> fields = fields(id);
    fields.put("queueOffset", Long.toString(offset));
    fields.put("maxMsgNums", "32");
    fields.put("suspendTimeoutMillis", Long.toString(PULL_WAIT.toMillis()));
    // It may wait, has its filter, and perhaps a commit.
    fields.put("sysFlag", offsets.get(id) > 0 ? "7" : "6");
    ask(
        RequestCode.PULL,
        fields,
        answer -> {
          if (!answer.fields().containsKey("nextBeginOffset")) {
            later(() -> pull(id, offset));
            return;
          }
          client.model().started(group);
          long next = number(answer, "nextBeginOffset");
          offsets.put(id, next);
          process(id, answer.body());
          pull(id, next);
        });
  }

  private void process(int id, ByteString messages) {
    var places = new LinkedHashMap<Sent, Place>();
    ByteBuffer in = ByteBuffer.wrap(messages.toByteArray());
    for (int at = 0; at < in.limit(); at += in.getInt(at)) {
      int from = at + BODY_SIZE_AT + Integer.BYTES;
      Sent message =
          client.model().find(messages.substring(from, from + in.getInt(at + BODY_SIZE_AT)));
      places.put(message, new Place(id, in.getLong(at + OFFSET_AT)));
      offsets.put(id, in.getLong(at + OFFSET_AT) + 1);
    }
    client.model().received(new Received(group, "", 1, places));
    places.keySet().forEach(message -> client.model().processed(group, message));
  }

  private void ask(RequestCode code, Map<String, String> fields, Consumer<Answer> done) {
    int ofLife = life;
    RemotingSocket used = socket();
    used.ask(
        code,
        fields,
        code == RequestCode.PULL ? TIMEOUT.plus(PULL_WAIT) : TIMEOUT,
        answer -> {
          if (answer.equals(Answer.SILENCE) && client.world().chance(0.5)) {
            used.close();
          }
          if (ofLife == life) {
            done.accept(answer);
          }
        });
  }

  private RemotingSocket socket() {
    if (!socket.isOpen()) {
      socket = client.connect().like(socket);
    }
    return socket;
  }

  private void later(Runnable task) {
    int ofLife = life;
    client.within(
        ROUND_MILLIS,
        () -> {
          if (ofLife == life) {
            task.run();
          }
        });
  }

  private Map<String, String> fields(int id) {
    return new HashMap<>(
        Map.of(
            "consumerGroup",
            group.consumerGroup(),
            "topic",
            group.topic().name(),
            "queueId",
            Integer.toString(id),
            "commitOffset",
            Long.toString(offsets.get(id))));
  }

  private static long number(Answer answer, String field) {
    return Long.parseLong(answer.fields().get(field));
  }
}
