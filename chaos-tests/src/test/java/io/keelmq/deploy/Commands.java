package io.keelmq.deploy;

import io.keelmq.local.ClusterFailure;
import io.keelmq.local.SystemCommand;
import io.keelmq.local.Waiting;
import io.keelmq.testing.Progress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The commands that begin with the same words, such as kubectl in one namespace. A command that
 * fails throws a {@link ClusterFailure} with its output.
 */
record Commands(List<String> beginning) {

  private static final Duration WITHIN = Duration.ofMinutes(20);

  /** Each poll starts a program, which takes CPU time from the servers. */
  private static final Duration POLL = Duration.ofSeconds(1);

  static Commands of(String... words) {
    return new Commands(List.of(words));
  }

  /**
   * @param words separated by spaces
   * @param whole further arguments, which may have spaces
   */
  Commands with(String words, String... whole) {
    return new Commands(
        Stream.of(beginning, List.of(words.split(" +", -1)), List.of(whole))
            .flatMap(List::stream)
            .toList());
  }

  String run(String words, String... whole) {
    return SystemCommand.output(with(words, whole).beginning(), WITHIN);
  }

  /** The output of a command that may fail. */
  String outcome(String words) {
    try {
      return run(words);
    } catch (ClusterFailure e) {
      return e.getMessage();
    }
  }

  /** Repeats commands until they succeed with the wanted result. */
  static <T> T await(Callable<T> commands, Predicate<? super T> isDone) {
    return Progress.untilDespite(
        ClusterFailure.class,
        () -> {
          Waiting.pause(POLL);
          return commands.call();
        },
        isDone);
  }
}
