package io.keelmq.chaos.archive;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.keelmq.bench.load.Seaweed;
import io.keelmq.bench.load.Sends;
import io.keelmq.bench.load.Testbed;
import io.keelmq.broker.archive.ArchiveException;
import io.keelmq.broker.archive.ArchiveException.Kind;
import io.keelmq.broker.archive.ArchiveOptions;
import io.keelmq.broker.archive.ObjectStore;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.ReadMessage;
import io.keelmq.client.Reader;
import io.keelmq.client.RequestRejected;
import io.keelmq.client.StartAt;
import io.keelmq.client.cli.CommandRun;
import io.keelmq.local.Distribution;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.OpsProbe;
import io.keelmq.local.Sandbox;
import io.keelmq.server.Settings;
import io.keelmq.testing.Progress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.DoublePredicate;
import org.junit.jupiter.api.function.Executable;

/** The steps of {@link SeaweedTest}. The end of this program ends all servers. */
final class SeaweedRun {
  /** Each topic is read only once, so no broker has its messages in a cache. */
  private static final List<String> TOPICS = List.of("outage", "damage");

  private static final int FIRST_MESSAGES = 2_000;

  /** Brokers free disk space only when they gain 16 MiB. */
  private static final int LATER_MESSAGES = 10_000;

  private final Path folder;
  private final Seaweed seaweed;
  private final ObjectStore store;
  private final Testbed bed;
  private final LocalCluster cluster;
  private int sent;

  private SeaweedRun(Path folder, Seaweed seaweed) {
    this.folder = folder;
    this.seaweed = seaweed;
    var settings = new HashMap<>(seaweed.settings(Seaweed.PORT));
    store = open(settings);
    settings.putAll(Map.of("archive.after", "1s", "log.segment.bytes", "1MiB"));
    // The index of keys would read the topics before the test does.
    settings.put("index.cpu.percent", "0");
    bed =
        Testbed.create(
            Distribution.find(),
            options ->
                options.withBrokerSettings(settings).withBrokerJvm(Distribution.QUICK_START));
    cluster = bed.cluster();
  }

  public static void main(String[] arguments) throws Exception {
    if (!Sandbox.isInside()) {
      System.exit(Sandbox.run(SeaweedRun.class, List.of(arguments)));
    }
    Sandbox.endWithOutside();
    Path folder = Path.of(arguments[1]);
    try (var seaweed = Seaweed.create(Path.of(arguments[0]), folder.resolve("store"))) {
      new SeaweedRun(folder, seaweed).run();
    }
  }

  private void run() throws Exception {
    try (store;
        bed) {
      seaweed.start();
      theStoreKeepsItsContract();
      theStoreTakesLargeObjectsInParts();
      bed.start(1, Testbed.DEADLINE);
      try {
        sendsContinueWhileUploadsFail();
        oldReadsWaitForTheStore();
        aBadObjectIsReportedAndNotSkipped();
        for (Node broker : cluster.brokers()) {
          assertFalse(Files.readString(cluster.logFile(broker)).contains(Seaweed.SECRET));
        }
      } finally {
        bed.keepLogs(Optional.of(folder.resolve("logs")));
      }
    }
  }

  private void theStoreKeepsItsContract() throws IOException {
    for (String name : List.of("other/b", "other/a", "other/deeper/a", "other2/a")) {
      put(name, new byte[] {1, 2, 3, 4});
    }
    assertArrayEquals(new byte[] {2, 3}, store.get("other/a", 1, 2));
    assertEquals(List.of("other/a", "other/b"), names(""));
    assertEquals(List.of("other/b"), names("other/a"));
    assertEquals(List.of(), names("other/b"));
    assertFails(Kind.DAMAGED, () -> store.get("other/a", 2, 3));
    assertFails(Kind.DAMAGED, () -> store.get("other/a", 9, 3));

    store.delete("other/a");
    store.delete("other/a");
    assertFails(Kind.MISSING, () -> store.get("other/a", 0, 1));

    Path wrong = folder.resolve("wrong");
    Files.writeString(wrong, "AWS_ACCESS_KEY_ID=keelmq\nAWS_SECRET_ACCESS_KEY=wrong");
    var settings = new HashMap<>(seaweed.settings(Seaweed.PORT));
    settings.put("archive.s3.credentials", wrong.toString());
    try (ObjectStore refused = open(settings)) {
      assertFails(Kind.UNAVAILABLE, () -> refused.get("other/b", 0, 1));
    }
  }

