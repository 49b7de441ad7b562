package io.keelmq.sdk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.local.ChildProcess;
import io.keelmq.local.Waiting;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Runs programs with scenarios at the same time, and serves their requests. Thread-safe. */
final class ScenarioRunner {

  private static final Duration RUN_WITHIN = Duration.ofMinutes(12);

  /** The length of the fault. The clients' requests for offsets time out after 3 to 5 s. */
  private static final Duration OUTAGE = Duration.ofSeconds(8);

  private final ExecutorService threads = Executors.newCachedThreadPool();

  /** A fault hits all programs, so it begins when the last one has asked for it. */
  private final AtomicInteger notReadyForFault;

  private final CompletableFuture<Void> fault = new CompletableFuture<>();

  private ScenarioRunner(int programs) {
    notReadyForFault = new AtomicInteger(programs);
  }

  /** Returns what each program has printed. */
  static List<Observations> run(List<ScenarioRun> runs) throws Exception {
    var runner = new ScenarioRunner(runs.size());
    var programs = new ArrayList<Callable<Observations>>();
    for (ScenarioRun run : runs) {
      ProcessBuilder program = run.prepare();
      programs.add(() -> runner.follow(run, program.start()));
    }
    try {
      var all = new ArrayList<Observations>();
      for (Future<Observations> each : runner.threads.invokeAll(programs)) {
        all.add(each.get());
      }
      return all;
    } finally {
      runner.threads.shutdownNow();
    }
  }

  private Observations follow(ScenarioRun run, Process process) throws Exception {
    var output = new CopyOnWriteArrayList<String>();
    var requests = new CopyOnWriteArrayList<Future<?>>();
    var answers = new PrintWriter(process.outputWriter(UTF_8), true);
    try (var copy = new PrintWriter(Files.newBufferedWriter(Path.of(run.log() + ".out")), true)) {
      Future<?> reading =
          threads.submit(() ->
              process
                  .inputReader(UTF_8)
                  .lines()
                  .forEach(line -> {
                    copy.println(line);
                    output.add(line);
                    if (line.startsWith("ASK ")) {
                      requests.add(threads.submit(() -> answer(run, line, answers, output)));
                    }
                  }));
      assertTrue(
          process.waitFor(RUN_WITHIN.toSeconds(), TimeUnit.SECONDS), "no end of " + run.log());
      reading.get();
      for (Future<?> request : requests) {
        request.get();
      }
    } finally {
      ChildProcess.kill(process);
    }
    return new Observations(run.client(), run.name(), run.scenarios(), output);
  }

  /** A request that fails is answered too, so that the program ends. Its scenario has failed. */
  private void answer(ScenarioRun run, String line, PrintWriter answers, List<String> output) {
    String[] words = line.split(" ", 3);
    var served = new CompletableFuture<Void>();
    served.thenRun(() -> answers.println(words[1]));
    try {
      serve(run, words[2], run.topic(words[1]), () -> served.complete(null));
    } catch (Exception | AssertionError e) {
      output.add("FAIL " + words[1] + " " + words[2] + ": " + e);
    } finally {
      served.complete(null);
    }
  }

  private void serve(ScenarioRun run, String request, String topic, Runnable answer)
      throws Exception {
    ScenarioServers servers = run.servers();
    String[] words = request.split(" ", 2);
    switch (words[0]) {
      case "begin-move" -> servers.beginMove(topic);
      case "end-move" -> servers.endMove(topic);
      case "move" -> {
        servers.beginMove(topic);
        servers.endMove(topic);
      }
      case "age" -> servers.age(topic);
      case "deny", "allow" ->
          ((KeelmqServers) servers)
              .denyConsuming(run.environment().get("ACCESS_KEY"), topic, request.equals("deny"));
      case "more-groups" -> ((KeelmqServers) servers).admin().setLimit("consumer-groups", 1_000);
      case "more-locks" -> ((KeelmqServers) servers).admin().setLimit("queue-locks", 1_000);
      case "lead" -> ((KeelmqServers) servers).makeLeader(words[1]);
      case "committed" -> ScenarioServers.awaitThat("commits", () -> servers.isCommitted(topic));
      case "dead" ->
          ScenarioServers.awaitThat("a dead letter", () -> servers.hasMessages("%DLQ%" + topic));
      case "restart" -> {
        if (isLastToAskForFault()) {
          servers.restart();
          fault.complete(null);
        }
      }
      case "outage" -> {
        if (isLastToAskForFault()) {
          AutoCloseable outage = servers.outage();
          fault.complete(null);
          answer.run();
          Waiting.pause(OUTAGE);
          outage.close();
        }
      }
      default -> throw new IllegalArgumentException("unknown request");
    }
  }

  /** The others wait here until the last one has caused the fault. */
  private boolean isLastToAskForFault() throws Exception {
    if (notReadyForFault.decrementAndGet() == 0) {
      return true;
    }
    fault.get(ScenarioServers.WITHIN.toSeconds(), TimeUnit.SECONDS);
    return false;
  }
}
