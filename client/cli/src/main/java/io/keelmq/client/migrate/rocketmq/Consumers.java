package io.keelmq.client.migrate.rocketmq;

import io.keelmq.remoting.RemotingJson;
import java.util.List;
import java.util.stream.Stream;

/**
 * The consumers of a group that are connected to one broker of RocketMQ, or to its proxies.
 *
 * @param consumeType {@code CONSUME_PASSIVELY} (push), {@code CONSUME_ACTIVELY} (pull) or {@code
 *     CONSUME_POP}
 */
public record Consumers(
    List<Client> clients,
    boolean broadcasting,
    String consumeType,
    List<Subscription> subscriptions) {
  /**
   * @param version the position in RocketMQ's list of its versions
   */
  public record Client(String id, String language, int version) {
    public static Client of(RemotingJson json) {
      return new Client(
          json.findText("clientId").orElse(""),
          json.findScalar("language").orElse(""),
          json.smallNumber("version"));
    }
  }

  public record Subscription(String topic, String expression, boolean filterClass) {
    private static Subscription of(RemotingJson json) {
      return new Subscription(
          json.text("topic"),
          json.findText("subString").orElse("*"),
          json.isTrue("classFilterMode"));
    }
  }

  static Consumers of(RemotingJson json) {
    return of(
        json,
        json.objects("connectionSet"),
        List.copyOf(Tables.objects(json, "subscriptionTable", Subscription::of).values()));
  }

  /** The one consumer whose heartbeat a proxy has forwarded. */
  static Consumers ofHeartbeat(RemotingJson json) {
    return of(
        json,
        List.of(json),
        json.objects("subscriptionDataSet").stream().map(Subscription::of).toList());
  }

  /** These consumers and further ones of the same group. */
  Consumers and(Consumers others) {
    return new Consumers(
        Stream.concat(clients.stream(), others.clients.stream()).toList(),
        broadcasting && others.broadcasting,
        consumeType,
        Stream.concat(subscriptions.stream(), others.subscriptions.stream()).distinct().toList());
  }

  private static Consumers of(
      RemotingJson json, List<RemotingJson> clients, List<Subscription> subscriptions) {
    return new Consumers(
        clients.stream().map(Client::of).toList(),
        json.findText("messageModel").orElse("").equals("BROADCASTING"),
        json.findText("consumeType").orElse(""),
        subscriptions);
  }
}
