package io.keelmq.bench.stress;

import io.keelmq.bench.load.Arguments;
import io.keelmq.bench.load.Scorecard;
import io.keelmq.bench.load.Stage;
import io.keelmq.bench.load.Tally;
import io.keelmq.bench.load.Testbed;
import io.keelmq.local.Waiting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The program behind {@code scripts/stress}. Each case has a new cluster, so that it has its own
 * peaks.
 */
@Command(
    name = "stress",
    showDefaultValues = true,
    description =
        "Puts more load on a broker group than fits into its memory. Runs one case after the other, each"
            + " on a new cluster on this machine. Exit code 0 only if no broker ended, no call"
            + " failed with a code that must not be retried, and /ready matched the results of the"
            + " callers.")
public final class Stress implements Callable<Integer> {

  private static final int MAX_SECONDS = 3_600;

  @Option(names = "--cases", split = ",", paramLabel = "CASE", description = "Only these cases.")
  List<StressCase> cases = List.of(StressCase.values());

  @Option(names = "--seconds", description = "Seconds of load in each case.")
  int seconds = 180;

  @Option(names = "--backlog", description = "Number of old messages in the case backlog.")
  long backlog = 1_000_000;

  @Option(
      names = "--json",
      description = "Print a line of JSON for each figure, instead of a table.")
  boolean json;

  @Override
  public Integer call() {
    Arguments.require(
        seconds >= 1 && seconds <= MAX_SECONDS, "--seconds must be 1 to " + MAX_SECONDS);
    Arguments.require(backlog >= 1, "--backlog must be 1 or more");
    var card =
        new Scorecard(json ? Scorecard.Format.JSON : Scorecard.Format.TABLE, System.out::println);
    var results = new ArrayList<CaseResult>();
    for (StressCase each : cases) {
      System.err.println(each + ": " + each.title);
      card.beginRow(each.toString());
      card.beginStage(Stage.FULL, seconds);
      try (var bed = Testbed.started(1, options -> options)) {
        CaseResult result = run(each, bed, card);
        results.add(result);
        if (!StressJudge.judge(result, card)) {
          System.err.println("the logs of the case are in " + bed.keepLogs(Optional.empty()));
        }
      }
    }
    card.beginRow(StressCase.LARGE.toString());
    StressJudge.problemsOfAll(results).forEach(problem -> card.fail("mb_per_second", problem));
    return card.allMet() ? 0 : 1;
  }

  private CaseResult run(StressCase stressCase, Testbed bed, Scorecard card) {
    var tally = new Tally();
    var monitor = new BrokerMonitor(bed, tally);
    Loads loads = stressCase.addTo(new Loads(bed, tally, monitor, stressCase.delivery()), backlog);
    monitor.start();
    long beganNanos = System.nanoTime();
    loads.start();
    Waiting.pause(Duration.ofSeconds(seconds));
    double took = (System.nanoTime() - beganNanos) / 1e9;
    long bytes = tally.bytes();
    loads.end();
    List<BrokerMonitor.Sample> samples = monitor.end();
    monitor.peaks().forEach((part, peak) -> card.add("peak_" + part + "_mib", peak / 1_048_576.0));
    tally.counts().forEach((what, count) -> card.add(what, count.doubleValue()));
    return new CaseResult(
        stressCase.toString(), took, tally.messages(), bytes, tally.failures(), samples);
  }
}
