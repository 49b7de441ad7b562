package io.keelmq.client.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

class ProgressTest {
  @TempDir Path folder;
  @RegisterExtension final CommandLineRun keelmq = new CommandLineRun();

  @Test
  void aTerminalShowsTheProgressOfABackupAndThenAnEmptyLine() {
    String backup = folder.resolve("backup").toString();

    assertEquals(0, keelmq.answering("").run("backup", "create", backup));
    assertShows("group g0: .*");

    assertEquals(0, keelmq.run("backup", "verify", backup));
    assertShows("group g0: 0 bytes of .* checked");
  }

  @Test
  void aScriptGetsNoProgress() {
    assertEquals(0, keelmq.run("backup", "create", folder.resolve("backup").toString()));
    assertEquals(List.of(), keelmq.errLines());
  }

  @Test
  void sendShowsItsProgressForAFile() {
    keelmq.broker.createTopic("orders");
    keelmq.answering("a\nb").inIsRedirected = true;

    assertEquals(0, keelmq.run("send", "--topic", "orders", "--quiet"));

    assertShows("sent 0, failed 0");
    assertEquals(List.of("sent 2, failed 0"), keelmq.outLines());
  }

  private void assertShows(String first) {
    String erase = Pattern.quote("\u001b[K");
    String lines = String.join("\n", keelmq.errLines());
    assertTrue(lines.matches("\n" + erase + first + "(\n.*)*\n" + erase), lines);
  }
}
