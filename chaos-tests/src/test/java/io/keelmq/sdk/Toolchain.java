package io.keelmq.sdk;

import io.keelmq.local.Node;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.opentest4j.AssertionFailedError;

/**
 * A language with its SDK, which is fetched once from the language's registry into the build's
 * folder. Thread-safe.
 */
enum Toolchain {
  JAVA {
    @Override
    Optional<String> missing() {
      // Maven copies the SDK to this folder, and Java runs this test.
      return Files.isDirectory(folder())
          ? Optional.empty()
          : Optional.of("target/sdk/java: no SDK");
    }

    @Override
    void fetch() {}

    @Override
    List<String> program(Path source) {
      throw new IllegalStateException("needs a version: see java()");
    }

    @Override
    List<String> program(String name, String javaVersion) {
      String type = "Sdk" + name.substring(0, 1).toUpperCase(Locale.ROOT) + name.substring(1);
      return java(javaVersion, folder().resolve(type + ".java"));
    }
  },

  NODE {
    @Override
    Optional<String> missing() {
      return Processes.answers("node", "--version") && Processes.answers("npm", "--version")
          ? Optional.empty()
          : Optional.of("node or npm is not installed");
    }

    @Override
    void fetch() throws IOException, InterruptedException {
      // The dependencies of the SDK do not need their install scripts.
      install("npm", "install", "--ignore-scripts", "--no-audit", "--no-fund", "--no-package-lock");
    }

    @Override
    List<String> program(Path source) {
      return List.of("node", source.toString());
    }
  },

  PYTHON {
    @Override
    Optional<String> missing() {
      return Processes.answers("python3", "-c", "import venv, ensurepip")
          ? Optional.empty()
          : Optional.of("python3 with venv is not installed");
    }

    @Override
    void fetch() throws IOException, InterruptedException {
      if (!Files.exists(python())) {
        install("python3", "-m", "venv", "venv");
      }
      install(
          python().toString(),
          "-m",
          "pip",
          "install",
          "-q",
          "--disable-pip-version-check",
          "-r",
          "requirements.txt");
    }

    @Override
    List<String> program(Path source) {
      return List.of(python().toString(), source.toString());
    }

    private Path python() {
      return folder().resolve("venv/bin/python");
    }
  },

  GO {
    @Override
    Optional<String> missing() {
      return Processes.answers("go", "version")
          ? Optional.empty()
          : Optional.of("go is not installed");
    }

    /** The build fetches the dependencies that it needs. */
    @Override
    void fetch() {}

    @Override
    List<String> program(Path source) throws IOException, InterruptedException {
      Path binary = folder().resolve(source.getFileName().toString().replace(".go", ""));
      install("go", "build", "-o", binary.toString(), source.toString());
      return List.of(binary.toString());
    }
  };

  static final Path SOURCES = Path.of("src/test/sdk").toAbsolutePath();
  private static final Path BUILD = Path.of("target/sdk").toAbsolutePath();
  private static final Path TRUSTED = BUILD.resolve("trusted.pem");
  private static final Duration INSTALL_WITHIN = Duration.ofMinutes(5);

  private static final Set<Toolchain> PREPARED = ConcurrentHashMap.newKeySet();

  /**
   * Errors of the registries' clients that mean that the registry does not answer or does not have
   * the package.
   */
  private static final Pattern UNREACHABLE =
      Pattern.compile(
          "ENOTFOUND|EAI_AGAIN|ETIMEDOUT|ECONNREFUSED|ECONNRESET|npm (ERR!|error) code E[45]"
              + "|Could not find a version|No matching distribution|Max retries exceeded"
              + "|dial tcp|no such host|i/o timeout|connection refused|40[34] Forbidden|404 Not Found"
              + "|410 Gone|50[234] ");

  /** A registry does not provide a package. This is not a fault of KeelMQ. */
  static final class RegistryUnreachable extends IOException {
    private static final long serialVersionUID = 1L;

    RegistryUnreachable(Toolchain toolchain, String output) {
      super("the registry of " + toolchain.lowerCase() + " does not give the SDK: " + output);
    }
  }

  /** The missing part of the language's tools; empty if all are installed. */
  abstract Optional<String> missing();

  abstract void fetch() throws IOException, InterruptedException;

  /** The command that runs a program. Builds it if necessary. */
  abstract List<String> program(Path source) throws IOException, InterruptedException;

