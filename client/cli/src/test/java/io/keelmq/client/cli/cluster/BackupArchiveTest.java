package io.keelmq.client.cli.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.cli.CommandLineRun;
import io.keelmq.client.cli.FakeTopology;
import io.keelmq.testing.GoldenBackup;
import io.keelmq.v1.ArchiveStatus;
import io.keelmq.v1.KeepBackupRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The commands for backups whose messages are in an archive. The rows are the {@link GoldenBackup}.
 */
class BackupArchiveTest {
  private static final String SOURCE = GoldenBackup.OBJECT.substring(0, 32);
  private static final String ORDERS = "orders queue 0: offsets 0 to 29";
  private static final String FILLER = "filler queue 0: offsets 0 to 19";
  private static final String MEMBER = "--member=n1=127.0.0.1:10911,127.0.0.1:8081";

  @RegisterExtension final CommandLineRun keelmq = new CommandLineRun();

  @TempDir Path temp;

  private final FakeTopology cluster = keelmq.topology;
  private Path store;
  private Path object;
  private Path backup;

  @BeforeEach
  void haveAnArchive() throws IOException {
    store = GoldenBackup.STORE.unpack(temp.resolve("store"));
    object = store.resolve(GoldenBackup.OBJECT);
    backup = temp.resolve("backup");
    cluster.leaders.put("g0", "n1");
    cluster.featureLevel = 8;
    cluster.goldenCluster = Optional.of(SOURCE);
    cluster.archive = Optional.of(ArchiveStatus.newBuilder().setUrl("file://" + store).build());
  }

  @Test
  void createKeepsTheObjectsUntilTheDateThatItPrints() {
    run(0, "create", backup);

    assertPrinted("50 messages are only in the archive", "are kept until 2026-03-31");
    assertEquals(List.of(), keelmq.errLines());
    assertEquals(Set.of(inDays(30)), dates());
    assertTrue(cluster.holds.values().stream().allMatch(KeepBackupRequest::getComplete));
  }

  @Test
  void createSaysWhereItCannotKeepThem() {
    cluster.featureLevel = 7;
    run(0, "create", backup, "-o", "json");
    assertPrinted("\"kept_until\":null", "whole only for archive.grace");
    assertEquals(Map.of(), cluster.holds);
    run(5, "keep", backup, "--until", "1d");

    cluster.featureLevel = 8;
    cluster.goldenCluster = Optional.of("restored");
    run(0, "create", temp.resolve("unknown"));
    assertPrinted("are not kept", "may delete them at any time");

    cluster.archive =
        cluster.archive.map(its -> its.toBuilder().setInheritedUntilMillis(inDays(2)).build());
    run(0, "create", temp.resolve("known"));
    assertPrinted("are kept until 2026-03-03", "keeps them only until 2026-03-03");
  }

  @Test
  void theFirstGroupKeepsTheFoldersOfTheOthersUntilTheRelease() {
    addGroup("g1");
    run(0, "create", backup, "--keep-until", "2d");
    assertEquals(Set.of("g0 ", "g1 ", "g0 g1"), holders());
    assertEquals(Set.of(inDays(2)), dates());

    run(0, "keep", backup, "--until", "90d");
    assertEquals(Set.of(inDays(90)), dates());

    run(0, "keep", backup, "--release");
    assertEquals(Map.of(), cluster.holds);
  }

  @Test
  void aHoldIsReleasedByItsIdWhenTheFolderIsGone() {
    addGroup("g1");
    run(0, "create", backup);

    run(0, "keep", "--release", "--id", cluster.holds.values().iterator().next().getBackupId());

    assertEquals(Map.of(), cluster.holds);
  }

