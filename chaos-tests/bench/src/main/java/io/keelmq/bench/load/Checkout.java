package io.keelmq.bench.load;

import io.keelmq.local.ClusterFailure;
import io.keelmq.local.SystemCommand;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** The files and tools that a checkout has, and a distribution lacks. Stateless. */
public final class Checkout {
  public static final Duration PREPARE_WITHIN = Duration.ofMinutes(15);

  private Checkout() {}

  /** The folder of a tool of {@code scripts/tools}. Installs the tool if necessary. */
  public static String tool(String name) {
    List<String> command = List.of(file("../scripts/tools"), name);
    // Only the first call can have the installer's messages before the folder.
    SystemCommand.output(command, PREPARE_WITHIN);
    return SystemCommand.output(command);
  }

  /**
   * @param name relative to the module {@code chaos-tests}
   */
  public static String file(String name) {
    Path file = Path.of(System.getProperty("keelmq.module", ""), name).toAbsolutePath().normalize();
    if (!Files.exists(file)) {
      throw new ClusterFailure(
          ClusterFailure.Kind.PRECONDITION,
          "this benchmark needs scripts/bench of a built checkout: there is no " + file);
    }
    return file.toString();
  }
}
