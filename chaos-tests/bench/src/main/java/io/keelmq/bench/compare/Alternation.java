package io.keelmq.bench.compare;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;

/**
 * The order of the measurements. Only one contender runs at a time, because idle servers use CPU
 * time too.
 *
 * @param <L> the kinds of load
 * @param repeats the most further attempts at one measurement
 * @param attempts gets each attempt when it has ended
 */
public record Alternation<L>(
    List<L> loads, int rounds, int seconds, int repeats, Consumer<Attempt> attempts) {

  /** A contender's processes. If they can be suspended, they are suspended at first. */
  public interface Participant<L> {
    String name();

    default void resume() {}

    Measurement measure(L load, int seconds);

    default void suspend() {}
  }

  public void run(List<? extends Participant<L>> participants) {
    var order = new ArrayList<Participant<L>>(participants);
    for (int round = 1; round <= rounds; round++) {
      for (Participant<L> participant : order) {
        participant.resume();
        for (L load : loads) {
          measure(participant, load, round);
        }
        participant.suspend();
      }
      // A machine that gets faster or slower must not favour one position.
      Collections.reverse(order);
    }
  }

  private void measure(Participant<L> participant, L load, int round) {
    boolean counts = false;
    for (int attempt = 0; !counts; attempt++) {
      Measurement result = participant.measure(load, seconds);
      counts = attempt == repeats || !(result.hasFailed() || result.isDisturbed());
      attempts.accept(new Attempt(participant.name(), load.toString(), round, result, counts));
    }
  }
}
