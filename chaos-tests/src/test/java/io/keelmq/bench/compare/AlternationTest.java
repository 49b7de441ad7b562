package io.keelmq.bench.compare;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class AlternationTest {

  private final List<String> events = new ArrayList<>();
  private final Standings standings = new Standings(List.of("a", "b"), List.of());

  @Test
  void runsOneContenderAtATimeAndReversesTheirOrder() {
    run(2, List.of(rate(1, 0), rate(1, 0)), List.of(rate(1, 5), rate(1, 0)));

    assertEquals("+a a -a +b b -b +b b -b +a a -a", String.join(" ", events));
  }

  @Test
  void repeatsDisturbedAndFailedMeasurementsUpToTheBound() {
    run(
        1,
        List.of(rate(900, 5.1), Measurement.failure("down"), rate(300, 0)),
        Collections.nCopies(9, rate(200, 30)));

    assertEquals("+a a a a -a +b b b b -b", String.join(" ", events));
    assertRow("a 300 [300] 0");
    assertRow("b 200 [200] 1");
    assertTrue(standings.isComplete());
  }

  @Test
  void dividesTheMediansAsTheyArePrinted() {
    run(
        3,
        List.of(rate(90, 0), rate(10.04, 0), rate(1, 0)),
        List.of(rate(1.996, 0), rate(1, 0), rate(7, 0)));

    assertRow("a 10.0 b 2.00 5x");
    assertTrue(standings.json().toString().contains("\"ratio\":5.0}"));
  }

  @Test
  void keepsTheOtherFiguresWhenAContenderFails() {
    run(1, List.of(rate(100, 0)), Collections.nCopies(3, Measurement.failure("down")));

    assertRow("a 100 [100] 0");
    assertFalse(standings.isComplete());
  }

  private void run(int rounds, List<Measurement> a, List<Measurement> b) {
    new Alternation(List.of(Workload.named("single")), rounds, 1, 2, standings::add)
        .run(
            List.of(
                new Scripted("a", a.iterator(), events), new Scripted("b", b.iterator(), events)));
  }

  private void assertRow(String cells) {
    assertTrue(
        standings
            .table()
            .replaceAll(" +", " ")
            .contains("single messages_per_second " + cells + "\n"),
        standings::table);
  }

  private static Measurement rate(double perSecond, double stealPercent) {
    return new Measurement(
        Map.of(Measurement.RATE, perSecond, Measurement.STEAL, stealPercent), 1, "");
  }

  private record Scripted(String name, Iterator<Measurement> results, List<String> events)
      implements Alternation.Participant {
    @Override
    public void resume() {
      events.add("+" + name);
    }

    @Override
    public Measurement measure(Workload load, int seconds) {
      events.add(name);
      return results.next();
    }

    @Override
    public void suspend() {
      events.add("-" + name);
    }
  }
}
