package io.keelmq.chaos.workload;

import io.keelmq.chaos.checks.Event;
import io.keelmq.local.ChildProcess;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.Distribution;
import io.keelmq.local.Waiting;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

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

  private record Running(int firstNumber, ChildProcess process) {}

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
    int firstNumber = started++ * ConsumerGroupPlan.ALL.size();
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
    var process = ChildProcess.start(new ProcessBuilder(command), output);
    places[place] = new Running(firstNumber, process);
    boolean writes = Waiting.until(DEADLINE, () -> !process.isAlive() || Files.exists(historyFile));
    if (!writes || !process.isAlive()) {
      throw new ClusterFailure("consumers do not start: " + process.log());
    }
    histories.add(historyFile);
  }

  /** Waits until all consumers of all processes are open. */
  public void awaitOpen(Duration deadline) {
    for (Running running : places) {
      if (!Waiting.until(deadline, () -> running.process().log().contains(ConsumerProcess.OPEN))) {
        throw new ClusterFailure(
            ClusterFailure.Kind.UNAVAILABLE, "consumers do not open: " + running.process().log());
      }
    }
  }

  /** Sends SIGKILL; returns when the process has ended. */
  public void kill(int place) {
    Running running = places[place];
    running.process().kill();
    ended++;
    // Recorded after its last event; its streams also break at this moment.
    for (int i = 0; i < ConsumerGroupPlan.ALL.size(); i++) {
      int number = running.firstNumber() + i;
      history.add(now -> new Event.Leaves(number, false, now));
    }
  }

  /** Ends the process gracefully, so that it releases its unsettled messages. */
  public void close(int place) {
    Running running = places[place];
    sendLine(running, "close");
    if (!running.process().awaitEnd(DEADLINE)) {
      troubles.add("consumers do not end: " + running.process().log());
    }
    ended++;
    if (running.process().exitCode() != 0) {
      troubles.add(
          "consumers ended with " + running.process().exitCode() + ": " + running.process().log());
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
      if (places[place] != null && places[place].process().log().contains(" ended with ")) {
        troubles.add(places[place].process().log());
      }
      places[place] = null;
    }
  }

  private void sendLine(Running running, String line) {
    if (!running.process().send(line)) {
      troubles.add("consumers have ended: " + running.process().log());
    }
  }
}
