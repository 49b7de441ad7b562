package io.keelmq.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.common.BackupManifest;
import io.keelmq.common.BackupSet;
import io.keelmq.common.ConfigurationException;
import io.keelmq.common.DamagedBackupException;
import io.keelmq.common.HostPort;
import io.keelmq.common.Quantities;
import io.keelmq.fuzz.Fuzz;
import io.keelmq.fuzz.Samples;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What operators write: values, configuration files and the manifests of backups. */
class TextFuzzTest {

  private static final String MANIFEST =
      """
      keelmq-backup 1
      cluster c
      group g0
      node n2
      version 0.1.0
      index 7
      term 3
      taken 1790000000000
      file about 96 89abcdef
      file log/00000000000000000001.seg 268435000 89abcdef sealed 51022 89abcdef
      """;

  @TempDir Path folder;

  @Test
  void parsesOrRefusesDurations() {
    Fuzz.of("500ms", "1.5 s", "7 days", "30")
        .refusing(Quantities.Refused.class)
        .text(Quantities::durationOrSeconds);
  }

  @Test
  void parsesOrRefusesSizes() {
    Fuzz.of("4096", "1.5 GiB", "2tb", "5 %")
        .refusing(Quantities.Refused.class)
        .text(text -> text.endsWith("%") ? Quantities.percent(text, 100) : Quantities.size(text));
  }

  @Test
  void parsesOrRefusesTimes() {
    Fuzz.of(
            "2026-01-31T12:00:00.5Z",
            "2026/03/29 01:30 Europe/Berlin",
            "2026-01-31#12:00:00:000 +0800",
            "1790000000000",
            "-5m")
        .refusing(Quantities.Refused.class)
        .text(text -> Quantities.position(text, Instant.EPOCH, ZoneOffset.UTC));
  }

  @Test
  void writesAddressesAsItParsesThem() {
    Fuzz.of("host:1", "[::1]:8081;127.0.0.1:65535, a-b.c:0,")
        .refusing(IllegalArgumentException.class)
        .text(text -> {
          List<HostPort> addresses = HostPort.parseList(text);
          addresses.forEach(each -> assertEquals(each, HostPort.parse(each.toString())));
          return addresses;
        });
  }

  @Test
  void readsOrRefusesAConfigurationFile() {
    String text = "\uFEFF# comment\r\na = 'x $y'\nb: one,\\\n  two\\u00e9\n! c\nd=\"größe\"\n";

    Fuzz.of(List.of(text.getBytes(UTF_8)))
        .refusing(ConfigurationException.class)
        // Properties takes a buffer of 18 KiB for each line.
        .allocating(1 << 20, 20 << 10)
        .inputs(400)
        .file(folder.resolve("settings"), SettingsFile::read);
  }

  @Test
  void readsOrRefusesTheManifestOfABackup() {
    manifests(MANIFEST)
        .file(folder.resolve(BackupManifest.NAME), file -> BackupManifest.read(folder));
  }

  @Test
  void readsOrRefusesTheManifestOfABackupSet() throws IOException {
    Path part = Files.createDirectories(BackupSet.folder(folder, "g0"));
    Files.write(
        part.resolve(BackupManifest.NAME), Samples.withChecksumLine(MANIFEST.getBytes(UTF_8)));

    manifests("keelmq-backup-set 1\ngroup g0 c 7\n")
        .file(
            folder.resolve(BackupManifest.NAME), file -> BackupSet.folders(folder).contains(part));
  }

  @Test
  void refusesABackupSetThatListsAGroupTwice() throws IOException {
    byte[] lines = "keelmq-backup-set 1\ngroup g0 c 7\ngroup g0 c 7\n".getBytes(UTF_8);
    Files.write(folder.resolve(BackupManifest.NAME), Samples.withChecksumLine(lines));

    var refusal = assertThrows(DamagedBackupException.class, () -> BackupSet.folders(folder));

    assertTrue(refusal.getMessage().contains("twice"), refusal.getMessage());
  }

  private static Fuzz manifests(String lines) {
    return Fuzz.of(List.of(Samples.withChecksumLine(lines.getBytes(UTF_8))))
        .repairing(Samples::withChecksumLine)
        .refusing(DamagedBackupException.class)
        .inputs(400);
  }
}
