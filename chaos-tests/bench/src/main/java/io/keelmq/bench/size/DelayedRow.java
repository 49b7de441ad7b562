package io.keelmq.bench.size;

import io.keelmq.bench.load.Arrivals;
import io.keelmq.bench.load.Requirement;
import io.keelmq.bench.load.Scorecard;
import io.keelmq.bench.load.Stage;
import io.keelmq.bench.load.Usage;
import io.keelmq.client.Consumer;
import io.keelmq.client.StartAt;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.OpsProbe;
import io.keelmq.local.Waiting;
import io.keelmq.v1.QueueState;
import io.keelmq.v1.Run;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * Very many delayed messages, a tenth of them due in one second, beside the timers of another
 * topic.
 */
final class DelayedRow {

  private static final int MESSAGES = 10_000_000;
  private static final String TOPIC = "delayed";
  private static final Duration DISTANT = Duration.ofHours(20);
  private static final Duration LEAST_LEAD = Duration.ofSeconds(5);

  /** They fall due during the second of the burst, and the two after it. */
  private static final int OTHER_TIMERS = 30;

  private static final long OTHER_TIMER_MILLIS = 100;

  private final Trial trial;
  private final Scorecard card;
  private int distant;

  DelayedRow(Trial trial) {
    this.trial = trial;
    this.card = trial.card();
  }

  void measure() {
    trial.createTopic(TOPIC, Duration.ZERO);
    for (Stage stage : Stage.GROWN) {
      int size = trial.begin(stage, MESSAGES);
      int burst = Math.max(1, size / 10);
      Instant began = Instant.now();
      long releasedBefore = released();
      double secondsEach = addDistant(Math.max(1, size - burst - OTHER_TIMERS - distant));
      // The burst must be stored before it is due, also if the fill drops to half its speed.
      Duration lead = LEAST_LEAD.plusMillis((long) (2e3 * secondsEach * burst));
      release("other-" + stage, burst, lead, releasedBefore);
      check(began, burst);
    }
  }

  /** Adds messages that stay pending, and returns the seconds that one took. */
  private double addDistant(int count) {
    Instant due = Instant.now().plus(DISTANT);
    // Their numbers are beyond those of any burst.
    Usage cost =
        trial.cost(() ->
            trial.fill(0, count, number -> run(TOPIC, MESSAGES + number, due.plusMillis(number))));
    distant += count;
    trial.reportCost("fill", cost, count);
    return cost.seconds() / count;
  }

  private void release(String otherTopic, int burst, Duration lead, long releasedBefore) {
    trial.createTopic(otherTopic, Duration.ZERO);
    var timers = new Arrivals();
    Consumer consumer = Traffic.consume(trial, otherTopic, timers);
    try (consumer) {
      Instant due = Instant.now().plus(lead).truncatedTo(ChronoUnit.MILLIS);
      trial.fill(0, burst, number -> run(TOPIC, number, due.plusMillis(number % 1_000)));
      trial.fill(
          0,
          OTHER_TIMERS,
          number -> run(otherTopic, number, due.plusMillis(number * OTHER_TIMER_MILLIS)));
      if (Instant.now().isAfter(due)) {
        throw new ClusterFailure("the messages were due before all of them were stored");
      }
      Waiting.pause(Duration.between(Instant.now(), due));
      Usage cost =
          trial.cost(() ->
              card.add(
                  "release_seconds",
                  trial.secondsUntil(() -> released() - releasedBefore >= burst)));
      trial.reportCost("release", cost, released() - releasedBefore);
      boolean allArrived =
          Waiting.until(
              trial.window().plusMillis(OTHER_TIMERS * OTHER_TIMER_MILLIS),
              () -> timers.missing(OTHER_TIMERS) == 0);
      card.add(
          "other_timer_late_millis",
          allArrived ? timers.delayMillis(100) : Double.POSITIVE_INFINITY,
          Requirement.atMost(2_000));
      card.add("other_timers_early", timers.early(), Requirement.ZERO);
    }
    trial.reportMemory();
    card.add("disk_mib", trial.diskMib());
  }

  private void check(Instant began, int burst) {
    var arrivals = new Arrivals();
    // The store time of a delayed message is the time at which it got its offset.
    trial.read(
        TOPIC, StartAt.time(began), message -> arrivals.add(message.body(), message.storeTime()));
    card.add("missing_messages", arrivals.missing(burst), Requirement.ZERO);
    card.add("early_messages", arrivals.early(), Requirement.ZERO);
    double pending = OpsProbe.metric(trial.cluster().leader(), "keelmq_held_runs");
    card.add("missing_pending_messages", Math.max(0, distant - pending), Requirement.ZERO);
  }

  private long released() {
    return trial.client().admin().describeTopic(TOPIC).getQueuesList().stream()
        .mapToLong(QueueState::getEndOffset)
        .sum();
  }

  private static Run.Builder run(String topic, long number, Instant due) {
    return RowFill.run(topic, number, Arrivals.body(number, due, Arrivals.LEAST_BODY_BYTES))
        .setDeliverAtMillis(due.toEpochMilli());
  }
}
