package io.keelmq.sdk;

import io.keelmq.local.SystemCommand;
import io.keelmq.local.Waiting;
import io.keelmq.sdk.SdkVerdict.Outage;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The programs of {@link SdkLoad} in a pod that has KeelMQ's image. Their cluster is out of this
 * JVM's reach, so the caller creates and reads their topics. Owned by one thread at a time.
 */
public final class PodLoad implements AutoCloseable {

  public static final String POD = "applications";

  /** A program then sends about five messages a second. */
  private static final int SLOWDOWN = 12;

  private static final Duration WITHIN = Duration.ofMinutes(3);

  /**
   * A built program.
   *
   * @param name ends with that of its client, and begins the names of its topics
   * @param files a Go program, or the class path of a Java program
   * @param mainClass empty for Go
   */
  public record Program(String name, List<String> files, String mainClass) {

    public static Program javaSdk() throws IOException, InterruptedException {
      Toolchain.JAVA.prepare();
      String jar = Toolchain.jar(Toolchain.JAVA_VERSION).toString();
      // A JRE cannot run a source file.
      Path source = Toolchain.SOURCES.resolve("java/SdkFaults.java");
      return java("java", RemotingJava.compile("pod", jar, source, "SdkFaults"));
    }

    public static Program javaRemoting() throws IOException, InterruptedException {
      return java(RemotingJava.V5_5.clientName(), RemotingJava.V5_5.program("Faults"));
    }

    /**
     * @param client as in {@code scripts/chaos}
     */
    public static Program go(String name, String client) throws IOException, InterruptedException {
      return new Program(name, SdkLoad.Client.named(client, SdkLoad.Consumers.USUAL).command(), "");
    }

    private static Program java(String name, List<String> command) {
      int at = command.indexOf("-cp");
      return new Program(
          name, List.of(command.get(at + 1).split(File.pathSeparator, -1)), command.get(at + 2));
    }

    public List<String> topics() {
      return Stream.of("normal", "fifo", "delay", "transaction", "pipelined")
          .filter(lane -> SdkLoad.isRemoting(name) || !lane.equals("pipelined"))
          .map(lane -> SdkLoad.prefix(name) + "-" + lane)
          .toList();
    }

    /** What it needs in the cluster, as lines of a definitions file. */
    public Stream<String> definitions() {
      return topics().stream()
          .map(topic -> {
            String lane = topic.substring(topic.indexOf('-') + 1);
            // Retries of Remoting clients must not count as copies.
            String kind =
                lane.equals("pipelined")
                    ? "\"type\": \"normal\""
                    : SdkLoad.isRemoting(name)
                        ? "\"type\": \"mixed\", \"deduplicate\": \"on\""
                        : "\"type\": \"" + lane + "\"";
            return "{\"topic\": \"%s\", %s}".formatted(topic, kind);
          });
    }
  }

  private final List<String> kubectl;
  private final Map<String, String> environment;
  private final Path logs;
  private final Map<Program, SdkProgram> running =
      new TreeMap<>((one, other) -> one.name().compareTo(other.name()));

  /**
   * @param kubectl the command, with the pod's namespace
   * @param environment the programs' credentials and options
   */
  public PodLoad(List<String> kubectl, Map<String, String> environment, Path logs) {
    this.kubectl = kubectl;
    this.environment = environment;
    this.logs = logs;
  }

  /** Returns when the program works, so that the starts of several do not compete for the CPU. */
  public void start(Program program, String nameServer) throws IOException {
    running.put(program, launch(program, nameServer));
    awaitWork(program, running.get(program), 0);
  }

  /** Runs a program until all its kinds of messages have arrived. */
  public void visit(Program program, String nameServer) throws IOException {
    try (SdkProgram visitor = launch(program, nameServer)) {
      awaitWork(program, visitor, 0);
    }
  }

  /** Waits until each program has sent and received all kinds of messages after a time. */
  public void awaitWork(long sinceMillis) {
    running.forEach((program, process) -> awaitWork(program, process, sinceMillis));
  }

