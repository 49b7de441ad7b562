package io.keelmq.bench.size;

import io.keelmq.bench.load.Arrivals;
import io.keelmq.bench.load.Requirement;
import io.keelmq.bench.load.Scorecard;
import io.keelmq.bench.load.Sends;
import io.keelmq.bench.load.Stage;
import io.keelmq.bench.load.Tally;
import io.keelmq.bench.load.Usage;
import io.keelmq.bench.plain.PlainClients;
import io.keelmq.bench.plain.RemotingConsumer;
import io.keelmq.bench.plain.SdkConsumer;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.Node;
import io.keelmq.local.Waiting;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Very many idle consumers at the leader: their cost, the delays of a busy consumer beside them,
 * and a failover. A message in each queue proves that a consumer works.
 */
final class IdleRow {

  private static final String TOPIC = "idle";
  private static final int STARTED_TOGETHER = 100;

  private final Trial trial;
  private final Scorecard card;
  private final int fullSize;
  private final boolean isSdk;

  /** For each idle consumer, the numbers of its messages. */
  private final List<Set<Integer>> received = new ArrayList<>();

  private final Tally tally = new Tally();

  /** The leader comes first. */
  private final List<Node> brokers = new ArrayList<>();

  private int sent;

  IdleRow(Trial trial, int fullSize, boolean isSdk) {
    this.trial = trial;
    this.card = trial.card();
    this.fullSize = fullSize;
    this.isSdk = isSdk;
  }

  void measure() {
    brokers.add(trial.cluster().leader());
    brokers.addAll(trial.cluster().followers());
    trial.createTopic(TOPIC, Duration.ZERO);
    sendToEachQueue();
    try (var idle = new PlainClients(tally)) {
      busyConsumer(Stage.EMPTY);
      rest();
      for (Stage stage : Stage.GROWN) {
        int size = trial.begin(stage, fullSize);
        grow(idle, size);
        busyConsumer(stage);
        trial.reportCost("consumer_second", rest(), size * trial.window().toSeconds());
      }
      trial.withFollowers("failover", this::failOver);
    }
  }

  private void grow(PlainClients idle, int size) {
    while (received.size() < size) {
      Set<Integer> numbers = ConcurrentHashMap.newKeySet();
      start(idle, "idle-" + received.size(), TOPIC, body -> numbers.add(Arrivals.numberOf(body)));
      received.add(numbers);
      boolean waits = received.size() % STARTED_TOGETHER == 0 || received.size() == size;
      if (waits && !Waiting.until(trial.patience(), () -> behind() == 0)) {
        throw new ClusterFailure(
            "%d of %d consumers did not get their first messages; failures: %s"
                .formatted(behind(), received.size(), tally.failures()));
      }
    }
  }

  private void busyConsumer(Stage stage) {
    String topic = "busy-" + stage;
    trial.createTopic(topic, Duration.ZERO);
    var arrivals = new Arrivals();
    // With a loop of its own, it does not wait for the idle consumers of this program.
    var busy = new PlainClients(tally);
    start(busy, topic, topic, arrivals::add);
    try (var traffic = Traffic.start(trial, topic, Traffic.LIGHT, arrivals, busy::close)) {
      Waiting.pause(trial.window());
      arrivals.forgetDelays();
      Waiting.pause(trial.window());
      traffic.finish("busy_missing_messages");
    }
    card.add("busy_p99_millis", arrivals.delayMillis(99), Requirement.timesEmpty(3));
  }

  private Usage rest() {
    long before = tally.failedCalls();
    Usage cost = trial.cost(() -> Waiting.pause(trial.window()));
    card.add("idle_cores", cost.cores(), Requirement.atMost(0.5));
    // A broker that refuses the consumers would look cheap.
    card.add("idle_failed_calls", (double) (tally.failedCalls() - before), Requirement.ZERO);
    if (tally.failedCalls() > before) {
      System.err.println("failures: " + tally.failures());
    }
    trial.reportMemory();
    return cost;
  }

  private void failOver() {
    trial.cluster().kill(trial.cluster().leader());
    long killed = System.nanoTime();
    sendToEachQueue();
    double seconds = (System.nanoTime() - killed) / 1e9;
    card.add("failover_seconds", seconds + trial.secondsUntil(() -> behind() == 0));
    card.add("failover_lost_consumers", behind(), Requirement.ZERO);
  }

  private void sendToEachQueue() {
    int first = sent;
    sent += Trial.QUEUES;
    new Sends(
            number -> Traffic.message(TOPIC, first + number, Arrivals.LEAST_BODY_BYTES),
            Trial.QUEUES,
            0,
            trial.patience())
        .fill(trial.client(), Trial.QUEUES);
  }

  /** The number of consumers that lack a message. */
  private int behind() {
    return (int) received.stream().filter(numbers -> numbers.size() < sent).count();
  }

  /** Starts a consumer with a group of its own. */
  private void start(
      PlainClients clients, String group, String topic, Consumer<ByteBuffer> bodies) {
    clients.start(
        group,
        brokers,
        caller ->
            isSdk
                ? new SdkConsumer(caller, group, topic, true, bodies)
                : new RemotingConsumer(caller, topic, Trial.QUEUES, bodies));
  }
}
