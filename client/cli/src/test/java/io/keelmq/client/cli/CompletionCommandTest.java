package io.keelmq.client.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.testing.Tools;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CompletionCommandTest {
  @TempDir Path folder;

  @Test
  void bashCompletesCommandsAndOptions() throws Exception {
    var keelmq = new CommandLineRun();
    assertEquals(0, keelmq.run("completion"));
    Files.writeString(
        folder.resolve("script"),
        keelmq.out()
            + """
            # It works only while a user presses Tab.
                compopt() { :; }
                try() {
              COMP_LINE="$*" COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
              _complete_keelmq
              echo "${COMPREPLY[*]}"
            }
            try keelmq defin
            try keelmq definitions apply --dr
            try keelmq topic list --prof
            """);

    Process bash =
        new ProcessBuilder(Tools.require("bash").toString(), "script")
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .start();

    assertEquals(
        "definitions\n--dry-run\n--profile\n",
        new String(bash.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
    assertEquals(0, bash.waitFor());
  }
}
