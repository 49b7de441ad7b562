package io.keelmq.bench.compare;

import com.google.gson.Gson;
import io.keelmq.client.KeelException;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.SystemCommand;
import io.keelmq.local.Waiting;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The processes of a contender: its servers and its {@link Driver}. They stay warm for all rounds.
 * Owned by one thread.
 */
final class Installation implements Alternation.Participant<ComparedLoad> {

  /** For the timers that became due during a suspension, and for an election. */
  private static final Duration SETTLE = Duration.ofSeconds(4);

  /** Longer than the driver's own limits together. */
  private static final Duration ANSWER_WITHIN = Duration.ofMinutes(6);

  private final Contender contender;
  private final Path folder;
  private final Servers servers;
  private final Process driver;
  private final int maxMessages;
  private int topics;

  /** The topic of the latest asynchronous load. */
  private String backlog = "";

  private long backlogMessages;

  private Installation(
      Contender contender, Path folder, Servers servers, Process driver, int maxMessages) {
    this.contender = contender;
    this.folder = folder;
    this.servers = servers;
    this.driver = driver;
    this.maxMessages = maxMessages;
  }

  static Installation start(Contender contender, Path folder, int maxMessages) throws IOException {
    ClientLibrary library = contender.kind().library;
    var jvms = new Jvms(folder, library.compile(folder.resolve("classes")), contender.clientJvm());
    Servers servers =
        switch (contender.kind()) {
          case KEELMQ, KEELMQ_REMOTING, KEELMQ_SDK -> KeelServers.start(contender, folder);
          case ROCKETMQ_HA -> RocketmqServers.start(contender, folder, "ASYNC_FLUSH");
          case ROCKETMQ_HA_SYNC -> RocketmqServers.start(contender, folder, "SYNC_FLUSH");
          case KAFKA -> KafkaServers.start(contender, folder);
        };
    Process driver =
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
    return new Installation(contender, folder, servers, driver, maxMessages);
  }

  @Override
  public String name() {
    return contender.name();
  }

  @Override
  public void resume() {
    signal("-CONT");
    Waiting.pause(SETTLE);
  }

  @Override
  public Measurement measure(ComparedLoad load, int seconds) {
    if (load == ComparedLoad.BACKLOG && backlogMessages == 0) {
      Measurement fill = measure(ComparedLoad.ASYNC, seconds);
      if (fill.hasFailed()) {
        return fill;
      }
    }
    try {
      // Otherwise the kernel writes the pages of an earlier load during this one.
      SystemCommand.output(List.of("sync", "-f", folder.toString()), Servers.DEADLINE);
      return load == ComparedLoad.BACKLOG
          ? ask(new Driver.Order(load, backlog, false, seconds, backlogMessages, servers.pids()))
          : onNewTopic(load, seconds);
    } catch (IOException | UncheckedIOException | ClusterFailure | KeelException e) {
      return Measurement.failure(e.toString());
    }
  }

  @Override
  public void suspend() {
    signal("-STOP");
  }

  private Measurement onNewTopic(ComparedLoad load, int seconds) throws IOException {
    String topic = load + "-" + topics++;
    boolean isMissing = true;
    if (servers instanceof KeelServers own) {
      own.createTopic(topic, contender.kind().library.queues);
      isMissing = false;
    }
    Measurement result =
        ask(
            new Driver.Order(
                load,
                topic,
                isMissing,
                seconds,
                load == ComparedLoad.ASYNC ? maxMessages : Long.MAX_VALUE,
                servers.pids()));
    if (load == ComparedLoad.ASYNC) {
      backlog = topic;
      backlogMessages = result.messages();
    }
    return result;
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
