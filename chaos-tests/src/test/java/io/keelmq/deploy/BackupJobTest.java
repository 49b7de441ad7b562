package io.keelmq.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The script of the chart's CronJob, with a {@code keelmq} that notes its calls and fails on
 * request.
 */
class BackupJobTest {
  private static final String OLDEST = "2020-01-01T03-00-00Z";
  private static final String OLDER = "2020-01-02T03-00-00Z";

  private static final String KEELMQ =
      """
      #!/usr/bin/env bash
      shift
      echo "$*" >>../calls
      if [[ $* == *"$FAILING"* ]]; then exit "$CODE"; fi
      if [[ $1 == create ]]; then mkdir "$2" && touch "$2/manifest"; fi
      """;

  @TempDir Path folder;

  @BeforeEach
  void haveTwoBackups() throws IOException {
    Files.setPosixFilePermissions(
        Files.writeString(folder.resolve("keelmq"), KEELMQ),
        PosixFilePermissions.fromString("rwx------"));
    for (String name : List.of(OLDEST, OLDER)) {
      Files.createFile(
          Files.createDirectories(folder.resolve("backups").resolve(name)).resolve("manifest"));
    }
  }

  @Test
  void renewsTheOldBackupsAndReleasesTheOneThatItDeletes() throws Exception {
    assertEquals(0, run("nothing", 0));

    assertEquals(
        List.of(
            "keep " + OLDEST + " --until 365d",
            "keep " + OLDER + " --until 365d",
            "create NEW.part --keep-until 365d",
            "verify NEW.part --quick --store=archive.url=file:///a b",
            "keep " + OLDEST + " --release"),
        calls());
    assertEquals(List.of(OLDER, "NEW", "latest"), backups());
  }

  @Test
  void renewsThemAlsoWhileNoBackupSucceeds() throws Exception {
    assertNotEquals(0, run("create", 4));

    assertEquals(
        2,
        calls().stream()
            .filter(call -> call.endsWith("--until 365d") && call.startsWith("keep"))
            .count());
    assertEquals(List.of(OLDEST, OLDER), backups());
  }

  @Test
  void releasesABackupThatFailsItsCheck() throws Exception {
    assertNotEquals(0, run("verify", 1));

    assertEquals("keep NEW.part --release", calls().getLast());
    assertEquals(List.of(OLDEST, OLDER), backups());
  }

  /** The cluster is away (4), or it is not the one of the backup (5). */
  @ParameterizedTest
  @CsvSource({"4, true", "5, false"})
  void keepsABackupWhileItCouldStillReleaseIt(int exitCode, boolean stays) throws Exception {
    run("--release", exitCode);

    assertEquals(stays, backups().contains(OLDEST));
  }

  private int run(String failing, int exitCode) throws IOException, InterruptedException {
    var job =
        new ProcessBuilder("bash", Manifests.DEPLOY.resolve("helm/files/backup.sh").toString());
    job.environment()
        .putAll(
            Map.of(
                "PATH",
                folder + ":" + System.getenv("PATH"),
                "BACKUPS",
                folder.resolve("backups").toString(),
                "KEEP",
                "2",
                "HOLD",
                "365d",
                "WITH_OBJECTS",
                "false",
                "STORE",
                "--store=archive.url=file:///a b",
                "FAILING",
                failing,
                "CODE",
                Integer.toString(exitCode)));
    return job.redirectErrorStream(true)
        .redirectOutput(folder.resolve("log").toFile())
        .start()
        .waitFor();
  }

  private List<String> calls() throws IOException {
    return Files.readAllLines(folder.resolve("calls")).stream()
        .map(BackupJobTest::withoutToday)
        .toList();
  }

  private List<String> backups() throws IOException {
    try (Stream<Path> all = Files.list(folder.resolve("backups"))) {
      return all.map(path -> withoutToday(path.getFileName().toString())).sorted().toList();
    }
  }

  private static String withoutToday(String text) {
    return text.replaceAll("(?!2020)\\d{4}-\\d\\d-\\d\\dT[\\d-]{8}Z", "NEW");
  }
}
