package io.keelmq.bench.compare;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;

/**
 * The order of the measurements. Only one contender runs at a time, because idle servers use CPU
 * time too.
 *
 * @param repeats the most further attempts at one measurement
 * @param attempts gets each attempt when it has ended
 */
public record Alternation(
    List<Workload> loads, int rounds, int seconds, int repeats, Consumer<Attempt> attempts) {

  /** A contender's processes. If they can be suspended, they are suspended at first. */
  interface Participant {
    String name();

    default boolean supports(Workload load) {
      return true;
    }

    default void resume() {}

    Measurement measure(Workload load, int seconds);

    default void suspend() {}
  }

  /** Gives each side a turn in each round. The rounds count from 1. */
  public static <T> void inTurn(List<T> sides, int rounds, ObjIntConsumer<T> turn) {
    var order = new ArrayList<>(sides);
    for (int round = 1; round <= rounds; round++) {
      for (T side : order) {
        turn.accept(side, round);
      }
      // A machine that gets faster or slower must not favour one position.
      Collections.reverse(order);
    }
  }

  void run(List<? extends Participant> participants) {
    inTurn(
        participants,
        rounds,
        (participant, round) -> {
          participant.resume();
          loads.stream()
              .filter(participant::supports)
              .forEach(load -> measure(participant, load, round));
          participant.suspend();
        });
  }

  private void measure(Participant participant, Workload load, int round) {
    boolean counts = false;
    for (int attempt = 0; !counts; attempt++) {
      Measurement result = participant.measure(load, seconds);
      counts = attempt == repeats || !(result.hasFailed() || result.isDisturbed());
      attempts.accept(new Attempt(participant.name(), load.name(), round, result, counts));
    }
  }
}
