package io.keelmq.bench.load;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** What a program has printed as lines of JSON. */
public record JsonLines(int exitCode, List<JsonObject> lines) {

  /** Runs the program, and ends it after the limit. Its messages go to standard error. */
  public static JsonLines of(ProcessBuilder program, Duration limit) throws IOException {
    Process process = program.redirectError(ProcessBuilder.Redirect.INHERIT).start();
    var stop = new Thread(process::destroy);
    Runtime.getRuntime().addShutdownHook(stop);
    CompletableFuture.delayedExecutor(limit.toSeconds(), TimeUnit.SECONDS)
        .execute(process::destroy);
    try (var output = process.inputReader(StandardCharsets.UTF_8)) {
      List<JsonObject> lines =
          output
              .lines()
              .filter(line -> line.startsWith("{"))
              .map(line -> JsonParser.parseString(line).getAsJsonObject())
              .toList();
      return new JsonLines(process.onExit().join().exitValue(), lines);
    } finally {
      process.destroy();
      Runtime.getRuntime().removeShutdownHook(stop);
    }
  }
}
