package io.keelmq.chaos.archive;

import static io.keelmq.chaos.archive.Backups.FILLERS;
import static io.keelmq.chaos.archive.Backups.assertPrints;
import static io.keelmq.chaos.archive.Backups.keelmq;
import static io.keelmq.chaos.archive.Backups.numbers;
import static io.keelmq.chaos.archive.Backups.read;
import static io.keelmq.chaos.archive.Backups.restore;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.keelmq.bench.load.Seaweed;
import io.keelmq.broker.archive.ArchiveException;
import io.keelmq.broker.archive.ObjectStore;
import io.keelmq.local.ChildProcess;
import io.keelmq.local.ClientBootstrap;
import io.keelmq.local.ClusterFolder;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.Distribution;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.PortPlan;
import io.keelmq.local.Sandbox;
import io.keelmq.server.tls.Identity;
import io.keelmq.server.tls.NewCertificate;
import io.keelmq.testing.Progress;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The steps of {@link SeaweedTest#aBackupRestoresEveryMessageUnderRunningConsumers}. The end of
 * this program ends all servers and consumers.
 */
final class RestoreRun {
  /** The files with the commands of the consumers' programs, one word on each line. */
  static final String REMOTING = "remoting.command";

  static final String GRPC = "grpc.command";

  private static final List<String> GROUPS = List.of("push", "pop", "grpc");

  /** The messages of {@code orders} from this one on are sent after the backup. */
  private static final int SAVED = FILLERS;

  private static final int BEFORE_LOSS = SAVED + 20;
  private static final int AFTER_RESTORE = BEFORE_LOSS + 20;

  private final Path folder;
  private final Path backup;
  private final Map<String, String> store;
  private final List<String> jvm = new ArrayList<>(Distribution.QUICK_START);
  private final List<ChildProcess> consumers = new ArrayList<>();

  private RestoreRun(Path folder, Seaweed seaweed) throws IOException, GeneralSecurityException {
    this.folder = folder;
    this.backup = folder.resolve("backup");
    var authority = NewCertificate.authority(Instant.now());
    authority
        .issue(
            new Identity("test", Identity.Role.USER, "store"), List.of("127.0.0.1"), Instant.now())
        .write(folder, "store");
    trust(authority);
    store = seaweed.useTls(folder.resolve("store.crt"), folder.resolve("store.key"));
  }

  public static void main(String[] arguments) throws Exception {
    if (!Sandbox.isInside()) {
      System.exit(Sandbox.run(RestoreRun.class, List.of(arguments)));
    }
    Sandbox.endWithOutside();
    Path folder = Path.of(arguments[1]);
    try (var seaweed = Seaweed.create(Path.of(arguments[0]), folder.resolve("store"))) {
      var run = new RestoreRun(folder, seaweed);
      seaweed.start();
      run.run();
    }
  }

  private void run() throws IOException {
    LocalCluster source = cluster("source", 0, 3);
    source.start(Backups.DEADLINE);
    Progress.untilTrue(source::hasNewestLevel, source::status);
    backUpWhatTheConsumersHaveRead(source);
    deleteATopicAndLetTheGracePass(source);
    restoreBesideTheSource(source);

    source.killEverything();
    ClusterFolder.deleteTree(source.dataDir(source.brokers().getFirst()).getParent());
    // The consumers keep running, so the new cluster takes the addresses of the old one.
    LocalCluster restored = restored("restored", 0, 3);
    Backups.send(restored, "orders", numbers(BEFORE_LOSS, AFTER_RESTORE));
    awaitConsumed(AFTER_RESTORE);
    awaitNoLag(restored);

    assertEquals(numbers(0, FILLERS), read(restored, "filler", FILLERS));
    assertEquals(
        Stream.concat(numbers(0, SAVED).stream(), numbers(BEFORE_LOSS, AFTER_RESTORE).stream())
            .toList(),
        read(restored, "orders", SAVED + AFTER_RESTORE - BEFORE_LOSS));
    Backups.awaitOwnObjects(restored);
    keelmq(restored, "archive", "verify").succeeded();
    assertEquals(List.of(), startedOver());
    consumers.forEach(ChildProcess::kill);
    restored.killEverything();
  }

  private void backUpWhatTheConsumersHaveRead(LocalCluster source) throws IOException {
    for (String topic : List.of("orders", "filler")) {
      keelmq(source, "topic", "create", topic, "--queues", "1").succeeded();
    }
    startConsumer(REMOTING, source.endpoints(), "orders");
    startConsumer(GRPC, source.endpoints(), "orders", "grpc");
    // A new group of the gRPC SDK and of POP may begin at the end of the topic.
    Progress.untilTrue(
        () -> {
          Backups.send(source, "orders", List.of("ready"));
          return GROUPS.stream().allMatch(group -> consumed().contains(group + " ready"));
        },
        this::consumed);
    Backups.fillAndArchive(source, "g0");
    awaitConsumed(SAVED);
    awaitNoLag(source);
    assertPrints(
        0,
        keelmq(source, "backup", "create", backup),
        "only in the archive s3://",
        "are kept until");
    assertFalse(Files.readString(backup.resolve("manifest")).contains(Seaweed.SECRET));
    Backups.send(source, "orders", numbers(SAVED, BEFORE_LOSS));
    awaitConsumed(BEFORE_LOSS);
  }

  private void deleteATopicAndLetTheGracePass(LocalCluster source) {
    String object = Backups.largestObject(source, "g0");
    keelmq(source, "topic", "delete", "filler", "--yes").succeeded();
    Progress.until(() -> Backups.objects(source, "g0"), now -> !now.contains(object));
    Backups.awaitGrace(source, this::isInStore);

    assertPrints(1, keelmq("backup", "verify", backup), "has no credentials", "cannot be reached");
    assertPrints(0, keelmq("backup", "verify", backup, credentials()), ": sound");
  }

  /** Each cluster deletes what it can, and the other one and the backup must stay whole. */
  private void restoreBesideTheSource(LocalCluster source) {
    LocalCluster twin = restored("twin", 200, 1);
    Backups.awaitOwnObjects(twin);
    Backups.awaitGrace(source, this::isInStore);
    assertEquals(numbers(0, FILLERS), read(twin, "filler", FILLERS));
    assertEquals(numbers(0, SAVED), read(twin, "orders", SAVED));
    keelmq(twin, "archive", "verify").succeeded();

    for (String topic : List.of("orders", "filler")) {
      keelmq(twin, "topic", "delete", topic, "--yes").succeeded();
    }
    Backups.awaitGrace(twin, this::isInStore);
    twin.killEverything();
    assertEquals(numbers(0, BEFORE_LOSS), read(source, "orders", BEFORE_LOSS));
    keelmq(source, "archive", "verify").succeeded();
    assertPrints(0, keelmq("backup", "verify", backup, credentials()), ": sound");
  }

  private LocalCluster restored(String name, int portOffset, int brokers) {
    LocalCluster cluster = cluster(name, portOffset, brokers);
    restore(backup, cluster, credentials()).succeeded();
    cluster.start(Backups.DEADLINE);
    return cluster;
  }

  private LocalCluster cluster(String name, int portOffset, int brokers) {
    var settings = new HashMap<>(store);
    settings.putAll(
        Map.of("archive.after", "1s", "archive.grace", "1s", "log.segment.bytes", "4MiB"));
    return LocalCluster.create(
        new ClusterOptions(
                folder.resolve(name), Distribution.find(), new PortPlan.Offset(portOffset))
            .withBrokers(brokers)
            .withNameServers(1)
            .withBrokerSettings(settings)
            .withBrokerJvm(jvm),
        new ClientBootstrap());
  }

  private String credentials() {
    return "--store=archive.s3.credentials=" + store.get("archive.s3.credentials");
  }

  private boolean isInStore(String name) {
    try (ObjectStore opened = SeaweedRun.open(store)) {
      return opened.list(name.substring(0, name.lastIndexOf('/')), "").contains(name);
    } catch (ArchiveException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void startConsumer(String program, String... arguments) throws IOException {
    var command = new ArrayList<>(Files.readAllLines(folder.resolve(program)));
    command.addAll(List.of(arguments));
    consumers.add(
        ChildProcess.start(new ProcessBuilder(command), folder.resolve(program + ".log")));
  }

  /** Each line has a consumer group and a body. */
  private List<String> consumed() {
    return consumers.stream().flatMap(consumer -> consumer.log().lines()).toList();
  }

  private void awaitConsumed(int messages) {
    Progress.until(
        () -> {
          var missing = new ArrayList<>(deliveries(messages));
          missing.removeAll(consumed());
          return missing;
        },
        List::isEmpty);
  }

  /** The deliveries that came again, although the backup has their acknowledgements. */
  private List<String> startedOver() {
    List<String> consumed = consumed();
    return deliveries(SAVED).stream()
        .filter(line -> Collections.frequency(consumed, line) != 1)
        .toList();
  }

  private static List<String> deliveries(int messages) {
    return GROUPS.stream()
        .flatMap(group -> numbers(0, messages).stream().map(body -> group + " " + body))
        .toList();
  }

  private static void awaitNoLag(LocalCluster cluster) {
    try (var client = Backups.connect(cluster)) {
      for (String group : GROUPS) {
        Progress.until(
            () -> client.admin().describeConsumerGroup(group).getQueuesList(),
            queues ->
                !queues.isEmpty()
                    && queues.stream().allMatch(queue -> queue.hasLag() && queue.getLag() == 0));
      }
    }
  }

  /** This JVM and the brokers trust only this authority. */
  private void trust(NewCertificate authority) throws IOException, GeneralSecurityException {
    var trusted = KeyStore.getInstance("JKS");
    trusted.load(null, null);
    byte[] pem = authority.certificatePem().getBytes(StandardCharsets.US_ASCII);
    trusted.setCertificateEntry(
        "store",
        CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(pem)));
    Path file = folder.resolve("trusted.jks");
    try (var out = Files.newOutputStream(file)) {
      trusted.store(out, "public".toCharArray());
    }
    System.setProperty("javax.net.ssl.trustStore", file.toString());
    jvm.add("-Djavax.net.ssl.trustStore=" + file);
  }
}
