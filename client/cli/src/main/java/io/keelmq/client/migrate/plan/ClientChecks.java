package io.keelmq.client.migrate.plan;

import io.keelmq.client.migrate.rocketmq.Consumers;
import io.keelmq.client.migrate.rocketmq.Rocketmq;
import io.keelmq.client.migrate.rocketmq.Tables;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.remoting.RequestCode;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * Examines the clients that are connected to RocketMQ, and how its brokers treat their groups.
 *
 * @param here the settings of each broker of KeelMQ
 */
record ClientChecks(Rocketmq source, List<Map<String, String>> here, Draft draft) {
  private static final int GET_REQUEST_MODES = 402;

  /** Version 4.5.0, the last that uses the broker's port minus 2 by default. */
  private static final int LAST_WITH_VIP_PORT = 313;

  private static final Set<String> TESTED_LANGUAGES = Set.of("JAVA", "GO", "CPP", "PYTHON");

  void run(List<SourceBroker> brokers) throws IOException {
    List<String> withHeartbeats =
        brokers.stream().filter(SourceBroker::hasProxyHeartbeats).map(SourceBroker::name).toList();
    Map<String, Consumers> behindProxies =
        draft
            .examine("consumers behind proxies", () -> source.proxyConsumers(withHeartbeats))
            .orElse(Map.of());
    // The other checks are about Remoting clients, and most of these use gRPC.
    behindProxies.forEach((group, consumers) -> checkBroadcast("group " + group, consumers));
    for (var group : SourceBroker.having(brokers, SourceBroker::groups).entrySet()) {
      if (!draft
              .examine("consumers", () -> checkGroup(group.getKey(), group.getValue()))
              .orElse(true)
          && !behindProxies.containsKey(group.getKey())) {
        draft.report(Difference.NOT_CONNECTED, "group " + group.getKey(), "");
      }
    }
    for (SourceBroker broker : brokers) {
      table(
              broker,
              RequestCode.LIST_ALL_PRODUCERS.number(),
              "producers",
              "data",
              (all, group) -> all.objects(group).stream().map(Consumers.Client::of).toList())
          .forEach((group, clients) ->
              clients.forEach(client -> checkClient("producer group " + group, client)));
      table(
              broker,
              GET_REQUEST_MODES,
              "POP modes",
              "messageRequestModeMap",
              (all, topic) -> Tables.objects(all, topic, mode -> mode.text("mode").equals("POP")))
          .forEach((topic, groups) ->
              marked(groups)
                  .forEach(group ->
                      draft.report(Difference.POP_MODE, "group " + group, "topic " + topic)));
      table(
              broker,
              RequestCode.GET_GROUP_CONFIGS.number(),
              "groups",
              "forbiddenTable",
              (all, group) -> Tables.read(all, group, (bits, topic) -> bits.number(topic) != 0))
          .forEach((group, topics) ->
              marked(topics)
                  .forEach(topic ->
                      draft.report(
                          Difference.PERMISSION,
                          "group " + group,
                          "it may not read topic " + topic)));
    }
  }

  /** Returns whether a consumer is connected. */
  private boolean checkGroup(String group, List<SourceBroker> brokers) throws IOException {
    boolean connected = false;
    for (SourceBroker broker : brokers) {
      Optional<Consumers> consumers = source.consumers(broker.name(), group);
      consumers.ifPresent(found -> checkConsumers("group " + group, found));
      connected |= consumers.isPresent();
    }
    return connected;
  }

  private void checkConsumers(String subject, Consumers consumers) {
    checkBroadcast(subject, consumers);
    if (!consumers.broadcasting() && consumers.consumeType().equals("CONSUME_ACTIVELY")) {
      draft.report(
          Difference.OWN_OFFSETS,
          subject,
          "it pulls; offsets that it commits to the broker need nothing");
    }
    consumers.subscriptions().stream()
        .filter(Consumers.Subscription::filterClass)
        .forEach(each ->
            draft.report(
                Difference.UNSUPPORTED, subject, "a filter class on topic " + each.topic()));
    consumers.clients().forEach(client -> checkClient(subject, client));
  }

  private void checkBroadcast(String subject, Consumers consumers) {
    if (consumers.broadcasting()) {
      draft.report(
          Difference.OWN_OFFSETS,
          subject,
          "it broadcasts; without offsets, consumeFromWhere decides where it starts");
    }
  }

  private void checkClient(String subject, Consumers.Client client) {
    if (!TESTED_LANGUAGES.contains(client.language())) {
      draft.report(Difference.UNTESTED_CLIENT, subject, client.language());
    } else if (client.language().equals("JAVA")
        && client.version() <= LAST_WITH_VIP_PORT
        && here.stream().anyMatch(ClientChecks::lacksVipPort)) {
      draft.report(
          Difference.SETTING, subject, "set remoting.vip.port=on for its Java clients up to 4.5.0");
    }
  }

  private static boolean lacksVipPort(Map<String, String> settings) {
    return "off".equals(settings.get("remoting.vip.port"))
        && settings.getOrDefault("remoting.port", "0").equals("0");
  }

  private <T> Map<String, T> table(
      SourceBroker broker,
      int request,
      String subject,
      String member,
      BiFunction<RemotingJson, String, T> reader)
      throws IOException {
    return draft
        .examine(
            subject,
            () ->
                source
                    .ask(broker.name(), request, Map.of())
                    .json(json -> Tables.read(json, member, reader)))
        .orElse(Map.of());
  }

  private static Stream<String> marked(Map<String, Boolean> marks) {
    return marks.keySet().stream().filter(marks::get);
  }
}
