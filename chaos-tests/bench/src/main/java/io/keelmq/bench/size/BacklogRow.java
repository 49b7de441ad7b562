package io.keelmq.bench.size;

import io.keelmq.bench.load.Arrivals;
import io.keelmq.bench.load.Requirement;
import io.keelmq.bench.load.Scorecard;
import io.keelmq.bench.load.Stage;
import io.keelmq.bench.load.Usage;
import io.keelmq.local.Waiting;
import io.keelmq.v1.Run;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.stream.IntStream;

/** The backlog of one topic, of which each message lies between those of 99 others. */
final class BacklogRow {

  /** The index and the scrub read the whole log in the background, whatever consumers do. */
  static final Map<String, String> SETTINGS =
      Map.of("index.cpu.percent", "0", "scrub.bytes.per.second", "0");

  private static final int MESSAGES_PER_TOPIC = 10_000;
  private static final int TOPICS = 100;
  private static final int BODY_BYTES = 1_024;

  private final Trial trial;
  private final Scorecard card;

  BacklogRow(Trial trial) {
    this.trial = trial;
    this.card = trial.card();
  }

  void measure() {
    IntStream.range(0, TOPICS).forEach(topic -> trial.createTopic(topic(topic), Duration.ZERO));
    long stored = 0;
    for (Stage stage : Stage.GROWN) {
      int size = trial.begin(stage, MESSAGES_PER_TOPIC);
      trial.fill(stored * TOPICS, (long) size * TOPICS, BacklogRow::run);
      stored = size;
      trial.settle();
      int turn = 1 + Stage.GROWN.indexOf(stage);
      // The first consumer makes the broker read classes. Its topic is far from the measured one.
      consume(topic(turn), size, new Arrivals());
      var arrivals = new Arrivals();
      Usage cost = trial.cost(() -> consume(topic(TOPICS / 2 + turn), size, arrivals));
      trial.reportCost("delivery", cost, size);
      card.add(
          "read_bytes_per_body_byte",
          (double) cost.bytesRead() / size / BODY_BYTES,
          Requirement.atMost(3));
      card.add("missing_messages", arrivals.missing(size), Requirement.ZERO);
      trial.reportMemory();
    }
  }

  private void consume(String topic, int messages, Arrivals arrivals) {
    var consumer = Traffic.consume(trial, topic, arrivals);
    try (consumer) {
      Waiting.until(trial.patience(), () -> arrivals.missing(messages) == 0);
    }
  }

  private static Run.Builder run(long number) {
    long inTopic = number / TOPICS;
    return RowFill.run(
        topic(number % TOPICS), inTopic, Arrivals.body(inTopic, Instant.now(), BODY_BYTES));
  }

  private static String topic(long number) {
    return "backlog-" + number;
  }
}
