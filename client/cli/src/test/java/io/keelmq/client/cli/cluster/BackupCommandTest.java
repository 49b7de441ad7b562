package io.keelmq.client.cli.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.cli.CommandLineRun;
import io.keelmq.client.cli.FakeTopology;
import io.keelmq.v1.Spread;
import io.keelmq.v1.Topic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BackupCommandTest {
  @RegisterExtension final CommandLineRun keelmq = new CommandLineRun();

  @TempDir Path temp;

  @Test
  void createsOfAReplicaThatDoesNotLead() throws IOException {
    keelmq.topology.secondAnswers = true;
    Path folder = temp.resolve("b");

    int exitCode = keelmq.run("backup", "create", folder.toString(), "-o", "json");

    assertEquals(0, exitCode, () -> keelmq.errLines().toString());
    assertTrue(keelmq.out().contains("\"cluster_id\":\"c1\",\"broker_group\":\"g0\""), keelmq::out);
    assertTrue(Files.exists(folder.resolve("manifest")));
  }

  @Test
  void createsOfTheLeaderWhereNobodyElseAnswers() {
    assertEquals(0, keelmq.run("backup", "create", temp.resolve("b").toString()));
  }

  @Test
  void createNeedsAReplicaThatIsReady() {
    int exitCode = keelmq.run("backup", "create", temp.resolve("b").toString(), "--node", "n2");

    assertEquals(4, exitCode);
    assertTrue(keelmq.errLines().get(0).contains("no replica n2 of the group is ready"));
  }

  private FakeTopology threeGroups() {
    FakeTopology groups = keelmq.topology;
    groups.leaders.put("g0", "n1");
    addGroup("g1");
    addGroup("g2");
    return groups;
  }

  private void addGroup(String name) {
    keelmq.topology.create(name, List.of(), 3, Duration.ZERO);
    keelmq.topology.leaders.put(name, "n1");
  }

  @Test
  void savesAllGroupsAndTheFirstOneLast() {
    FakeTopology groups = threeGroups();

    assertEquals(0, keelmq.run("backup", "create", temp.toString()));

    assertEquals(List.of("g2", "g1", "g0"), groups.saved);
    assertEquals(0, keelmq.run("backup", "verify", temp.toString()));
  }

  @Test
  void givesEachGroupItsOwnBaseAndANewGroupNone() {
    FakeTopology groups = threeGroups();
    Path base = temp.resolve("monday");
    keelmq.run("backup", "create", base.toString());
    addGroup("g3");

    int exitCode =
        keelmq.run("backup", "create", temp.resolve("b").toString(), "--base", base.toString());

    assertEquals(0, exitCode, () -> keelmq.errLines().toString());
    assertEquals(Set.of("g0", "g1", "g2"), groups.bases.keySet());
    assertEquals(base.resolve("groups/g1"), groups.bases.get("g1"));
  }

  @Test
  void refusesABaseThatIsNoBackup() {
    assertEquals(
        1, keelmq.run("backup", "create", temp.resolve("b").toString(), "--base", temp.toString()));

    assertTrue(keelmq.errLines().get(0).contains("the base cannot be used"));
    assertEquals(List.of(), keelmq.topology.saved);
  }

  @Test
  void savesNothingWhileAGroupIsDown() {
    FakeTopology groups = threeGroups();
    groups.leaders.remove("g1");

    assertEquals(4, keelmq.run("backup", "create", temp.toString()));

    assertEquals(List.of(), groups.saved);
  }

  @Test
  void makesNoBackupIfAGroupIsAddedMeanwhile() {
    FakeTopology groups = threeGroups();
    groups.afterBackup = () -> addGroup("new" + groups.saved.size());

    assertEquals(1, keelmq.run("backup", "create", temp.toString()));

    assertEquals(1, keelmq.run("backup", "verify", temp.toString()));
  }

  @ParameterizedTest
  @CsvSource({"5, 0", "6, 1"})
  void savesTimersBeforeTheirQueuesUnlessTheCatalogueChanges(long versionAfter, int exitCode) {
    FakeTopology groups = threeGroups();
    groups.topics =
        List.of(Topic.newBuilder().setSpread(Spread.newBuilder().setVersion(5)).build());
    groups.useTimerKeys(5);
    groups.afterBackup = () -> groups.useTimerKeys(versionAfter);

    assertEquals(exitCode, keelmq.run("backup", "create", temp.toString()));

    assertEquals(List.of("g0", "g1", "g2"), groups.saved);
    assertEquals(exitCode, keelmq.run("backup", "verify", temp.toString()));
  }

  /** Queue 1 replaces queue 0. The head is -1 while the move is in progress. */
  @ParameterizedTest
  @CsvSource({"0, 1, 1", "-1, 1, 1", "0, -1, 0", "1, 1, 0"})
  void makesNoBackupIfAMovedQueueOpensMeanwhile(int headBefore, int headAfter, int exitCode) {
    FakeTopology groups = threeGroups();
    groups.topics = ordersWithHead(headBefore);
    groups.afterBackup = () -> groups.topics = ordersWithHead(headAfter);

    assertEquals(exitCode, keelmq.run("backup", "create", temp.toString()));

    assertEquals(exitCode, keelmq.run("backup", "verify", temp.toString()));
  }

  private static List<Topic> ordersWithHead(int head) {
    var spread = Spread.newBuilder().addHeads(head).addFollows(-1).addFollows(0);
    return List.of(Topic.newBuilder().setTopic("orders").setSpread(spread).build());
  }

  @Test
  void verifyFindsADamagedAMissingAndAReplacedGroup() throws IOException {
    threeGroups();
    String set = temp.resolve("b").toString();
    keelmq.run("backup", "create", set);
    Path part = Path.of(set, "groups", "g1");

    Files.writeString(part.resolve("about"), "damaged");
    assertEquals(1, keelmq.run("backup", "verify", set));
    assertTrue(keelmq.out().contains("group g1: about has"), keelmq::out);

    Files.move(part, temp.resolve("away"));
    assertEquals(1, keelmq.run("backup", "verify", set));

    assertEquals(0, keelmq.run("backup", "create", part.toString(), "--group", "g1"));
    assertEquals(1, keelmq.run("backup", "verify", set));
    assertTrue(keelmq.errLines().toString().contains("belongs to another backup"));
  }

  @Test
  void verifyFindsAFlippedBit() throws IOException {
    Path folder = temp.resolve("b");
    keelmq.run("backup", "create", folder.toString());

    assertEquals(0, keelmq.run("backup", "verify", folder.toString()));
    assertTrue(keelmq.out().endsWith("sound\n"), keelmq::out);

    byte[] about = Files.readAllBytes(folder.resolve("about"));
    about[0] ^= 1;
    Files.write(folder.resolve("about"), about);
    assertEquals(1, keelmq.run("backup", "verify", folder.toString(), "-o", "json"));
    assertTrue(
        keelmq.out().contains("\"sound\":false,\"flaws\":[\"about: its checksum"), keelmq::out);
  }

  @Test
  void verifyRefusesWhatIsNoBackup() {
    assertEquals(1, keelmq.run("backup", "verify", temp.toString()));
    assertTrue(keelmq.errLines().get(0).contains("has no file manifest"));
  }

  @Test
  void restoreReportsThatItNeedsADistribution() {
    ClassLoader withBroker = Thread.currentThread().getContextClassLoader();
    Thread.currentThread().setContextClassLoader(ClassLoader.getPlatformClassLoader());
    int exitCode;
    try {
      exitCode = keelmq.run("backup", "restore", "b", "--to", "r", "--member", "n1=h:10911,h:8081");
    } finally {
      Thread.currentThread().setContextClassLoader(withBroker);
    }

    assertEquals(5, exitCode);
    assertTrue(keelmq.errLines().get(0).contains("run bin/keelmq of a distribution"));
  }
}
