package io.keelmq.client.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

class ProfileCommandTest {
  @TempDir Path home;
  @RegisterExtension final CommandLineRun keelmq = new CommandLineRun();
  private final Properties properties = (Properties) System.getProperties().clone();
  private Path file;
  private Path secret;

  @BeforeEach
  void chooseHome() throws IOException {
    keelmq.variables.put("HOME", home.toString());
    file = Files.createDirectories(home.resolve(".config/keelmq")).resolve("profiles");
    secret = Files.writeString(home.resolve("secret"), "correct-horse");
  }

  @AfterEach
  void forgetTheUser() {
    System.setProperties(properties);
  }

  @Test
  void optionsWinOverTheProfileWhichWinsOverVariables() {
    succeeds(
        "profile",
        "set",
        "prod",
        "--endpoints",
        "prod:1",
        "--access-key",
        "anna",
        "--secret-file",
        secret.toString());
    keelmq.variables.putAll(
        Map.of(
            "KEELMQ_ENDPOINTS",
            "other:1",
            "KEELMQ_TLS_CA",
            "missing.crt",
            "KEELMQ_PROFILE",
            "prod"));

    succeeds("topic", "list");
    assertEquals(
        List.of("prod:1", "anna", secret.toString(), ""),
        List.of(
            keelmq.endpoints,
            System.getProperty("keelmq.access.key"),
            System.getProperty("keelmq.secret.file"),
            System.getProperty("keelmq.tls.ca")));

    succeeds("topic", "list", "--endpoints", "given:1", "--access-key", "ben");
    assertEquals(
        List.of("given:1", "ben"),
        List.of(keelmq.endpoints, System.getProperty("keelmq.access.key")));
  }

  @Test
  void changesAFileFromWindowsAndKeepsItsOtherLines() throws IOException {
    Files.writeString(
        file,
        "\uFEFF# mine\r\ndev.endpoints = dev:1\r\ndev.access-key=x\r\nold.endpoints=old:1\r\n");

    succeeds("profile", "set", "dev", "--access-key", "");
    succeeds("profile", "set", "prod", "--endpoints", "prod:1");
    succeeds("profile", "delete", "old");
    succeeds("profile", "list", "--profile", "dev");

    assertLinesMatch(
        List.of("PROFILE.*", "dev +yes +dev:1 +- +no", "prod +no +prod:1 +- +no"),
        keelmq.outLines());
    assertEquals(
        List.of("# mine", "dev.endpoints = dev:1", "prod.endpoints=prod:1"),
        Files.readAllLines(file));
  }

  @Test
  void refusesAnUnknownProfileInsteadOfUsingAnotherCluster() {
    refuses("has no profile \"prod\"", "topic", "list", "--profile", "prod");
    assertNull(keelmq.endpoints);
  }

  @Test
  void neitherStoresNorPrintsASecret() throws IOException {
    refuses("names no file", "profile", "set", "prod", "--secret-file", "correct-horse");
    assertFalse(Files.exists(file));

    Files.writeString(file, "prod.secret=correct-horse\n");
    refuses("line 1: expected NAME.KEY=VALUE", "profile", "list");
    assertFalse(keelmq.errLines().toString().contains("correct-horse"));
  }

  @Test
  void doesNotTakeTheSecretOfAnotherClusterFromItsVariable() {
    succeeds("profile", "set", "prod", "--access-key", "anna");
    succeeds("profile", "set", "dev", "--endpoints", "dev:1");
    keelmq.variables.put("KEELMQ_SECRET", "other");

    refuses("profile prod has no secret", "topic", "list", "--profile", "prod");
    refuses("KEELMQ_SECRET is set", "topic", "list", "--profile", "dev");
  }

  @Test
  void refusesWhatWouldBreakTheFile() {
    refuses("not a profile name", "profile", "set", "a.b", "--endpoints", "a:1");
    refuses("control character", "profile", "set", "a", "--access-key", "x\nb.endpoints=c:1");
    refuses("nothing to set", "profile", "set", "a");
  }

  private void succeeds(String... words) {
    assertEquals(0, keelmq.run(words), () -> keelmq.errLines().toString());
  }

  private void refuses(String reason, String... words) {
    assertEquals(2, keelmq.run(words));
    assertTrue(keelmq.errLines().get(0).contains(reason), keelmq.errLines()::toString);
  }
}
