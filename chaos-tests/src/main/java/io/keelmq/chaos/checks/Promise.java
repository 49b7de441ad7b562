package io.keelmq.chaos.checks;

import java.util.ArrayList;
import java.util.List;

/**
 * One promise and its violations: all are counted, and the first few are reported. Owned by one
 * thread.
 */
public class Promise {

  private static final int MAX_EXAMPLES = 10;

  private final String text;
  private final List<String> examples = new ArrayList<>();
  private long violations;

  public Promise(String text) {
    this.text = text;
  }

  /** Records a violation. */
  public final void report(String what) {
    violations++;
    if (examples.size() < MAX_EXAMPLES) {
      examples.add(what);
    }
  }

  /** A line for the promise and one for each example; empty if the promise held. */
  public final List<String> problems() {
    var lines = new ArrayList<String>();
    if (violations > 0) {
      lines.add("BROKEN: " + text + " (" + violations + " times)");
      examples.forEach(example -> lines.add("  " + example));
    }
    return lines;
  }

  static List<String> problems(List<? extends Promise> promises) {
    return promises.stream().flatMap(promise -> promise.problems().stream()).toList();
  }

  /** The class names of the promises that are broken. */
  static List<String> broken(List<? extends Promise> promises) {
    return promises.stream()
        .filter(promise -> promise.violations() > 0)
        .map(promise -> promise.getClass().getSimpleName())
        .toList();
  }

  final long violations() {
    return violations;
  }

  public final List<String> examples() {
    return List.copyOf(examples);
  }
}
