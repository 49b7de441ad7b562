package io.keelmq.local;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * What a node starts from: the programs, and the settings for their brokers. Immutable.
 *
 * @param brokerSettings in addition to the addresses; releases may support different settings
 */
public record Release(Distribution distribution, Map<String, String> brokerSettings) {

  public Release {
    brokerSettings = Map.copyOf(brokerSettings);
  }

  /**
   * The JVM's memory options for the broker setting {@code memory}, as bin/broker computes them.
   */
  List<String> memoryOptions() throws IOException {
    String memory = brokerSettings.get("memory");
    Path script = distribution.home().resolve("bin/memory.sh");
    if (memory == null || !Files.exists(script)) {
      return List.of();
    }
    var bash =
        new ProcessBuilder(
            "bash",
            "-c",
            "unset KEELMQ_JAVA_OPTS; source \"$0\"; keelmq_memory \"$1\"; echo \"${KEELMQ_JAVA_OPTS:-}\"",
            script.toString(),
            "memory=" + memory);
    Process process = bash.redirectError(ProcessBuilder.Redirect.INHERIT).start();
    try (var out = process.inputReader(StandardCharsets.UTF_8)) {
      String options = String.valueOf(out.readLine()).strip();
      return options.isEmpty() ? List.of() : List.of(options.split(" +"));
    }
  }
}
