package io.keelmq.broker.simulation.clients;

import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.keelmq.broker.simulation.oracle.ModelTopic;
import io.keelmq.broker.simulation.oracle.Sent;
import io.keelmq.broker.simulation.oracle.TrueTimers;
import io.keelmq.broker.simulation.world.World;
import io.keelmq.common.TimerProperties;
import io.keelmq.v1.Code;
import io.keelmq.v1.EndTransactionRequest;
import io.keelmq.v1.Message;
import io.keelmq.v1.ReadBatch;
import io.keelmq.v1.ReadRequest;
import io.keelmq.v1.ReadResponse;
import io.keelmq.v1.SendRequest;
import io.keelmq.v1.StreamsGrpc;
import java.util.List;
import java.util.function.Consumer;

/**
 * Sets, replaces and cancels the timer of one key, also in transactions. Each send names another
 * queue and broker group, and each call is repeated until it is answered.
 */
public final class TimerUser {
  private static final int MAX_DELAY_MILLIS = 2_000;

  private final Client client;
  private final World world;
  private final ModelTopic topic;
  private final String key;
  private final TrueTimers check;
  private boolean busy;

  /**
   * @param key empty: it sends half messages that have only a delay
   */
  public TimerUser(Client client, ModelTopic topic, String key, TrueTimers check) {
    this.client = client;
    this.world = client.world();
    this.topic = topic;
    this.key = key;
    this.check = check;
  }

  public boolean isBusy() {
    return busy;
  }

  /** Begins the next change, unless one is under way. */
  public void change() {
    if (busy) {
      return;
    }
    busy = true;
    Sent sent = client.model().send(topic, "");
    boolean half = key.isEmpty() || world.chance(0.3);
    boolean cancels = !key.isEmpty() && world.chance(0.4);
    long delayMillis = cancels ? 0 : world.between(0, MAX_DELAY_MILLIS);
    long dueMillis = now() + delayMillis;
    Message.Builder message = sent.toMessage().toBuilder();
    var request =
        SendRequest.newBuilder().setClientId("user " + key).setTopic(topic.name()).setHalf(half);
    if (half) {
      message.putProperties(TimerProperties.DELAY, Long.toString(delayMillis));
    } else if (!cancels) {
      request.setDeliverAtMillis(dueMillis);
    }
    if (!key.isEmpty()) {
      message.putProperties(TimerProperties.KEY, key);
      message.putProperties(TimerProperties.CANCEL, Boolean.toString(cancels));
      if (world.chance(0.7)) {
        request.setQueue(world.between(0, client.trueLayout(topic).queues() - 1));
      }
    }
    call(
        StreamsGrpc.getSendMethod(),
        request.setMessage(message).build(),
        receipts -> {
          String id = receipts.get(0).getHeldId();
          if (half) {
            client.within(500, () -> decide(sent, cancels, delayMillis, id));
          } else {
            end(new TrueTimers.Change(sent, key, cancels, false, false, dueMillis, id, now()));
          }
        });
  }

  private void decide(Sent sent, boolean cancels, long delayMillis, String id) {
    boolean commit = world.chance(0.8);
    long dueMillis = now() + delayMillis;
    call(
        StreamsGrpc.getEndTransactionMethod(),
        EndTransactionRequest.newBuilder()
            .setTopic(topic.name())
            .setHeldId(id)
            .setCommit(commit)
            .build(),
        done ->
            end(new TrueTimers.Change(sent, key, cancels, true, !commit, dueMillis, id, now())));
  }

  private void end(TrueTimers.Change change) {
    check.answered(change);
    busy = false;
  }

  /** Reports the messages of the topic. */
  public void readTopic() {
    busy = true;
    client.call(
        client.anyBroker(),
        StreamsGrpc.getReadMethod(),
        ReadRequest.newBuilder().setTopic(topic.name()).build(),
        responses -> {
          responses.stream().map(ReadResponse::getBatch).forEach(this::report);
          busy = false;
        },
        error -> client.soon(this::readTopic));
  }

  private void report(ReadBatch batch) {
    for (Sent message : client.model().parse(batch.getRecords())) {
      check.found(message, batch.getStoreTimeMillis());
    }
  }

  private <Q, R> void call(MethodDescriptor<Q, R> method, Q request, Consumer<List<R>> done) {
    Channel broker =
        key.isEmpty() || world.chance(0.5)
            ? client.anyBroker()
            : client.anyBroker(world.pick(client.allGroups()));
    client.call(
        broker,
        method,
        request,
        done,
        error -> {
          client.check("user " + key, error, Code.QUEUE_MOVED);
          client.soon(() -> call(method, request, done));
        });
  }

  private long now() {
    return world.wallClock().toEpochMilli();
  }
}
