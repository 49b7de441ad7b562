package io.keelmq.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Where a program finds its access key and secret, and the error if one is missing. */
class CredentialsTest {

  private static final Optional<Credentials> ANNA = Optional.of(new Credentials("anna", "geheim"));

  @TempDir Path folder;

  @Test
  void areReadFromTheVariables() throws Exception {
    Path file = Files.writeString(folder.resolve("anna"), "\ufeffgeheim\r\n");

    assertEquals(Optional.empty(), of());
    assertEquals(Optional.empty(), of("KEELMQ_ACCESS_KEY", " "));
    assertEquals(ANNA, of("KEELMQ_ACCESS_KEY", "anna", "KEELMQ_SECRET", "geheim"));
    assertEquals(ANNA, of("KEELMQ_ACCESS_KEY", "anna", "KEELMQ_SECRET_FILE", file.toString()));
    assertEquals(
        ANNA,
        Credentials.of(
            Map.of(
                    "KEELMQ_ACCESS_KEY",
                    "anna",
                    "KEELMQ_SECRET_FILE",
                    file.toString(),
                    "KEELMQ_SECRET",
                    "another")
                ::get));
  }

  @Test
  void errorsNameTheMissingPart() throws Exception {
    assertRefused("KEELMQ_SECRET_FILE or KEELMQ_SECRET", "KEELMQ_ACCESS_KEY", "anna");
    assertRefused("set KEELMQ_ACCESS_KEY", "KEELMQ_SECRET", "geheim");
    assertRefused(
        "there is no such file", "KEELMQ_ACCESS_KEY", "anna", "KEELMQ_SECRET_FILE", "/none/such");
    assertRefused("except comma", "KEELMQ_ACCESS_KEY", "an,na", "KEELMQ_SECRET", "geheim");
    Path users = Files.writeString(folder.resolve("users"), "anna=geheim\n");
    assertRefused(
        "one line with the secret of anna",
        "KEELMQ_ACCESS_KEY",
        "anna",
        "KEELMQ_SECRET_FILE",
        users.toString());
    Path empty = Files.writeString(folder.resolve("empty"), "\n");
    assertRefused(
        "one line with the secret of anna",
        "KEELMQ_ACCESS_KEY",
        "anna",
        "KEELMQ_SECRET_FILE",
        empty.toString());
  }

  @Test
  void toStringHidesTheSecret() {
    assertEquals("anna", ANNA.orElseThrow().toString());
  }

  private static Optional<Credentials> of(String... variables) {
    return Credentials.of(name -> {
      for (int i = 0; i < variables.length; i += 2) {
        if (variables[i].equals(name)) {
          return variables[i + 1];
        }
      }
      return null;
    });
  }

  private static void assertRefused(String why, String... variables) {
    String message = assertThrows(IllegalArgumentException.class, () -> of(variables)).getMessage();

    assertTrue(message.contains(why), message);
    assertFalse(message.contains("geheim"), message);
  }
}
