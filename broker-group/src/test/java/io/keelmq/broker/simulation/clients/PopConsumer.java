package io.keelmq.broker.simulation.clients;

import io.keelmq.broker.serve.polls.ReceiptHandle;
import io.keelmq.broker.serve.remoting.message.ReadMessage;
import io.keelmq.broker.simulation.cluster.RemotingSocket;
import io.keelmq.broker.simulation.oracle.Place;
import io.keelmq.broker.simulation.oracle.Received;
import io.keelmq.broker.simulation.oracle.Sent;
import io.keelmq.broker.simulation.oracle.Subscription;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.RequestCode;
import io.keelmq.remoting.ResponseCode;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** A POP consumer of the Remoting protocol. Like Java's, it never repeats a settlement. */
public final class PopConsumer implements Member {
  private static final Duration TIMEOUT = Duration.ofSeconds(8);
  private static final List<ResponseCode> HARMLESS =
      List.of(
          ResponseCode.SUCCESS,
          ResponseCode.NOTHING_POPPED,
          ResponseCode.NO_MESSAGE,
          ResponseCode.NOT_AVAILABLE);

  /** A pop without a leader is empty too. So many of them take longer than all faults of a run. */
  private static final int EMPTY_POPS_TO_START = 6;

  private final Client client;
  private final String name;
  private final Subscription group;
  private Optional<RemotingSocket> socket = Optional.empty();
  private String tags = "*";
  private boolean joined;
  private boolean popping;
  private int pops;
  private int emptyPops;

  public PopConsumer(Client client, String name, Subscription group) {
    this.client = client;
    this.name = name;
    this.group = group;
  }

  /** Joins with a filter. */
  public void joinFor(String wantedTags) {
    tags = wantedTags;
    join();
  }

  @Override
  public void join() {
    joined = true;
    client.model().requested(group);
    if (!popping) {
      pop();
    }
  }

  @Override
  public void leave() {
    joined = false;
    socket.ifPresent(RemotingSocket::close);
  }

  private void pop() {
    popping = joined;
    if (joined) {
      String most = Integer.toString(client.world().between(1, 32));
      // Once a group has started, a pop from the latest message must not skip anything.
      String start = group.settings().fromLatest() || group.hasStarted() ? "1" : "0";
      ask(
          RequestCode.POP,
          Map.of(
              "maxMsgNums",
              most,
              "invisibleTime",
              "10000",
              "pollTime",
              "5000",
              "initMode",
              start,
              "exp",
              tags),
          answer -> {
            emptyPops += answer.is(ResponseCode.NOTHING_POPPED) ? 1 : 0;
            if (answer.is(ResponseCode.SUCCESS) || emptyPops >= EMPTY_POPS_TO_START) {
              client.model().started(group);
            }
            ReadMessage.all(answer.body()).forEach(this::process);
            client.soon(this::pop);
          });
    }
  }

  private void process(ReadMessage read) {
    Sent message = client.model().find(read.body());
    String checkpoint = read.properties().get("POP_CK");
    // The model knows the queues themselves, and not their chains.
    ReceiptHandle handle = ReceiptHandle.parse(checkpoint.split(" ", -1)[8]).orElseThrow();
    var place = new Place(handle.lease().queue(), handle.offset());
    int attempt = read.reconsumeTimes() + 1;
    group.gotBy(name, message);
    client
        .model()
        .received(new Received(group, name + "-" + ++pops, attempt, Map.of(message, place)));
    if (client.world().chance(0.05)) {
      ask(
          RequestCode.CHANGE_INVISIBLE_TIME,
          Map.of("extraInfo", checkpoint, "invisibleTime", "1000"),
          answer -> {});
    } else if (!Work.process(client.model(), group, List.of(message)).isEmpty()) {
      ask(
          RequestCode.ACKNOWLEDGE,
          Map.of("extraInfo", checkpoint),
          answer -> {
            if (answer.is(ResponseCode.SUCCESS)) {
              client.model().settled(group, message, attempt);
            }
          });
    }
  }

  static Map<String, String> fields(Subscription group, Map<String, String> more) {
    var fields = new HashMap<>(more);
    fields.put("consumerGroup", group.consumerGroup());
    fields.put("topic", group.topic().name());
    return fields;
  }

  private void ask(RequestCode code, Map<String, String> more, Consumer<Answer> done) {
    socket = socket.filter(RemotingSocket::isOpen).or(() -> Optional.of(client.connect().asJava()));
    socket
        .orElseThrow()
        .ask(
            code,
            fields(group, more),
            TIMEOUT,
            answer -> {
              if (!answer.isSilence() && HARMLESS.stream().noneMatch(answer::is)) {
                client.model().failed(name, answer.code() + ": " + answer.remark());
              }
              done.accept(answer);
            });
  }
}
