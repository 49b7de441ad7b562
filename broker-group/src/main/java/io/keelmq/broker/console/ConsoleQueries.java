package io.keelmq.broker.console;

import io.keelmq.client.ClusterStatus;
import io.keelmq.client.Inspector;
import io.keelmq.client.KeelClient;
import io.keelmq.client.doctor.Examination;
import io.keelmq.client.doctor.NetworkEyes;
import io.keelmq.common.Durations;
import io.keelmq.common.Sizes;
import io.keelmq.common.Times;
import io.keelmq.edge.Users;
import io.keelmq.v1.FindMessagesRequest;
import io.keelmq.v1.FoundMessage;
import io.keelmq.v1.GroupReplica;
import java.time.InstantSource;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;

/** The calls of the console that change nothing. Thread-safe; they block. */
final class ConsoleQueries {
  /** An examination reads the metrics of all brokers, so open pages share it. */
  private static final long EXAMINATION_MILLIS = 2_000;

  private final Supplier<KeelClient> client;
  private final Users users;
  private final InstantSource wall;

  // Guarded by this.
  private Examination examination;
  private long examinedMillis;

  ConsoleQueries(Supplier<KeelClient> client, Users users, InstantSource wall) {
    this.client = client;
    this.users = users;
    this.wall = wall;
  }

  Map<String, Function<Arguments, Object>> byName() {
    return Map.of(
        "activity", given -> inspector().activity(given.text("samples").equals("true")),
        "health", given -> health(),
        "topic", given -> client.get().admin().describeTopic(given.text("topic")),
        "group", given -> client.get().admin().describeConsumerGroup(given.text("group")),
        "find",
            given ->
                inspector().find(given.read("search", FindMessagesRequest.newBuilder()).build()),
        "explain",
            given -> inspector().explain(given.read("found", FoundMessage.newBuilder()).build()),
        "parse", this::parse,
        "users", given -> users.accessKeys());
  }

  private Inspector inspector() {
    return client.get().inspector();
  }

  /** Forms take times and sizes as the command line does. Returns milliseconds or bytes. */
  private long parse(Arguments given) {
    String text = given.text("text");
    return switch (given.text("kind")) {
      case "size" ->
          Sizes.parse(text)
              .orElseThrow(() -> new HttpRefusal(400, text + ": expected a size such as 512MiB"));
      case "time" ->
          Times.parse(text, wall.instant(), ZoneId.of(given.text("zone"))).toEpochMilli();
      default ->
          Durations.parseOrSeconds(text)
              .orElseThrow(
                  () -> new HttpRefusal(400, text + ": expected a duration such as 30s or 3d"))
              .toMillis();
    };
  }

  private Map<String, Object> health() {
    Examination now = examine();
    ClusterStatus status = now.sight().status();
    var replicas = new ArrayList<Map<String, Object>>();
    for (ClusterStatus.GroupState group : status.groups()) {
      var missing = new TreeSet<>(group.members().stream().map(GroupReplica::getNode).toList());
      for (ClusterStatus.ReplicaState replica : group.replicas()) {
        missing.remove(replica.route().getNode());
        var row = new HashMap<>(row(group, replica.route().getNode()));
        replica.status().ifPresent(its -> row.put("status", its));
        Optional.ofNullable(now.sight().pages().get(replica.route().getOpsAddress()))
            .ifPresent(
                page -> page.diskFreeBytes().ifPresent(bytes -> row.put("diskFreeBytes", bytes)));
        replicas.add(row);
      }
      missing.forEach(node -> replicas.add(row(group, node)));
    }
    return Map.of(
        "findings",
        now.findings(),
        "replicas",
        replicas,
        "nameServers",
        status.nameServers().stream()
            .map(each -> Map.of("address", each.address(), "reachable", each.reachable()))
            .toList());
  }

  private static Map<String, Object> row(ClusterStatus.GroupState group, String node) {
    return Map.of("group", group.route().getBrokerGroup(), "node", node);
  }

  private synchronized Examination examine() {
    if (examination == null || Math.abs(wall.millis() - examinedMillis) > EXAMINATION_MILLIS) {
      examination = Examination.once(new NetworkEyes(client.get().admin()::clusterStatus, wall));
      examinedMillis = wall.millis();
    }
    return examination;
  }
}
