package io.keelmq.bench.size;

import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.keelmq.bench.load.Fill;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.Node;
import io.keelmq.local.Waiting;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Very many idle consumers at the leader: their cost, the delays of a busy consumer beside them,
 * and a failover. A message in each queue proves that a consumer works.
 */
final class IdleRow {

  private static final String TOPIC = "idle";
  private static final int STARTED_TOGETHER = 100;

  private final Trial trial;
  private final int fullSize;
  private final Function<PlainConsumer.Setup, PlainConsumer> protocol;

  /** For each idle consumer, the numbers of its messages. */
  private final List<Set<Integer>> received = new ArrayList<>();

  private final AtomicInteger failures = new AtomicInteger();
  private volatile String lastFailure = "none";
  private int sent;

  IdleRow(Trial trial, int fullSize, Function<PlainConsumer.Setup, PlainConsumer> protocol) {
    this.trial = trial;
    this.fullSize = fullSize;
    this.protocol = protocol;
  }

  void measure() {
    trial.createTopic(TOPIC, Duration.ZERO);
    sendToEachQueue();
    try (var idle = new Consumers()) {
      busyConsumer(Stage.EMPTY);
      rest();
      for (Stage stage : Stage.GROWN) {
        int size = trial.begin(stage, fullSize);
        grow(idle, size);
        busyConsumer(stage);
        trial.reportCost("consumer_second", rest(), size * trial.plan().window().toSeconds());
      }
      trial.withFollowers("failover", this::failOver);
    }
  }

  private void grow(Consumers idle, int size) {
    while (received.size() < size) {
      Set<Integer> numbers = ConcurrentHashMap.newKeySet();
      idle.start("idle-" + received.size(), TOPIC, body -> numbers.add(Arrivals.numberOf(body)));
      received.add(numbers);
      boolean waits = received.size() % STARTED_TOGETHER == 0 || received.size() == size;
      if (waits && !Waiting.until(trial.plan().patience(), () -> behind() == 0)) {
        throw new ClusterFailure(
            "%d of %d consumers did not get their first messages; last failure: %s"
                .formatted(behind(), received.size(), lastFailure));
      }
    }
  }

  private void busyConsumer(Stage stage) {
    String topic = "busy-" + stage;
    trial.createTopic(topic, Duration.ZERO);
    var arrivals = new Arrivals();
    // With a loop of its own, it does not wait for the idle consumers of this program.
    var busy = new Consumers();
    busy.start(topic, topic, arrivals::add);
    try (var traffic = Traffic.start(trial, topic, Traffic.LIGHT, arrivals, busy::close)) {
      Waiting.pause(trial.plan().window());
      arrivals.forgetDelays();
      Waiting.pause(trial.plan().window());
      traffic.finish("busy_missing_messages");
    }
    trial.report().add("busy_p99_millis", arrivals.delayMillis(99), Requirement.timesEmpty(3));
  }

  private Trial.Cost rest() {
    failures.set(0);
    Trial.Cost cost = trial.cost(() -> Waiting.pause(trial.plan().window()));
    trial.report().add("idle_cores", cost.cores(), Requirement.atMost(0.5));
    // A broker that refuses the consumers would look cheap.
    trial.report().add("idle_failed_calls", failures.get(), Requirement.ZERO);
    if (failures.get() > 0) {
      System.err.println("last failure: " + lastFailure);
    }
    trial.reportMemory();
    return cost;
  }

  private void failOver() {
    trial.cluster().kill(trial.cluster().leader());
    long killed = System.nanoTime();
    sendToEachQueue();
    double seconds = (System.nanoTime() - killed) / 1e9;
    trial
        .report()
        .add(
            "failover_seconds",
            seconds + trial.secondsUntil(() -> behind() == 0),
            Requirement.NONE);
    trial.report().add("failover_lost_consumers", behind(), Requirement.ZERO);
  }

  private void sendToEachQueue() {
    int first = sent;
    sent += Trial.QUEUES;
    new Fill(
            number -> Traffic.message(TOPIC, first + number, Arrivals.LEAST_BODY_BYTES),
            Trial.QUEUES,
            trial.plan().patience())
        .send(trial.client(), Trial.QUEUES);
  }

  /** The number of consumers that lack a message. */
  private int behind() {
    return (int) received.stream().filter(numbers -> numbers.size() < sent).count();
  }

  /** Consumers that share a thread. */
  private final class Consumers implements AutoCloseable {
    private final List<Node> brokers =
        Stream.concat(Stream.of(trial.cluster().leader()), trial.cluster().followers().stream())
            .toList();
    private final EventLoopGroup loop =
        new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final List<PlainConsumer> started = new ArrayList<>();

    void start(String group, String topic, Consumer<ByteBuffer> bodies) {
      PlainConsumer consumer =
          protocol.apply(
              new PlainConsumer.Setup(loop.next(), brokers, group, topic, bodies, this::failed));
      started.add(consumer);
      loop.execute(consumer::start);
    }

    @Override
    public void close() {
      loop.shutdownGracefully(0, 0, TimeUnit.SECONDS)
          .awaitUninterruptibly(trial.plan().patience().toMillis());
      started.forEach(PlainConsumer::close);
    }

    private void failed(String reason) {
      if (!loop.isShuttingDown()) {
        lastFailure = reason;
        failures.incrementAndGet();
      }
    }
  }
}