  @Test
  void aFailedCreateLeavesNeitherHoldNorBackup() throws IOException {
    Files.delete(object);
    run(1, "create", backup, "--with-objects");
    assertPrinted(GoldenBackup.OBJECT + " is missing");
    assertEquals(Map.of(), cluster.holds);
    run(1, "verify", backup);

    addGroup("g1");
    cluster.afterBackup = () -> addGroup("new" + cluster.saved.size());
    run(1, "create", temp.resolve("set"));
    assertEquals(Map.of(), cluster.holds);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--keep-until=2020-01-01",
        "--keep-until=30",
        "--keep-until=0s",
        "--store=archive.url=file:///a",
        "--with-objects --keep-until=1d",
        "--with-objects --store=bucket=a"
      })
  void createRefusesBadOptionsBeforeTheDownload(String options) {
    run(2, Stream.concat(Stream.of("create", backup), Stream.of(options.split(" ", -1))).toArray());

    assertEquals(List.of(), cluster.saved);
  }

  @Test
  void onlyAFullCheckSaysSoundAndFindsAFlippedBit() throws IOException {
    run(0, "create", backup);
    Map<Path, Long> files = sizes(backup);
    run(0, "verify", backup);
    assertTrue(keelmq.out().endsWith(": sound\n"), keelmq::out);
    assertEquals(files, sizes(backup));

    flipFirstByte(object);

    run(0, "verify", backup, "--quick");
    assertPrinted("only the sizes and indexes were read");
    assertFalse(keelmq.out().contains("sound"), keelmq::out);
    run(1, "verify", backup);
    assertPrinted("is damaged", ORDERS);
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 1})
  void aQuickCheckFindsAnotherSize(int more) throws IOException {
    run(0, "create", backup);
    byte[] bytes = Files.readAllBytes(object);

    Files.write(object, Arrays.copyOf(bytes, bytes.length + more));

    // All messages are before the added byte.
    run(more < 0 ? 1 : 0, "verify", backup, "--quick");
    assertPrinted("expected " + bytes.length);
  }

  @Test
  void aStoreThatIsAwayIsNotCalledLost() throws IOException {
    run(0, "create", backup);
    Path moved = Files.move(store, temp.resolve("moved"));

    run(1, "verify", backup);
    assertPrinted("is unavailable", "50 messages cannot be reached", ORDERS, FILLER);
    Files.createDirectory(store);
    run(1, "verify", backup, "--quick");
    assertPrinted("is not mounted", "50 messages cannot be reached");
    run(1, "restore", backup, "--to", temp.resolve("new"), MEMBER);
    assertPrinted(ORDERS, FILLER, "--allow-missing");

    run(0, "verify", backup, "--store", "archive.url=file://" + moved);
  }

  @Test
  void aBackupOfTheLastReleaseCountsWhatTheRewrittenObjectHas() throws IOException {
    GoldenBackup.BACKUP.unpack(backup);
    String rewritten =
        "--store=archive.url=file://" + GoldenBackup.REWRITTEN_STORE.unpack(temp.resolve("later"));
    Path target = temp.resolve("new");

    run(1, "verify", backup);
    assertPrinted("name it with --store", ORDERS);
    run(0, "verify", backup, "--store=archive.url=file://" + store);
    run(1, "verify", backup, rewritten);
    assertPrinted("20 messages are lost", FILLER);
    assertFalse(keelmq.out().contains("orders"), keelmq::out);

    run(1, "restore", backup, "--to", target, MEMBER, rewritten, "-o", "json");
    assertPrinted(
        "\"missing\":[{\"topic\":\"filler\",\"queue\":0,\"first_offset\":0,\"messages\":20}]");
    run(0, "restore", backup, "--to", target, MEMBER, rewritten, "--allow-missing");
    assertPrinted(FILLER, "archive give-up");
  }

  @Test
  void recoveryChecksTheStoreLikeARestore() throws IOException {
    run(0, "create", backup);
    Path data = temp.resolve("old");
    run(0, "restore", backup, "--to", data, MEMBER);
    String[] recover = {"cluster", "recover", data + "/n1", "--to", temp + "/new", MEMBER, "--yes"};

    assertEquals(1, keelmq.run(recover));
    assertPrinted("name it with --store", ORDERS);

    String named = "--store=archive.url=file://" + store;
    assertEquals(
        0,
        keelmq.run(Stream.concat(Stream.of(recover), Stream.of(named)).toArray(String[]::new)),
        this::printed);
  }

  @Test
  void aBackupWithItsObjectsNeedsNoStoreAndSharesThemWithTheNext() throws IOException {
    run(0, "create", backup, "--with-objects");
    assertEquals(Map.of(), cluster.holds);
    Files.delete(object);
    Path next = temp.resolve("next");

    run(0, "create", next, "--with-objects", "--base", backup);

    String file = "archive/" + GoldenBackup.OBJECT;
    assertTrue(Files.isSameFile(backup.resolve(file), next.resolve(file)));
    run(0, "verify", next, "--quick");
    assertTrue(keelmq.out().endsWith(": sound\n"), keelmq::out);

    flipFirstByte(next.resolve(file));
    run(1, "verify", next, "--quick");
    assertPrinted(file + ": its checksum", ORDERS);
    String empty = "--store=archive.url=file://" + Files.createDirectory(temp.resolve("empty"));
    run(1, "restore", next, "--to", temp.resolve("new"), MEMBER, empty);
    assertEquals(Map.of(), sizes(temp.resolve("empty")));
    run(0, "restore", next, "--to", temp.resolve("new"), MEMBER, empty, "--allow-missing");
    assertEquals(1, sizes(temp.resolve("empty")).size());
  }

  private void addGroup(String name) {
    cluster.goldenCluster = Optional.empty();
    cluster.create(name, List.of(), 3, Duration.ZERO);
    cluster.leaders.put(name, "n1");
  }

  private Set<String> holders() {
    return cluster.holds.keySet().stream()
        .map(key -> key.get(0) + " " + key.get(2))
        .collect(Collectors.toSet());
  }

  private Set<Long> dates() {
    return cluster.holds.values().stream()
        .map(KeepBackupRequest::getUntilMillis)
        .collect(Collectors.toSet());
  }

  private static long inDays(int days) {
    return CommandLineRun.NOW.plus(Duration.ofDays(days)).toEpochMilli();
  }

  private static void flipFirstByte(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[0] ^= 1;
    Files.write(file, bytes);
  }

  private static Map<Path, Long> sizes(Path folder) throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      return files
          .filter(Files::isRegularFile)
          .collect(Collectors.toMap(file -> file, file -> file.toFile().length()));
    }
  }

  private void run(int exitCode, Object... words) {
    String[] line =
        Stream.concat(Stream.of("backup"), Stream.of(words).map(Object::toString))
            .toArray(String[]::new);
    assertEquals(exitCode, keelmq.run(line), this::printed);
  }

  private void assertPrinted(String... parts) {
    for (String part : parts) {
      assertTrue(printed().contains(part), () -> part + " is not in " + printed());
    }
  }

  private String printed() {
    return keelmq.out() + keelmq.errLines();
  }
}
