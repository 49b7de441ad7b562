package io.keelmq.sdk;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A client with recorded scenarios: those of {@code src/test/remoting/README.md}, or the lite
 * topics and ordered sends of {@code src/test/sdk/README.md}.
 */
enum ScenarioClient {
  JAVA_4_5("java-4.5.2"),
  JAVA_4_9("java-4.9.8"),
  JAVA_5_5("java-5.5.0"),
  JAVA_5_5_1("java-5.5.1"),
  GO("go"),
  PYTHON("python"),
  JAVA_SDK("sdk-java-" + Toolchain.LITE_JAVA_VERSION),
  JAVA_SDK_FIFO("sdk-java-" + Toolchain.JAVA_VERSION);

  static final Path SOURCES = Toolchain.MODULE.resolve("src/test/remoting");

  private static final String ALL = "sync delay transaction tag push orderly broadcast retry";
  private static final String SINCE_4_5 =
      ALL
          + " async batch twice receipt errors compressed sql start rebalance pull forward suspend"
          + " characters";
  private static final String SINCE_4_9 =
      SINCE_4_5 + " lite-pull assign seek request trace large-batch slow canary";

  private static final String TOOLS =
      "connector no-topic no-group empty-topic new-group one-commit definitions cluster";
  private static final Map<ScenarioClient, List<String>> BUILT = new HashMap<>();

  private final String title;

  ScenarioClient(String title) {
    this.title = title;
  }

  String title() {
    return title;
  }

  /** The client whose record this one must match. A patch release has none of its own. */
  ScenarioClient recordedWith() {
    return this == JAVA_5_5_1 ? JAVA_5_5 : this;
  }

  /** Those that need neither an operator's rights nor a cluster for themselves. */
  List<String> scenarios() {
    String names =
        switch (this) {
          case JAVA_4_5 -> SINCE_4_5;
          case JAVA_4_9 -> SINCE_4_9;
          case JAVA_5_5, JAVA_5_5_1 ->
              SINCE_4_9 + " methods timer assignment pop pop-retry pop-slow";
          case GO -> ALL + " batch pull forward";
          case JAVA_SDK ->
              "lite-order lite-takeover lite-suspend lite-retry lite-start lite-errors";
          case JAVA_SDK_FIFO -> "ordered-sends";
          case PYTHON -> ALL;
        };
    return List.of(names.split(" ", -1));
  }

  /** Those of programs that send admin requests. */
  List<String> toolScenarios() {
    return switch (this) {
      case JAVA_4_9 -> List.of("connector");
      case JAVA_5_5, JAVA_5_5_1 -> List.of(TOOLS.split(" ", -1));
      default -> List.of();
    };
  }

  /** The others. */
  List<String> operatorScenarios() {
    return switch (this) {
      case JAVA_4_5, JAVA_SDK, JAVA_SDK_FIFO -> List.of();
      case JAVA_4_9, JAVA_5_5, JAVA_5_5_1 -> List.of("mqadmin", "settings", "switch", "outage");
      case GO, PYTHON -> List.of("outage");
    };
  }

  /** Builds the program once, and returns its command. */
  List<String> program() throws IOException, InterruptedException {
    synchronized (BUILT) {
      if (!BUILT.containsKey(this)) {
        BUILT.put(this, build());
      }
      return BUILT.get(this);
    }
  }

  private List<String> build() throws IOException, InterruptedException {
    return switch (this) {
      case JAVA_4_5 -> RemotingJava.V4_5.program("Scenarios45");
      case JAVA_4_9 -> RemotingJava.V4_9.program("Scenarios49");
      case JAVA_5_5 -> RemotingJava.V5_5.program("Scenarios55");
      case JAVA_5_5_1 -> RemotingJava.V5_5_1.program("Scenarios55");
      case JAVA_SDK -> {
        Toolchain.JAVA.prepare();
        yield Toolchain.JAVA.program("lite", Toolchain.LITE_JAVA_VERSION);
      }
      case JAVA_SDK_FIFO -> {
        Toolchain.JAVA.prepare();
        yield Toolchain.JAVA.program("order");
      }
      case GO -> RemotingGo.program(RemotingGo.MODULE.resolve("scenarios.go"));
      case PYTHON ->
          List.of(
              CachedTool.folder("remoting-python").resolve("bin/python").toString(),
              "-Xutf8",
              SOURCES.resolve("python/scenarios.py").toString());
    };
  }
}