  private void theStoreTakesLargeObjectsInParts() throws IOException {
    int partBytes = 5 << 20;
    var large = new byte[2 * partBytes + 1];
    new Random(1).nextBytes(large);
    put("large/a", large);
    assertEquals(large.length, store.size("large/a"));
    assertArrayEquals(
        Arrays.copyOfRange(large, partBytes - 2, partBytes + 2),
        store.get("large/a", partBytes - 2, 4));

    try (ObjectStore.Upload unfinished = store.upload("large/b")) {
      unfinished.write(large);
      assertEquals(List.of("large/a", "large/b.part"), store.list("large", ""));
      store.delete("large/b.part");
      assertEquals(List.of("large/a"), store.list("large", ""));
    }
  }

  private void sendsContinueWhileUploadsFail() {
    TOPICS.forEach(topic -> bed.client().admin().createTopic(topic, 1));
    sendToEach(FIRST_MESSAGES);
    double oldIndex = OpsProbe.metric(cluster.leader(), "keelmq_applied_index");
    awaitMetric("keelmq_archive_objects", objects -> objects > 0);

    seaweed.kill();
    sendToEach(LATER_MESSAGES);
    awaitMetric("keelmq_archive_unavailable", unavailable -> unavailable == 1);
    awaitMetric("keelmq_archive_lag_bytes", bytes -> bytes > 0);
    awaitFinding("ARCHIVE_UNAVAILABLE");

    seaweed.start();
    for (Node broker : cluster.brokers()) {
      Progress.until(
          () -> OpsProbe.metric(broker, "keelmq_log_first_index"), first -> first > oldIndex);
    }
    awaitMetric("keelmq_archive_unavailable", unavailable -> unavailable == 0);
    String status = String.join("\n", keelmq("cluster", "status").succeeded());
    assertTrue(status.contains("ARCHIVE_OF"), status);
  }

  private void oldReadsWaitForTheStore() {
    seaweed.kill();
    try (var old = new Replay("outage")) {
      old.readUntil(() -> anyBrokerHas("keelmq_archive_unavailable"));
      bed.client().admin().createTopic("recent", 1);
      send(List.of("recent"), 0, 10);
      try (var recent = new Replay("recent")) {
        recent.readUntil(() -> recent.next == 10);
      }
      assertEquals(0, old.next);

      seaweed.start();
      old.readUntil(() -> old.next == sent);
    }
  }

  private void aBadObjectIsReportedAndNotSkipped() throws IOException {
    List<String> objects = keelmq("archive", "list", "-o", "json").succeeded();
    JsonObject object = largestOf(objects.subList(1, 3));
    String name = object.get("name").getAsString();
    byte[] good = store.get(name, 0, object.get("bytes").getAsInt());
    keelmq("archive", "verify").succeeded();

    put(name, new byte[good.length]);
    try (var replay = new Replay("damage")) {
      String failure = replay.readToTheEnd().orElseThrow();
      assertTrue(failure.contains(name + " is damaged"), failure);
      assertTrue(replay.next < FIRST_MESSAGES, "the reader has passed the damaged object");
    }
    awaitFinding("ARCHIVE_DAMAGED");
    assertVerifyReports(name + " is damaged");
    store.delete(name);
    assertVerifyReports(name + " is missing");
    CommandRun read = keelmq("read", "--topic", "damage");
    assertNotEquals(0, read.exitCode());
    assertTrue(read.toString().contains("because archive object " + name), read::toString);

    put(name, good);
    // A broker remembers a failed fetch for a second.
    Progress.until(() -> failureOfReading("damage"), Optional::isEmpty);
    for (Node broker : cluster.brokers()) {
      keelmq("archive", "verify", "--node", broker.id()).succeeded();
    }
    assertFalse(anyBrokerHas("keelmq_archive_damaged_objects"));
  }

