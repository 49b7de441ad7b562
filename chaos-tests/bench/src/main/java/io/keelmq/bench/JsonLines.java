package io.keelmq.bench;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.keelmq.local.ClusterFailure;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Runs a program that prints its results as lines of JSON. Stateless. */
final class JsonLines {

  private JsonLines() {}

  /** Waits for the program's end. Its messages go to this program's standard error. */
  static List<JsonObject> of(List<String> command) throws IOException {
    Process process =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    var stop = new Thread(process::destroy);
    Runtime.getRuntime().addShutdownHook(stop);
    try (var output = process.inputReader(StandardCharsets.UTF_8)) {
      List<JsonObject> results =
          output
              .lines()
              .filter(line -> line.startsWith("{"))
              .map(line -> JsonParser.parseString(line).getAsJsonObject())
              .toList();
      if (process.onExit().join().exitValue() != 0 || results.isEmpty()) {
        throw new ClusterFailure(
            "`%s` ended with exit code %d and %d results"
                .formatted(String.join(" ", command), process.exitValue(), results.size()));
      }
      return results;
    } finally {
      process.destroy();
      Runtime.getRuntime().removeShutdownHook(stop);
    }
  }
}
