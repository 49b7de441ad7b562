package io.keelmq.broker.simulation.clients;

import io.keelmq.broker.simulation.oracle.ModelTopic;
import io.keelmq.broker.simulation.oracle.Place;
import io.keelmq.broker.simulation.oracle.Sent;
import io.keelmq.v1.Code;
import io.keelmq.v1.SendRequest;
import io.keelmq.v1.SendResponse;
import io.keelmq.v1.StreamsGrpc;
import java.util.ArrayDeque;
import java.util.OptionalInt;

/** Sends one message after the other with the call {@code Send}, without knowing broker groups. */
public final class Sender implements Producer {

  private final Client client;
  private final String name;
  private final ModelTopic topic;
  private final OptionalInt queue;
  private final String messageGroup;
  private final ArrayDeque<Sent> waiting = new ArrayDeque<>();

  /**
   * @param queue empty: the broker chooses
   * @param messageGroup of all its messages; empty for none
   */
  public Sender(
      Client client, String name, ModelTopic topic, OptionalInt queue, String messageGroup) {
    this.client = client;
    this.name = name;
    this.topic = topic;
    this.queue = queue;
    this.messageGroup = messageGroup;
  }

  @Override
  public void send(int count) {
    boolean idle = waiting.isEmpty();
    for (int i = 0; i < count; i++) {
      waiting.add(client.model().send(topic, messageGroup));
    }
    if (idle) {
      sendOldest();
    }
  }

  /** Sends one message, and returns it. */
  public Sent sendOne() {
    send(1);
    return waiting.getLast();
  }

  private void sendOldest() {
    if (waiting.isEmpty()) {
      return;
    }
    var request =
        SendRequest.newBuilder()
            .setClientId(name)
            .setTopic(topic.name())
            .setMessage(waiting.element().toMessage());
    queue.ifPresent(request::setQueue);
    client.call(
        client.anyBroker(),
        StreamsGrpc.getSendMethod(),
        request.build(),
        responses -> acknowledged(responses.get(0)),
        error -> {
          client.check(name, error, Code.QUEUE_MOVED);
          client.soon(this::sendOldest);
        });
  }

  private void acknowledged(SendResponse response) {
    client
        .model()
        .acknowledged(waiting.remove(), new Place(response.getQueue(), response.getOffset()));
    sendOldest();
  }
}
