package io.keelmq.chaos.kills;

import io.keelmq.failpoint.Failpoint;
import java.util.List;

/**
 * The result of one kill.
 *
 * @param died whether the child reported the failpoint in its last line and had its exit code
 * @param problems promises that the remaining folder breaks
 */
public record Outcome(
    String scenario,
    Failpoint failpoint,
    long hit,
    boolean died,
    List<String> problems,
    long millis) {

  public Outcome {
    problems = List.copyOf(problems);
  }

  public boolean holds() {
    return died && problems.isEmpty();
  }
}
