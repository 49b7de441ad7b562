package io.keelmq.broker.simulation.clients;

import io.keelmq.broker.serve.remoting.message.ReadMessage;
import io.keelmq.broker.simulation.cluster.RemotingSocket;
import io.keelmq.broker.simulation.oracle.Subscription;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.RequestCode;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Like Java's Remoting push consumer in POP mode. It renews no lease, and drops expired messages.
 */
final class PopPrefetcher implements Prefetcher {
  /** The client's {@code popThresholdForQueue}. */
  private static final int MAX_WAITING = 96;

  private static final Duration TIMEOUT = Duration.ofSeconds(8);

  private final Client client;
  private final Subscription group;
  private final Duration invisible;
  private final int port;
  private final long startedMillis;
  private RemotingSocket socket;
  private int waiting;

  /**
   * @param port stands for a client id that a restart does not change
   */
  PopPrefetcher(Client client, int port, Subscription group, Duration invisible) {
    this.client = client;
    this.group = group;
    this.invisible = invisible;
    this.port = port;
    this.startedMillis = client.world().wallClock().toEpochMilli();
    this.socket = connect();
  }

  @Override
  public void start(Consumer<Fetched> fetched) {
    if (waiting > MAX_WAITING) {
      client.soon(() -> start(fetched));
      return;
    }
    Map<String, String> fields =
        Map.of(
            "maxMsgNums",
            "32",
            "invisibleTime",
            Long.toString(invisible.toMillis()),
            "pollTime",
            "5000",
            "initMode",
            "0");
    ask(
        RequestCode.POP,
        fields,
        answer -> {
          long untilNanos = client.world().nowNanos() + invisible.toNanos();
          for (ReadMessage read : ReadMessage.all(answer.body())) {
            waiting++;
            String checkpoint = read.properties().get("POP_CK");
            fetched.accept(
                new Fetched(
                    client.model().find(read.body()),
                    untilNanos,
                    success -> answer(checkpoint, success)));
          }
          client.within(answer.body().isEmpty() ? 200 : 1, () -> start(fetched));
        });
  }

  @Override
  public void finished() {
    waiting--;
  }

  @Override
  public void died() {
    socket.close();
  }

  private void answer(String checkpoint, boolean success) {
    ask(
        success ? RequestCode.ACKNOWLEDGE : RequestCode.CHANGE_INVISIBLE_TIME,
        Map.of("extraInfo", checkpoint, "invisibleTime", "1000"),
        answer -> {});
  }

  private RemotingSocket connect() {
    return client.connect().asJava().ofProcess(port, startedMillis);
  }

  private void ask(RequestCode code, Map<String, String> more, Consumer<Answer> done) {
    socket = socket.isOpen() ? socket : connect();
    socket.ask(code, PopConsumer.fields(group, more), TIMEOUT, done);
  }
}
