package io.keelmq.local;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A process that we started, identified by its pid and its start time. A pid alone may belong to
 * another process by now, so no signal is ever sent by pid alone. Immutable; stored in the
 * cluster's file.
 *
 * @param started {@code ticks:N} since the machine booted if there is a /proc (independent of the
 *     wall clock), else {@code millis:N} since 1970
 */
public record ProcessId(long pid, String started) {

  enum Signal {
    STOP,
    CONT
  }

  /** A start time computed from the wall clock changes when that clock is adjusted. */
  private static final long MILLIS_TOLERANCE = 2_000;

  /** The running process with this pid; empty if it has already ended. */
  static Optional<ProcessId> of(long pid) {
    return startOf(pid, statFields(pid)).map(started -> new ProcessId(pid, started));
  }

  /** False also for a zombie that was not reaped: it has neither ports nor files. */
  boolean isRunning() {
    // Read once: the process may be gone at the next look.
    String[] fields = statFields(pid);
    return startOf(pid, fields).filter(this::sameStart).isPresent() && !isZombie(fields);
  }

  boolean isPaused() {
    return isRunning() && state() == 'T';
  }

  /** Sends SIGTERM. */
  void terminate() {
    if (isRunning()) {
      ProcessHandle.of(pid).ifPresent(ProcessHandle::destroy);
    }
  }

  /** Sends SIGKILL. */
  void kill() {
    if (isRunning()) {
      ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly);
    }
  }

  void send(Signal signal) {
    if (isRunning()) {
      SystemCommand.output(List.of("kill", "-" + signal, Long.toString(pid)));
    }
  }

  /**
   * The first thread of a killed process is a zombie while other threads are still ending. The
   * process keeps its sockets until the last thread has ended.
   */
  private boolean isZombie(String[] fields) {
    if (fields.length > 17) {
      return fields[0].equals("Z") && fields[17].equals("1");
    }
    return state() == 'Z';
  }

  private boolean sameStart(String now) {
    if (started.startsWith("millis:") && now.startsWith("millis:")) {
      long gap = Long.parseLong(now.substring(7)) - Long.parseLong(started.substring(7));
      return Math.abs(gap) <= MILLIS_TOLERANCE;
    }
    return started.equals(now);
  }

  private static Optional<String> startOf(long pid, String[] fields) {
    if (fields.length > 19) {
      return Optional.of("ticks:" + fields[19]);
    }
    return ProcessHandle.of(pid)
        .flatMap(handle -> handle.info().startInstant())
        .map(Instant::toEpochMilli)
        .map(millis -> "millis:" + millis);
  }

  /** R, S, D, T (stopped), Z (zombie); 'R' if it is unknown. */
  private char state() {
    var fields = statFields(pid);
    return fields.length > 0 ? fields[0].charAt(0) : stateByPs();
  }

  private char stateByPs() {
    try {
      String state = SystemCommand.output(List.of("ps", "-o", "stat=", "-p", Long.toString(pid)));
      return state.isEmpty() ? 'R' : state.charAt(0);
    } catch (ClusterFailure e) {
      return 'R';
    }
  }

  /** The fields of /proc/PID/stat from the third one (the state) on; none without /proc. */
  private static String[] statFields(long pid) {
    try {
      String stat =
          Files.readString(Path.of("/proc/" + pid + "/stat"), StandardCharsets.ISO_8859_1);
      // The second field is the program's name in parentheses; it may contain spaces and
      // parentheses.
      return stat.substring(stat.lastIndexOf(')') + 2).split(" ");
    } catch (IOException e) {
      return new String[0];
    }
  }
}
