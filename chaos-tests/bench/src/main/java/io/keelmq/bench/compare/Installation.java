package io.keelmq.bench.compare;

import com.google.gson.Gson;
import io.keelmq.bench.load.Testbed;
import io.keelmq.bench.recovery.FailoverBench;
import io.keelmq.client.KeelException;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.Sandbox;
import io.keelmq.local.SystemCommand;
import io.keelmq.local.Waiting;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.commons.io.FileUtils;

/**
 * The processes of a contender: its servers and its {@link Driver}. They stay warm for all rounds.
 * In a sandbox, they are suspended outside their turns. Owned by one thread.
 */
final class Installation implements Alternation.Participant {

  private record Backlog(String topic, long messages) {}

  /** For the timers that became due during a suspension, and for an election. */
  private static final Duration SETTLE = Duration.ofSeconds(4);

  /** Longer than the driver's own limits together. */
  private static final Duration ANSWER_WITHIN = Duration.ofMinutes(6);

  private final Contender contender;
  private final Path folder;
  private final int maxMessages;

  /** The topic of the latest asynchronous load, for each kind of message. */
  private final Map<Workload, Backlog> backlogs = new HashMap<>();

  private Servers servers = new Servers.Foreign("", List.of());
  private Process driver;
  private int topics;

  Installation(Contender contender, Path folder, int maxMessages) {
    this.contender = contender;
    this.folder = folder;
    this.maxMessages = maxMessages;
  }

  void start() throws IOException {
    ClientLibrary library = contender.kind().library;
    var jvms = new Jvms(folder, library.compile(folder.resolve("classes")), contender.clientJvm());
    servers =
        switch (contender.kind()) {
          case KEELMQ, KEELMQ_REMOTING, KEELMQ_SDK -> new KeelServers(contender);
          case ROCKETMQ_HA -> RocketmqServers.start(contender, folder, "ASYNC_FLUSH");
          case ROCKETMQ_HA_SYNC -> RocketmqServers.start(contender, folder, "SYNC_FLUSH");
          case KAFKA -> KafkaServers.start(contender, folder);
        };
    if (servers instanceof KeelServers own) {
      own.start();
    }
    driver =
        jvms.builder(
                "client",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-Drocketmq.log.level=ERROR",
                "-Drocketmq.log.root=" + jvms.home("logs"),
                Driver.class.getName(),
                library.name(),
                servers.endpoints())
            .redirectOutput(ProcessBuilder.Redirect.PIPE)
            .start();
  }

  @Override
  public String name() {
    return contender.name();
  }

  @Override
  public boolean supports(Workload load) {
    return load.goal() != Workload.Goal.FAILOVER || contender.kind() == Contender.Kind.KEELMQ;
  }

  @Override
  public void resume() {
    if (Sandbox.isInside()) {
      signal("-CONT");
      Waiting.pause(SETTLE);
    }
  }

  @Override
  public Measurement measure(Workload load, int seconds) {
    boolean reads = load.goal() == Workload.Goal.BACKLOG;
    if (reads && !backlogs.containsKey(load.fill())) {
      Measurement fill = measure(load.fill(), seconds);
      if (fill.hasFailed()) {
        return fill;
      }
    }
    try {
      if (Sandbox.isInside()) {
        // Otherwise the kernel writes the pages of an earlier load during this one.
        SystemCommand.output(List.of("sync", "-f", folder.toString()), Testbed.DEADLINE);
      }
      if (!reads) {
        return onNewTopic(load, seconds);
      }
      Backlog backlog = backlogs.get(load.fill());
      return ask(
          new Driver.Order(
              load, backlog.topic, queues(), false, seconds, backlog.messages, servers.pids()));
    } catch (IOException | UncheckedIOException | ClusterFailure | KeelException e) {
      return Measurement.failure(e.toString());
    }
  }

  @Override
  public void suspend() {
    if (Sandbox.isInside()) {
      signal("-STOP");
    }
  }

  /**
   * Ends the client and KeelMQ's servers, and keeps the logs. Other servers end with the sandbox.
   */
  void end(Path logs) {
    Optional.ofNullable(driver).ifPresent(Process::destroyForcibly);
    if (servers instanceof KeelServers own) {
      own.bed.keepLogs(Optional.of(logs));
      own.bed.close();
    }
    try {
      FileUtils.copyDirectory(
          Files.createDirectories(folder.resolve("logs")).toFile(), logs.toFile());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Measurement onNewTopic(Workload load, int seconds) throws IOException {
    String topic = load + "-" + topics++;
    if (servers instanceof KeelServers own) {
      own.createTopic(topic, queues());
      if (load.goal() == Workload.Goal.FAILOVER) {
        return new Measurement(
            Map.of(Measurement.PAUSE, FailoverBench.once(own.bed, topic)), 0, "");
      }
    }
    long most = load.isBulk() ? maxMessages : Long.MAX_VALUE;
    Measurement result =
        ask(
            new Driver.Order(
                load,
                topic,
                queues(),
                !contender.kind().isKeelmq(),
                seconds,
                most,
                servers.pids()));
    if (load.isBulk() && !result.hasFailed()) {
      Optional.ofNullable(backlogs.put(load.fill(), new Backlog(topic, result.messages())))
          .ifPresent(replaced -> free(replaced.topic));
    } else {
      free(topic);
    }
    return result;
  }

  /** Deletes a topic. In a sandbox all topics stay, because the other brokers keep theirs too. */
  private void free(String topic) {
    if (!Sandbox.isInside() && servers instanceof KeelServers own) {
      own.bed.client().admin().deleteTopic(topic);
    }
  }

  private int queues() {
    return contender.kind().library.queues * contender.groups();
  }

  private Measurement ask(Driver.Order order) throws IOException {
    driver
        .outputWriter(StandardCharsets.UTF_8)
        .append(new Gson().toJson(order))
        .append('\n')
        .flush();
    // A read has no time limit, but it ends with the process.
    CompletableFuture<Void> watchdog =
        CompletableFuture.runAsync(
            driver::destroyForcibly,
            CompletableFuture.delayedExecutor(
                ANSWER_WITHIN.toSeconds() + 2L * order.seconds(), TimeUnit.SECONDS));
    try {
      return driver
          .inputReader(StandardCharsets.UTF_8)
          .lines()
          .filter(line -> line.startsWith("{"))
          .findFirst()
          .map(line -> new Gson().fromJson(line, Measurement.class))
          .orElseGet(() -> Measurement.failure("the client has ended, or did not answer"));
    } finally {
      watchdog.cancel(false);
    }
  }

  /** One command reaches all processes, so that none has the time to miss another. */
  private void signal(String signal) {
    var command = new ArrayList<>(List.of("kill", signal, "" + driver.pid()));
    servers.pids().forEach(pid -> command.add(pid.toString()));
    String error = SystemCommand.run(command.toArray(String[]::new));
    if (!error.isEmpty()) {
      // A process has died. This contender's measurements fail, and the others go on.
      System.err.println(name() + ": " + error);
    }
  }
}
