package io.keelmq.bench.compare;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;

/**
 * The order of the measurements. Only one contender runs at a time, because idle servers use CPU
 * time too.
 *
 * @param repeats the most further attempts at one measurement
 * @param attempts gets each attempt when it has ended
 */
record Alternation(
    List<ComparedLoad> loads, int rounds, int seconds, int repeats, Consumer<Attempt> attempts) {

  /** A contender's processes. They are suspended at first. */
  interface Participant {
    String name();

    void resume();

    Measurement measure(ComparedLoad load, int seconds);

    void suspend();
  }

  void run(List<? extends Participant> participants) {
    var order = new ArrayList<Participant>(participants);
    for (int round = 1; round <= rounds; round++) {
      for (Participant participant : order) {
        participant.resume();
        for (ComparedLoad load : loads) {
          measure(participant, load, round);
        }
        participant.suspend();
      }
      // A machine that gets faster or slower must not favour one position.
      Collections.reverse(order);
    }
  }

  private void measure(Participant participant, ComparedLoad load, int round) {
    boolean counts = false;
    for (int attempt = 0; !counts; attempt++) {
      Measurement result = participant.measure(load, seconds);
      counts = attempt == repeats || !(result.hasFailed() || result.isDisturbed());
      attempts.accept(new Attempt(participant.name(), load, round, result, counts));
    }
  }
}