  /** For each program: its sends, and whether it has sent and received after a time. */
  public String progress(long sinceMillis) {
    var parts = new ArrayList<String>();
    running.forEach((program, process) ->
        parts.add(
            "%s sent=%d failed=%d works=%b"
                .formatted(
                    program.name(),
                    process.verdict().sent(),
                    process.verdict().failed(),
                    process.verdict().worksSince(sinceMillis))));
    return String.join(", ", parts);
  }

  /** Writes the failed calls of each program into a file. */
  public void logFailures() throws IOException {
    for (Map.Entry<Program, SdkProgram> each : running.entrySet()) {
      Files.write(
          logs.resolve(each.getKey().name() + "-failures.log"),
          each.getValue().verdict().failures().stream()
              .map(call -> Instant.ofEpochMilli(call.beganMillis()) + " " + call)
              .sorted()
              .toList());
    }
  }

  public void stopSending() {
    running.values().forEach(SdkProgram::stopSending);
    running.values().forEach(process -> process.await("stopped", WITHIN));
  }

  /** Waits for the last messages, and ends the programs. The verdict reports missing ones. */
  public void finish() {
    Waiting.until(
        WITHIN, () -> running.values().stream().allMatch(each -> each.verdict().isDrained()));
    close();
  }

  /**
   * Prints the figures of each program, and returns the promises that were broken.
   *
   * @param bodies reads the messages of some topics
   * @param resets the times at which calls of Remoting clients may fail too
   */
  public List<String> judge(
      Function<List<String>, Stream<String>> bodies, List<Outage> outages, List<Outage> resets) {
    var broken = new ArrayList<String>();
    running.forEach((program, process) -> {
      var copies = new HashMap<String, Integer>();
      bodies.apply(program.topics()).forEach(body -> copies.merge(body, 1, Integer::sum));
      String name = program.name();
      var excused = new ArrayList<>(outages);
      if (SdkLoad.isRemoting(name)) {
        excused.addAll(resets);
      }
      SdkLoad.Result result =
          SdkLoad.judge(
              name, process.verdict(), copies, SdkLoad.mustSucceed(name), kind -> excused);
      result.lines().forEach(line -> System.out.println(logs.getFileName() + ": " + line));
      broken.addAll(result.broken());
    });
    return broken;
  }

  @Override
  public void close() {
    running.values().forEach(SdkProgram::close);
  }

  private static void awaitWork(Program program, SdkProgram process, long sinceMillis) {
    process.await("open", WITHIN);
    Waiting.require(
        WITHIN,
        () -> process.verdict().worksSince(sinceMillis),
        program.name() + " did not send and receive");
  }

  private SdkProgram launch(Program program, String nameServer) throws IOException {
    List<String> files = copy(program);
    List<String> command = kubectl("exec", "--stdin", POD, "--", "env", "HOME=/tmp");
    environment.forEach((name, value) -> command.add(name + "=" + value));
    command.add("SLOWDOWN=" + SLOWDOWN);
    command.add("REQUEST_SECONDS=" + SdkLoad.DEFAULT_TIMEOUT.toSeconds());
    command.add("CONSUMERS=usual");
    if (program.mainClass().isEmpty()) {
      command.addAll(files);
    } else {
      List<String> java =
          Toolchain.javaCommand(
              "--add-opens=java.base/java.nio=ALL-UNNAMED",
              "-Duser.home=/tmp",
              "-cp",
              String.join(":", files),
              program.mainClass());
      command.add("java");
      command.addAll(java.subList(1, java.size()));
    }
    command.addAll(List.of(nameServer, SdkLoad.prefix(program.name())));
    return SdkProgram.start(logs, Map.of(), logs.resolve(program.name() + ".log"), command);
  }

  /** Returns the files' names in the pod. */
  private List<String> copy(Program program) {
    var copies = new ArrayList<String>();
    for (String file : program.files()) {
      String source = file.replaceFirst("/\\*$", "");
      String target = "/tmp/%s-%s".formatted(program.name(), Path.of(source).getFileName());
      SystemCommand.output(kubectl("cp", source, POD + ":" + target), WITHIN);
      copies.add(target + file.substring(source.length()));
    }
    return copies;
  }

  private List<String> kubectl(String... arguments) {
    var command = new ArrayList<>(kubectl);
    command.addAll(List.of(arguments));
    return command;
  }
}
