package io.keelmq.common;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/** The version and the commit from which a program was built. */
public final class Build {

  private static final String UNKNOWN = "unknown";

  /**
   * A file beside the jars of a distribution. Inside a jar, each commit would change that jar, and
   * Maven would compile all modules that depend on it again.
   */
  private static final String COMMIT_FILE = "keelmq.commit";

  private Build() {}

  /** The version of the jar that has this class, or "unknown" if it is not in a jar. */
  public static String version(Class<?> program) {
    return Objects.requireNonNullElse(program.getPackage().getImplementationVersion(), UNKNOWN);
  }

  /** Returns "unknown" outside a distribution, and for a build without git. */
  public static String commit(Class<?> program) {
    String jar = program.getProtectionDomain().getCodeSource().getLocation().toString();
    if (!jar.startsWith("file:")) {
      return UNKNOWN;
    }
    try {
      String commit = Files.readString(Path.of(URI.create(jar)).resolveSibling(COMMIT_FILE));
      return commit.isBlank() ? UNKNOWN : commit.strip();
    } catch (IOException | IllegalArgumentException e) {
      return UNKNOWN;
    }
  }

  /** The line that every program prints for {@code --version}. */
  public static String describe(Class<?> program) {
    return "keelmq %s (commit %s, Java %s)"
        .formatted(version(program), commit(program), Runtime.version());
  }
}
