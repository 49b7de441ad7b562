package io.keelmq.chaos.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.StartAt;
import io.keelmq.client.cli.CommandRun;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.testing.Progress;
import io.keelmq.v1.ReplicaStatus;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The steps that the tests of backups with an archive share. Stateless. */
final class Backups {
  static final Duration DEADLINE = Duration.ofMinutes(2);

  /** Brokers free disk space only when they gain 16 MiB. */
  static final int FILLERS = 40;

  private static final int FILLER_BYTES = 500_000;

  private Backups() {}

  static KeelClient connect(LocalCluster cluster) {
    return KeelClient.builder().endpoints(cluster.endpoints()).callTimeout(DEADLINE).build();
  }

  static CommandRun keelmq(LocalCluster cluster, Object... words) {
    return keelmq(
        Stream.concat(
                Stream.of("--endpoints", cluster.endpoints(), "--timeout", "2m"), Stream.of(words))
            .toArray());
  }

  static CommandRun keelmq(Object... words) {
    return CommandRun.of(Stream.of(words).map(Object::toString).toList());
  }

  /** Writes the data folders of a cluster that has not started. */
  static CommandRun restore(Path backup, LocalCluster to, String... options) {
    var words = new ArrayList<Object>(List.of("backup", "restore", backup));
    words.add("--to=" + to.dataDir(to.brokers().getFirst()).getParent());
    for (Node node : to.brokers()) {
      words.add("--member=%s=%s,%s".formatted(node.id(), node.raft(), node.client()));
    }
    words.addAll(List.of(options));
    return keelmq(words.toArray());
  }

  static List<String> numbers(int from, int to) {
    return IntStream.range(from, to).mapToObj(Integer::toString).toList();
  }

  static void send(LocalCluster cluster, String topic, List<String> bodies) {
    try (var client = connect(cluster);
        var producer = client.producer().deliveryTimeout(DEADLINE).open()) {
      bodies.forEach(body -> producer.sendSync(OutgoingMessage.builder(topic).body(body).build()));
    }
  }

  /**
   * Sends the numbers below {@link #FILLERS} to {@code orders}, each before a large message to
   * {@code filler}. So each object has both topics, and is rewritten when {@code filler} is
   * deleted. Returns when the first of them are on no disk.
   *
   * @param group the broker group that has both topics
   */
  static void fillAndArchive(LocalCluster cluster, String group) {
    try (var client = connect(cluster);
        var producer = client.producer().deliveryTimeout(DEADLINE).open()) {
      long before =
          replicas(client, group).mapToLong(ReplicaStatus::getAppliedIndex).max().orElseThrow();
      for (String number : numbers(0, FILLERS)) {
        producer.sendSync(OutgoingMessage.builder("orders").body(number).build());
        producer.sendSync(
            OutgoingMessage.builder("filler").body(number + " ".repeat(FILLER_BYTES)).build());
      }
      Progress.until(
          () -> replicas(client, group).toList(),
          all ->
              !all.isEmpty()
                  && all.stream()
                      .allMatch(its ->
                          its.getLogFirstIndex() > before + FILLERS
                              && its.getArchive().getBodyBytes() > FILLERS * FILLER_BYTES));
    }
  }

  /** Reads the numbers in a topic with one queue, until it has this many. */
  static List<String> read(LocalCluster cluster, String topic, int count) {
    var bodies = new ArrayList<String>();
    try (var client = connect(cluster);
        var reader = client.reader(topic).from(StartAt.earliest()).open()) {
      Progress.untilTrue(
          () -> {
            reader.poll(Duration.ofMillis(100)).stream()
                .map(message -> StandardCharsets.UTF_8.decode(message.body()).toString().strip())
                .filter(body -> body.matches("[0-9]+"))
                .forEach(bodies::add);
            return bodies.size() >= count;
          },
          bodies::size);
    }
    return bodies;
  }

  /** The objects that have messages. */
  static List<String> objects(LocalCluster cluster, String group) {
    return listed(cluster, group).map(object -> object.get("name").getAsString()).toList();
  }

  static String largestObject(LocalCluster cluster, String group) {
    return listed(cluster, group)
        .max(Comparator.comparingLong(its -> its.get("body_bytes").getAsLong()))
        .orElseThrow()
        .get("name")
        .getAsString();
  }

  /**
   * Returns when the first group has deleted an object that was retired after this call, and that
   * no backup has. So it would have deleted those that were retired earlier too.
   */
  static void awaitGrace(LocalCluster cluster, Predicate<String> isInStore) {
    String topic = "brief";
    List<String> before = objects(cluster, "g0");
    keelmq(cluster, "topic", "create", topic, "--queues", "1", "--groups", "g0").succeeded();
    send(cluster, topic, List.of(" ".repeat(FILLER_BYTES)));
    String object =
        Progress.until(
                () ->
                    listed(cluster, "g0")
                        .filter(its ->
                            its.get("body_bytes").getAsLong() >= FILLER_BYTES
                                && !before.contains(its.get("name").getAsString()))
                        .findAny(),
                Optional::isPresent)
            .orElseThrow()
            .get("name")
            .getAsString();
    keelmq(cluster, "topic", "delete", topic, "--yes").succeeded();
    Progress.until(() -> isInStore.test(object), exists -> !exists);
  }

  static void awaitOwnObjects(LocalCluster cluster) {
    Progress.until(
        () -> keelmq(cluster, "archive", "list", "-o", "json").succeeded().toString(),
        objects -> !objects.contains("\"inherited\":true"));
  }

  /** Checks the exit code, and that output or errors have these parts. */
  static void assertPrints(int exitCode, CommandRun run, String... parts) {
    assertEquals(exitCode, run.exitCode(), run::toString);
    for (String part : parts) {
      assertTrue(run.toString().contains(part), () -> part + " is not in " + run);
    }
  }

  private static Stream<JsonObject> listed(LocalCluster cluster, String group) {
    return keelmq(cluster, "archive", "list", "-o", "json", "--group", group).succeeded().stream()
        .map(line -> JsonParser.parseString(line).getAsJsonObject());
  }

  private static Stream<ReplicaStatus> replicas(KeelClient client, String group) {
    return client.admin().clusterStatus().groups().stream()
        .flatMap(state -> state.replicas().stream())
        .flatMap(replica -> replica.status().stream())
        .filter(status -> status.getBrokerGroup().equals(group));
  }
}