  /**
   * The command that runs a program of {@code src/test/sdk}.
   *
   * @param name scenarios, faults, starts, credentials or teams
   * @param javaVersion of the Java SDK; the others have their version in their sources
   */
  List<String> program(String name, String javaVersion) throws IOException, InterruptedException {
    String ending =
        switch (this) {
          case NODE -> ".js";
          case PYTHON -> ".py";
          case GO -> ".go";
          case JAVA -> ".java";
        };
    return program(folder().resolve(name + ending));
  }

  /**
   * Prepares the SDK, and returns the command of a program. Skips the test if the SDK cannot be
   * had.
   */
  List<String> programOrSkip(String name) throws IOException, InterruptedException {
    missing().ifPresent(Assumptions::abort);
    try {
      prepare();
      return program(name, "5.2.0");
    } catch (RegistryUnreachable e) {
      return Assumptions.abort(e.getMessage());
    }
  }

  /** The nodes in the format that the SDK expects. Node's SDK accepts only one address. */
  String accessPoint(List<Node> nodes) {
    return nodes.stream()
        .limit(this == NODE ? 1 : nodes.size())
        .map(node -> node.client().toString())
        .collect(Collectors.joining(";"));
  }

  /** The command that runs a Java program with a version of the SDK. */
  static List<String> java(String version, Path source) {
    return List.of(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-Xmx256m",
        "-XX:TieredStopAtLevel=1",
        "-Duser.home=" + JAVA.home(),
        "-cp",
        JAVA.folder().resolve("rocketmq-client-java-" + version + ".jar").toString(),
        source.toString());
  }

  String lowerCase() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** The folder with the SDK and its programs. */
  Path folder() {
    return BUILD.resolve(lowerCase());
  }

  /** The home folder for the programs. SDKs write their logs there. */
  Path home() {
    return BUILD.resolve("home");
  }

  /**
   * Makes all programs trust these certificates. The SDKs of Node and Python verify the
   * certificates of servers, and read additional ones from this file.
   *
   * @param pem any number of certificates
   */
  static void trust(String pem) throws IOException {
    Files.createDirectories(BUILD);
    Files.writeString(TRUSTED, pem);
  }

  Map<String, String> environment() {
    var environment = new HashMap<String, String>();
    environment.put("HOME", home().toString());
    if (Files.exists(TRUSTED)) {
      environment.put("GRPC_DEFAULT_SSL_ROOTS_FILE_PATH", TRUSTED.toString());
      environment.put("NODE_EXTRA_CA_CERTS", TRUSTED.toString());
    }
    return environment;
  }

  /** Copies the programs and fetches the SDK, if necessary. */
  synchronized void prepare() throws IOException, InterruptedException {
    if (PREPARED.contains(this)) {
      return;
    }
    Files.createDirectories(folder());
    Files.createDirectories(home());
    // Another JVM may prepare the same SDK.
    Path lock = BUILD.resolve(lowerCase() + ".lock");
    try (var channel =
        FileChannel.open(lock, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      // Released when the channel is closed.
      channel.lock();
      copySources();
      fetch();
    }
    PREPARED.add(this);
  }

  private void copySources() throws IOException {
    try (Stream<Path> sources = Files.list(SOURCES.resolve(lowerCase()))) {
      for (Path source : sources.filter(Files::isRegularFile).toList()) {
        Path target = folder().resolve(source.getFileName());
        if (!Files.exists(target) || Files.mismatch(source, target) >= 0) {
          Files.copy(source, target, StandardCopyOption.REPLACE_EXISTING);
        }
      }
    }
  }

  List<String> run(String name, Duration deadline, List<String> command, String... arguments)
      throws IOException, InterruptedException {
    var all = new ArrayList<>(command);
    all.addAll(List.of(arguments));
    return Processes.run(folder(), environment(), BUILD.resolve(name + ".log"), deadline, all);
  }

  /**
   * Runs an install command with the user's own home folder, where the clients of registries have
   * their caches.
   */
  void install(String... command) throws IOException, InterruptedException {
    try {
      Processes.run(
          folder(),
          Map.of(),
          BUILD.resolve(lowerCase() + "-install.log"),
          INSTALL_WITHIN,
          List.of(command));
    } catch (AssertionFailedError e) {
      if (UNREACHABLE.matcher(e.getMessage()).find()) {
        throw new RegistryUnreachable(this, e.getMessage());
      }
      throw e;
    }
  }
}
