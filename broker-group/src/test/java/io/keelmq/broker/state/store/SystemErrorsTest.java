package io.keelmq.broker.state.store;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

class SystemErrorsTest {

  private static final Path FULL = Path.of("/dev/full");

  /**
   * Also passes with {@code LC_ALL=C.UTF-8 LANGUAGE=de}, where the C library has German messages.
   */
  @Test
  void knowsAFullDiskInTheLanguageOfThisProcess() throws IOException {
    Assumptions.assumeTrue(Files.exists(FULL));
    try (var device = new FileOutputStream(FULL.toFile())) {
      var full = assertThrows(IOException.class, () -> device.write(1));

      assertTrue(SystemErrors.isFullDisk(full.getMessage()), full.getMessage());
      assertTrue(
          SystemErrors.isFullDisk("While appending to file: /a/1.sst: " + full.getMessage()));
    }
  }

  @Test
  void knowsTheTextsOfAnotherLanguageBesideTheEnglishOnes() {
    var german =
        new SystemErrors(
            Optional.of("Auf dem Gerät ist kein Speicherplatz mehr verfügbar"),
            Optional.of("Datei oder Verzeichnis nicht gefunden"));

    assertTrue(german.meansFull("write: Auf dem Gerät ist kein Speicherplatz mehr verfügbar"));
    assertTrue(german.meansFull("No space left on device"));
    assertTrue(german.meansFull("Disk quota exceeded"));
    assertTrue(german.meansMissing("/a/1.sst: Datei oder Verzeichnis nicht gefunden"));
    assertFalse(german.meansFull("Eingabe-/Ausgabefehler"));
    assertFalse(german.meansFull(null));
    assertFalse(german.meansMissing("Keine Berechtigung"));
  }
}