  private Optional<String> failureOfReading(String topic) {
    try (var replay = new Replay(topic)) {
      return replay.readToTheEnd();
    }
  }

  private void sendToEach(int count) {
    send(TOPICS, sent, count);
    sent += count;
  }

  private void send(List<String> topics, int first, int count) {
    new Sends(
            number ->
                OutgoingMessage.builder(topics.get((int) (number % topics.size())))
                    .body(body(first + number / topics.size()))
                    .build(),
            100,
            0,
            Testbed.DEADLINE)
        .fill(bed.client(), (long) count * topics.size());
  }

  /** A segment that was sealed by its age can be almost empty. */
  private static JsonObject largestOf(List<String> objects) {
    return objects.stream()
        .map(line -> JsonParser.parseString(line).getAsJsonObject())
        .max(Comparator.comparingLong(object -> object.get("bytes").getAsLong()))
        .orElseThrow();
  }

  private static String body(long offset) {
    return "{\"order\":%d,\"note\":\"%s\"}".formatted(offset, "anchor ".repeat(140));
  }

  private void awaitMetric(String name, DoublePredicate isDone) {
    Progress.untilDespite(
        RuntimeException.class, () -> OpsProbe.metric(cluster.leader(), name), isDone::test);
  }

  private boolean anyBrokerHas(String metric) {
    return cluster.brokers().stream().anyMatch(broker -> OpsProbe.metric(broker, metric) > 0);
  }

  private void awaitFinding(String kind) {
    Progress.until(
        () -> keelmq("doctor", "--pause", "1ms", "-o", "json").output().toString(),
        findings -> findings.contains(kind));
  }

  private void assertVerifyReports(String problem) {
    CommandRun run = keelmq("archive", "verify");
    assertEquals(1, run.exitCode(), run::toString);
    assertTrue(run.output().toString().contains(problem), run::toString);
  }

  private CommandRun keelmq(String... words) {
    return CommandRun.at(cluster.endpoints(), words);
  }

  private void put(String name, byte[] content) throws IOException {
    store.put(name, content);
  }

  private List<String> names(String after) throws IOException {
    return store.list("other", after);
  }

  static ObjectStore open(Map<String, String> settings) {
    List<String> arguments = settings.entrySet().stream().map(Object::toString).toList();
    return ArchiveOptions.of(Settings.parse(ArchiveOptions.KEYS, arguments), Map.of())
        .orElseThrow()
        .store()
        .get();
  }

  private static void assertFails(Kind kind, Executable call) {
    var failure = assertThrows(ArchiveException.class, call);
    assertEquals(kind, failure.kind(), failure.getMessage());
  }

  /** Reads a topic, and checks that each message is the next one. */
  private final class Replay implements AutoCloseable {
    private final Reader reader;
    long next;

    Replay(String topic) {
      reader = bed.client().reader(topic).from(StartAt.earliest()).open();
    }

    void readUntil(Callable<Boolean> isDone) {
      Progress.untilTrue(
          () -> {
            poll();
            return isDone.call();
          },
          () -> "offset " + next);
    }

    /** Returns the error that has ended the reader earlier, if there is one. */
    Optional<String> readToTheEnd() {
      var failure = new AtomicReference<String>();
      Progress.untilTrue(
          () -> {
            try {
              poll();
            } catch (RequestRejected e) {
              failure.set(e.getMessage());
            }
            return next == sent || failure.get() != null;
          },
          () -> "offset " + next);
      return Optional.ofNullable(failure.get());
    }

    private void poll() {
      for (ReadMessage message : reader.poll(Duration.ofMillis(100))) {
        assertEquals(next, message.offset());
        assertEquals(body(next++), UTF_8.decode(message.body()).toString());
      }
    }

    @Override
    public void close() {
      reader.close();
    }
  }
}
