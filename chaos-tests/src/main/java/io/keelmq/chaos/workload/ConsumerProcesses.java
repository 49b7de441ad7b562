package io.keelmq.chaos.workload;

import io.keelmq.chaos.checks.Event;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.Distribution;
import io.keelmq.local.Waiting;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The lease consumer processes of a run. There is a fixed number of slots; in each, one process
 * runs, is killed, and is replaced by the next. Owned by the thread that drives the run. If this
 * JVM is killed, the processes end too, because their input ends.
 */
public final class ConsumerProcesses implements AutoCloseable {

  /** To start or to end. A process reads its commands only after its consumers have opened. */
  private static final Duration DEADLINE = Duration.ofMinutes(2);

  private static final String MEMORY = "-Xmx128m";

  private final String endpoints;
  private final Path folder;
  private final History history;
  private final long seed;
  private final Running[] places;
  private final List<Path> histories = new ArrayList<>();
  private final List<String> troubles = new ArrayList<>();
  private int started;
  private int ended;

  private record Running(int firstNumber, Process process, Path output) {}

  /**
   * @param history the run's own, which records kills
   */
  public ConsumerProcesses(String endpoints, Path folder, History history, long seed, int places) {
    this.endpoints = endpoints;
    this.folder = folder;
    this.history = history;
    this.seed = seed;
    this.places = new Running[places];
  }

  public int places() {
    return places.length;
  }

  /** How many processes were killed or closed so far. */
  public int ended() {
    return ended;
  }

  /** The histories of all processes of the run. */
  public List<Path> histories() {
    return List.copyOf(histories);
  }

  public List<String> troubles() {
    return List.copyOf(troubles);
  }

  public void start(int place) {
    int firstNumber = started++ * ConsumerGroupPlan.values().length;
    Path historyFile = folder.resolve("history-consumers-" + started + ".bin");
    Path output = folder.resolve("consumers-" + started + ".out");
    var options = new ArrayList<>(Distribution.QUICK_START);
    options.add(MEMORY);
    var command = Distribution.find().javaCommand(ConsumerProcess.class, options);
    command.addAll(
        List.of(
            "--endpoints",
            endpoints,
            "--history",
            historyFile.toString(),
            "--first-number",
            Integer.toString(firstNumber),
            "--seed",
            Long.toString(seed)));
    try {
      Process process =
          new ProcessBuilder(command)
              .redirectOutput(output.toFile())
              .redirectError(ProcessBuilder.Redirect.appendTo(output.toFile()))
              .start();
      places[place] = new Running(firstNumber, process, output);
      boolean writes =
          Waiting.until(DEADLINE, () -> !process.isAlive() || Files.exists(historyFile));
      if (!writes || !process.isAlive()) {
        throw new ClusterFailure("consumers do not start: " + text(places[place]));
      }
      histories.add(historyFile);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Waits until all consumers of all processes are open. */
  public void awaitOpen(Duration deadline) {
    for (Running running : places) {
      if (!Waiting.until(deadline, () -> text(running).contains(ConsumerProcess.OPEN))) {
        throw new ClusterFailure(
            ClusterFailure.Kind.UNAVAILABLE, "consumers do not open: " + text(running));
      }
    }
  }

  /** Sends SIGKILL; returns when the process has ended. */
  public void kill(int place) {
    Running running = places[place];
    running.process().destroyForcibly();
    awaitEnd(running);
    ended++;
    // Recorded after its last event; its streams also break at this moment.
    for (int i = 0; i < ConsumerGroupPlan.values().length; i++) {
      int number = running.firstNumber() + i;
      history.add(now -> new Event.Leaves(number, false, now));
    }
  }

  /** Ends the process gracefully, so that it releases its unsettled messages. */
  public void close(int place) {
    Running running = places[place];
    sendLine(running, "close");
    awaitEnd(running);
    ended++;
    if (running.process().exitValue() != 0) {
      troubles.add("consumers ended with " + running.process().exitValue() + ": " + text(running));
    }
  }

  public void drain() {
    for (Running running : places) {
      sendLine(running, "drain");
    }
  }

  /** Ends all processes that are still running gracefully. Idempotent. */
  @Override
  public void close() {
    for (int place = 0; place < places.length; place++) {
      if (places[place] != null && places[place].process().isAlive()) {
        close(place);
      }
      if (places[place] != null && text(places[place]).contains(" ended with ")) {
        troubles.add(text(places[place]));
      }
      places[place] = null;
    }
  }

  private void sendLine(Running running, String line) {
    try {
      var input = running.process().getOutputStream();
      input.write((line + "\n").getBytes(StandardCharsets.UTF_8));
      input.flush();
    } catch (IOException e) {
      troubles.add("consumers have ended: " + e + ": " + text(running));
    }
  }

  private void awaitEnd(Running running) {
    try {
      if (!running.process().waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS)) {
        troubles.add("consumers do not end: " + text(running));
        // Waits, because the exit code is available only after the end.
        running.process().destroyForcibly().waitFor();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static String text(Running running) {
    try {
      return Files.readString(running.output());
    } catch (IOException e) {
      return e.toString();
    }
  }
}
