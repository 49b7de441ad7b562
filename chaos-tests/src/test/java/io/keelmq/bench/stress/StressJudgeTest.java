package io.keelmq.bench.stress;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.bench.load.Scorecard;
import io.keelmq.bench.load.Tally.Failures;
import io.keelmq.bench.stress.BrokerMonitor.BrokerSample;
import io.keelmq.bench.stress.BrokerMonitor.Sample;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class StressJudgeTest {

  private static final long SAMPLE_MILLIS = 250;
  private static final int SAMPLES = 100;

  private final List<Sample> probes = new ArrayList<>();

  /** The state of a broker at each check. */
  @FunctionalInterface
  private interface Course {
    BrokerSample at(int probe);
  }

  private static BrokerSample sound(int probe) {
    return new BrokerSample(11, true, probe);
  }

  /** Adds the checks of two brokers. */
  private StressJudgeTest watched(Course n1, Course n2) {
    for (int i = 0; i < SAMPLES; i++) {
      probes.add(new Sample(i * SAMPLE_MILLIS, true, i, Map.of("n1", n1.at(i), "n2", n2.at(i))));
    }
    return this;
  }

  private CaseResult result(Failures... failures) {
    return result("large", 1_000, failures);
  }

  private CaseResult result(String name, long bytes, Failures... failures) {
    return new CaseResult(name, 20, 5, bytes, List.of(failures), probes);
  }

  private static void assertOne(List<String> problems, String part) {
    assertEquals(1, problems.size(), problems::toString);
    assertTrue(problems.get(0).contains(part), problems::toString);
  }

  @Test
  void acceptsHealthyBrokersAndRetryableFailures() {
    watched(StressJudgeTest::sound, StressJudgeTest::sound);

    var refused = new Failures("TOO_MANY_REQUESTS", true, 900, "later");

    assertEquals(List.of(), StressJudge.problems(result(refused)));
  }

  @Test
  void reportsBrokersThatEndedOrRestarted() {
    watched(
        probe -> new BrokerSample(probe < 50 ? 11 : 0, probe < 50, probe), StressJudgeTest::sound);
    assertOne(StressJudge.problems(result()), "broker n1 was lost");

    probes.clear();
    watched(StressJudgeTest::sound, probe -> new BrokerSample(probe < 50 ? 11 : 12, true, probe));
    assertOne(StressJudge.problems(result()), "broker n2 was lost");
  }

  @Test
  void acceptsABrokerThatTheTestHasStopped() {
    for (int i = 0; i < SAMPLES; i++) {
      boolean away = i > 20 && i < 70;
      BrokerSample n1 = new BrokerSample(i < 50 ? 11 : 12, true, i);
      probes.add(
          new Sample(
              i * SAMPLE_MILLIS,
              true,
              i,
              away ? Map.of("n2", sound(i)) : Map.of("n1", n1, "n2", sound(i))));
    }

    assertEquals(List.of(), StressJudge.problems(result()));
  }

  @Test
  void reportsFailuresThatMustNotBeRetried() {
    watched(StressJudgeTest::sound, StressJudgeTest::sound);

    var unknown = new Failures("OUTCOME_UNKNOWN", false, 1, "connection reset");

    assertOne(StressJudge.problems(result(unknown)), "OUTCOME_UNKNOWN");
  }

  @Test
  void acceptsUnknownOutcomesInShortRunsOnly() {
    watched(StressJudgeTest::sound, StressJudgeTest::sound);
    var unclear = new Failures("OUTCOME_UNKNOWN", false, 1, "the leader changed");
    var definite = new Failures("ILLEGAL_TOPIC", false, 1, "no such name");

    var shortRun = new CaseResult("large", 3, 5, 1_000, List.of(unclear, definite), probes);

    assertOne(StressJudge.problems(shortRun), "ILLEGAL_TOPIC");
  }

  @Test
  void reportsAReadyBrokerWithoutSuccessfulCalls() {
    watched(probe -> new BrokerSample(11, true, Math.min(probe, 40)), StressJudgeTest::sound);

    assertOne(StressJudge.problems(result()), "/ready of n1 returned 200 for 14.8 s");
  }

  @Test
  void reportsReadyBrokersThatStoreNothing() {
    for (int i = 0; i < SAMPLES; i++) {
      probes.add(new Sample(i * SAMPLE_MILLIS, i < 80, Math.min(i, 30), Map.of("n1", sound(i))));
    }

    assertOne(StressJudge.problems(result()), "no message of the load was acknowledged");
  }

  @Test
  void reportsSuccessfulCallsWithoutAReadyBroker() {
    watched(
        probe -> new BrokerSample(11, false, probe), probe -> new BrokerSample(11, false, probe));

    assertOne(StressJudge.problems(result()), "no /ready returned 200");
  }

  @Test
  void acceptsABrokerThatReportsThatItIsNotReady() {
    watched(probe -> new BrokerSample(11, probe < 40, Math.min(probe, 40)), StressJudgeTest::sound);

    assertEquals(List.of(), StressJudge.problems(result()));
  }

  @Test
  void comparesLargeMessagesWithSmallOnes() {
    watched(StressJudgeTest::sound, StressJudgeTest::sound);
    CaseResult small = result("small", 1_000_000_000);

    assertEquals(
        List.of(), StressJudge.problemsOfAll(List.of(small, result("large", 500_000_000))));
    assertOne(
        StressJudge.problemsOfAll(List.of(small, result("large", 498_000_000))),
        "3 MB messages reached 24.9 MB/s");
  }

  @Test
  void reportsTheVerdictAsTextAndJson() {
    watched(
        probe -> new BrokerSample(probe < 50 ? 11 : 0, probe < 50, probe), StressJudgeTest::sound);
    for (Scorecard.Format format : Scorecard.Format.values()) {
      var lines = new ArrayList<String>();
      var card = new Scorecard(format, lines::add);
      card.beginRow("large");

      assertFalse(StressJudge.judge(result(), card));

      assertFalse(card.allMet());
      assertTrue(
          lines.stream().anyMatch(line -> line.matches(".*large.*failed.*broker n1 was lost.*")),
          lines::toString);
    }
  }
}
