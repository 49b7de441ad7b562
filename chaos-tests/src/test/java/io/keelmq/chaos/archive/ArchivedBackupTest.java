package io.keelmq.chaos.archive;

import static io.keelmq.chaos.archive.Backups.FILLERS;
import static io.keelmq.chaos.archive.Backups.assertPrints;
import static io.keelmq.chaos.archive.Backups.keelmq;
import static io.keelmq.chaos.archive.Backups.numbers;
import static io.keelmq.chaos.archive.Backups.read;
import static io.keelmq.chaos.archive.Backups.restore;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.client.KeelException;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.ClusterFolder;
import io.keelmq.testing.GoldenBackup;
import io.keelmq.testing.Progress;
import io.keelmq.v1.BrokerGroup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The commands for backups, with whole clusters whose archive is a folder. */
@Tag("chaos")
@Tag("cluster")
class ArchivedBackupTest {
  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  /** The stores outlive the brokers. */
  @TempDir static Path stores;

  @TempDir Path folder;

  /**
   * Goal: a backup outlasts the rewrite of its objects, and lets them go when its date has passed.
   * Method: a second deleted topic proves that the grace time has passed, because no backup has its
   * objects.
   */
  @Test
  void keepsItsObjectsUntilItsDate() throws IOException {
    Path store = newStore();
    TestCluster source = start(store);
    createTopics(source, "g0");
    Backups.fillAndArchive(source, "g0");
    Path backup = folder.resolve("monday");
    Path whole = folder.resolve("whole");
    String object = Backups.largestObject(source, "g0");

    assertPrints(
        0,
        keelmq(source, "backup", "create", backup),
        "messages are only in the archive file://",
        "are kept until");
    assertPrints(
        0,
        keelmq(source, "backup", "create", whole, "--with-objects"),
        "which the backup contains");
    keelmq(source, "topic", "delete", "filler", "--yes").succeeded();
    Progress.until(() -> Backups.objects(source, "g0"), now -> !now.contains(object));
    awaitGrace(source, store);

    assertPrints(0, keelmq("backup", "verify", backup), ": sound");
    assertPrints(0, keelmq("backup", "verify", backup, "--quick", "-o", "json"), "\"sound\":null");
    assertPrints(
        0,
        keelmq(source, "backup", "keep", backup, "--until", "2090-01-02"),
        "kept until 2090-01-02");
    TestCluster restored = create(store);
    assertPrints(
        0, restore(backup, restored), "kept until 2090-01-02", "only the sizes and indexes");
    assertWhole(restored.start());
    assertPrints(5, keelmq(restored, "backup", "keep", backup, "--release"), "another cluster");
    restored.killEverything();

    keelmq(source, "backup", "keep", backup, "--until", "10s").succeeded();
    Progress.until(() -> Files.exists(store.resolve(object)), exists -> !exists);
    Progress.until(
        () -> keelmq("backup", "verify", backup),
        run -> run.toString().contains("filler queue 0: offsets 0 to"));
    assertPrints(5, keelmq(source, "backup", "keep", backup, "--until", "1d"), "released");
    source.killEverything();

    ClusterFolder.deleteTree(store);
    assertPrints(0, keelmq("backup", "verify", whole), ": sound");
    Path empty = newStore();
    TestCluster elsewhere = create(empty);
    assertPrints(2, restore(whole, elsewhere), "--store archive.url=URL");
    restore(whole, elsewhere, "--store=archive.url=file://" + empty).succeeded();
    assertWhole(elsewhere.start());
    keelmq(elsewhere, "archive", "verify").succeeded();
  }

  @Test
  void keepsTheObjectsOfARemovedBrokerGroup() throws IOException {
    Path store = newStore();
    TestCluster source = start(store);
    keelmq(source, "cluster", "groups", "add", "g1", "--wait", "3m").succeeded();
    Progress.untilTrue(source::hasNewestLevel, source::status);
    createTopics(source, "g1");
    Backups.fillAndArchive(source, "g1");
    Path backup = folder.resolve("monday");
    Path object = store.resolve(Backups.largestObject(source, "g1"));

    keelmq(source, "backup", "create", backup).succeeded();
    try (var client = Backups.connect(source)) {
      Progress.untilDespite(
          KeelException.class,
          () -> client.admin().removeBrokerGroup("g1", true),
          BrokerGroup::getRemoved);
    }
    awaitGrace(source, store);
    awaitGrace(source, store);

    keelmq(source, "backup", "keep", backup, "--until", "90d").succeeded();
    assertPrints(0, keelmq("backup", "verify", backup), "group g1: ", "only in the archive");
    TestCluster restored = create(store);
    restore(backup, restored).succeeded();
    assertWhole(restored.start());
    restored.killEverything();

    keelmq(source, "backup", "keep", backup, "--release").succeeded();
    Progress.until(() -> Files.exists(object), exists -> !exists);
  }

  @Test
  void restoresWhatTheRewrittenObjectHasOfABackupOfTheLastRelease() throws IOException {
    Path store = GoldenBackup.REWRITTEN_STORE.unpack(newStore());
    Path backup = GoldenBackup.BACKUP.unpack(folder);
    TestCluster restored = create(store);
    restored.expectErrors(".*archive object .* is missing.*");

    restore(backup, restored, "--store=archive.url=file://" + store, "--allow-missing").succeeded();
    restored.start();

    Progress.until(
        () -> keelmq(restored, "archive", "give-up", "--yes"), run -> run.exitCode() == 0);
    Backups.awaitOwnObjects(restored);
    assertEquals(numbers(0, 30), read(restored, "orders", 30));
  }

  private static void assertWhole(TestCluster restored) {
    assertEquals(numbers(0, FILLERS), read(restored, "orders", FILLERS));
    assertEquals(numbers(0, FILLERS), read(restored, "filler", FILLERS));
    Backups.awaitOwnObjects(restored);
  }

  private static void awaitGrace(TestCluster cluster, Path store) {
    Backups.awaitGrace(cluster, name -> Files.exists(store.resolve(name)));
  }

  private static void createTopics(TestCluster cluster, String group) {
    for (String topic : List.of("orders", "filler")) {
      keelmq(cluster, "topic", "create", topic, "--queues", "1", "--groups", group).succeeded();
    }
  }

  private static TestCluster start(Path store) {
    TestCluster cluster = create(store).start();
    Progress.untilTrue(cluster::hasNewestLevel, cluster::status);
    return cluster;
  }

  private static TestCluster create(Path store) {
    return CLUSTERS.create(
        Map.of(
            "archive.url",
            "file://" + store,
            "archive.after",
            "1s",
            "archive.grace",
            "1s",
            "log.segment.bytes",
            "4MiB"),
        TestClusters.PATIENT);
  }

  private static Path newStore() throws IOException {
    return Files.createTempDirectory(stores, "store");
  }
}
