package io.keelmq.sdk;

import io.keelmq.common.HostPort;
import io.keelmq.local.ClusterFolder;
import io.keelmq.local.Distribution;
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
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A language with its SDK. The SDK is fetched once from the language's registry into a cache, and
 * the programs are copied to the build's folder. Thread-safe.
 */
public enum Toolchain {
  JAVA,
  NODE,
  PYTHON,
  GO;

  /** The folder {@code chaos-tests} of a checkout. Tests run in it. */
  static final Path MODULE = Path.of(System.getProperty("keelmq.module", "")).toAbsolutePath();

  static final Path SOURCES = MODULE.resolve("src/test/sdk");
  static final Path BUILD = MODULE.resolve("target/sdk");

  /** The version of the Java SDK, unless a test names another one. */
  static final String JAVA_VERSION = "5.2.0";

  /** A version with all calls of lite topics. */
  static final String LITE_JAVA_VERSION = "5.2.2";

  private static final Path TRUSTED = BUILD.resolve("trusted.pem");

  /** The prepared toolchains, each with the place of its SDK. */
  private static final Map<Toolchain, Path> PREPARED = new ConcurrentHashMap<>();

  /**
   * The command that runs a program of {@code src/test/sdk}. Builds it if necessary.
   *
   * @param name scenarios, lite, faults, starts, credentials, teams or stuck
   * @param javaVersion of the Java SDK; the others have their version in their sources
   */
  List<String> program(String name, String javaVersion) throws IOException, InterruptedException {
    return switch (this) {
      case JAVA -> {
        String type = "Sdk" + name.substring(0, 1).toUpperCase(Locale.ROOT) + name.substring(1);
        yield java(javaVersion, folder().resolve(type + ".java"));
      }
      case NODE -> program(folder().resolve(name + ".js"));
      case PYTHON -> program(folder().resolve(name + ".py"));
      case GO -> program(folder().resolve(name + ".go"));
    };
  }

  /** The same for any source file. */
  List<String> program(Path source) throws IOException, InterruptedException {
    return switch (this) {
      case JAVA -> java(JAVA_VERSION, source);
      case NODE -> List.of("node", source.toString());
      case PYTHON ->
          List.of(PREPARED.get(this).resolve("bin/python").toString(), source.toString());
      case GO -> {
        Path binary = folder().resolve(source.getFileName().toString().replace(".go", ""));
        CachedTool.install(folder(), "go", "build", "-o", binary.toString(), source.toString());
        yield List.of(binary.toString());
      }
    };
  }

  /** Prepares the SDK, and returns the command of a program. */
  public List<String> program(String name) throws IOException, InterruptedException {
    prepare();
    return program(name, JAVA_VERSION);
  }

  /** The nodes in the format that the SDK expects. */
  String accessPoint(List<Node> nodes) {
    return accessPointAt(nodes.stream().map(Node::client).toList());
  }

  /** Node's SDK accepts only one address. */
  String accessPointAt(List<HostPort> servers) {
    return servers.stream()
        .limit(this == NODE ? 1 : servers.size())
        .map(HostPort::toString)
        .collect(Collectors.joining(";"));
  }

  /** The command that runs a Java program with a version of the SDK. */
  static List<String> java(String version, Path source) {
    return javaCommand(
        "-Duser.home=" + JAVA.home(), "-cp", jar(version).toString(), source.toString());
  }

  /** The command of a small JVM that starts quickly. */
  static List<String> javaCommand(String... arguments) {
    var command = new ArrayList<>(List.of(Distribution.jdk("java"), "-Xmx256m"));
    command.addAll(Distribution.QUICK_START);
    command.addAll(List.of(arguments));
    return command;
  }

  static Path jar(String version) {
    return JAVA.folder().resolve("rocketmq-client-java-" + version + ".jar");
  }

  private static void require(String... command) {
    if (!Processes.answers(command)) {
      throw new MissingTool(command[0]);
    }
  }

  public String lowerCase() {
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

  /**
   * Copies the programs and fetches the SDK, if necessary. Throws {@link MissingTool} if the
   * language or its SDK is unavailable.
   */
  synchronized void prepare() throws IOException, InterruptedException {
    if (PREPARED.containsKey(this)) {
      return;
    }
    if (!Files.isDirectory(SOURCES)) {
      throw new MissingTool("a checkout of KeelMQ, which has the programs for the SDKs");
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
      PREPARED.put(this, fetch());
    }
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

  /** Fetches the SDK, if necessary, and returns its place. */
  Path fetch() throws IOException, InterruptedException {
    return switch (this) {
      case JAVA -> {
        if (!Files.exists(jar(JAVA_VERSION))) {
          throw new MissingTool(jar(JAVA_VERSION) + ", which `mvn package` copies");
        }
        yield folder();
      }
      case NODE -> {
        require("node", "--version");
        yield link(CachedTool.folder("sdk-node").resolve("node_modules"));
      }
      case PYTHON -> CachedTool.folder("sdk-python");
      case GO -> {
        // The build of a program fetches its dependencies into the cache of Go.
        require("go", "version");
        yield folder();
      }
    };
  }

  private Path link(Path packages) throws IOException {
    Path link = folder().resolve("node_modules");
    // The program of another JVM may be reading through the link.
    if (!Files.isSymbolicLink(link) || !Files.readSymbolicLink(link).equals(packages)) {
      ClusterFolder.deleteTree(link);
      // The link remains if its target is gone.
      Files.deleteIfExists(link);
      Files.createSymbolicLink(link, packages);
    }
    return link;
  }

  List<String> run(String name, Duration deadline, List<String> command, String... arguments)
      throws IOException, InterruptedException {
    var all = new ArrayList<>(command);
    all.addAll(List.of(arguments));
    return Processes.run(folder(), environment(), BUILD.resolve(name + ".log"), deadline, all);
  }
}
