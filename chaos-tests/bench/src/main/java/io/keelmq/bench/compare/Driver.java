package io.keelmq.bench.compare;

import com.google.common.base.Throwables;
import com.google.gson.Gson;
import io.keelmq.bench.load.Arrivals;
import io.keelmq.bench.load.MachineLoad;
import io.keelmq.bench.load.Usage;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.cli.bench.LoadRun;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.Waiting;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.DoubleUnaryOperator;
import org.HdrHistogram.Histogram;

/**
 * The process of a contender's client, with the arguments LIBRARY ENDPOINTS. It answers each {@link
 * Order} on its input with a {@link Measurement}, as lines of JSON. Each order has a new client, so
 * that no route or connection is older than the last suspension.
 */
public final class Driver {

  /**
   * @param messages the most to send, or the size of the backlog
   */
  record Order(
      Workload load,
      String topic,
      int queues,
      boolean createsTopic,
      int seconds,
      long messages,
      List<Long> serverPids) {}

  /** The counters of the servers, of this process and of the machine at one instant. */
  private record Reading(long atNanos, Usage servers, Usage client, MachineLoad machine) {}

  private interface Step {
    void run() throws Exception;
  }

  private static final Duration LEAD_IN = Duration.ofSeconds(2);
  private static final Duration DEADLINE = Duration.ofSeconds(60);
  private static final Duration RETRY_PAUSE = Duration.ofMillis(250);

  private final ClientLibrary library;
  private final Adapter client;
  private final Order order;
  private final Map<String, Double> figures = new LinkedHashMap<>();

  private final Arrivals arrivals = new Arrivals();

  /** The probe has the number 0. */
  private final AtomicLong lastNumber = new AtomicLong();

  private Driver(ClientLibrary library, Adapter client, Order order) {
    this.library = library;
    this.client = client;
    this.order = order;
  }

  public static void main(String[] arguments) throws IOException {
    var gson = new Gson();
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      try {
        System.out.println(
            gson.toJson(
                measure(
                    ClientLibrary.valueOf(arguments[0]),
                    arguments[1],
                    gson.fromJson(line, Order.class))));
      } catch (Exception | LinkageError e) {
        System.err.println(Throwables.getStackTraceAsString(e));
        System.out.println(
            gson.toJson(Measurement.failure(Throwables.getCausalChain(e).toString())));
      }
    }
  }

  private static Measurement measure(ClientLibrary library, String endpoints, Order order)
      throws Exception {
    var setup = new Adapter.Setup(endpoints, order.topic, order.queues, order.load);
    Adapter client =
        Class.forName(library.adapter)
            .asSubclass(Adapter.class)
            .getConstructor(Adapter.Setup.class)
            .newInstance(setup);
    try {
      return new Driver(library, client, order).run();
    } finally {
      client.close();
    }
  }

  private Measurement run() throws Exception {
    if (order.createsTopic) {
      retry(client::createTopic);
    }
    // The probe shows that the topic has a route and enough replicas.
    retry(() -> client.sendAndWait(new byte[order.load.bytes()]));
    long messages =
        switch (order.load.goal()) {
          case SEND, RECEIPT -> send();
          case DELIVERY -> deliver();
          case BACKLOG -> readBacklog();
          case FAILOVER -> throw new IllegalArgumentException("a client cannot kill a broker");
        };
    return new Measurement(figures, messages, "");
  }

  private static void retry(Step step) throws Exception {
    long endNanos = System.nanoTime() + DEADLINE.toNanos();
    while (true) {
      try {
        step.run();
        return;
      } catch (Exception e) {
        // The clients' exceptions have no other common type.
        if (System.nanoTime() - endNanos > 0) {
          throw e;
        }
        Waiting.pause(RETRY_PAUSE);
      }
    }
  }

  /** Returns the number of acknowledged messages. */
  private long send() throws IOException {
    int threads = Math.max(1, order.load.threads());
    int inFlight = order.load.threads() > 0 ? 1 : library.inFlight;
    var settings =
        new LoadRun.Settings(order.topic, order.load.bytes(), inFlight, order.load.rate());
    LoadRun.Sink sink = (message, dueNanos) -> sendOne(message, dueNanos, inFlight == 1);
    try (var run =
        new LoadRun(settings, new LoadRun.Outcomes() {}, Collections.nCopies(threads, sink))) {
      run.start(order.messages);
      Waiting.until(LEAD_IN, () -> run.acknowledged() > order.messages / 5);
      Reading start = read();
      long before = run.acknowledged();
      arrivals.forgetDelays();
      if (order.load.goal() == Workload.Goal.RECEIPT) {
        run.record(order.messages);
      }
      Waiting.until(Duration.ofSeconds(order.seconds), run::finished);
      Reading end = read();
      long measured = run.acknowledged() - before;
      if (!run.drain(DEADLINE.toNanos())
          || measured == 0
          || run.failed() >= settings.maxFailures()) {
        throw new ClusterFailure(
            "sends were not acknowledged: " + Objects.toString(run.firstFailure(), "no answer"));
      }

      figures.put(Measurement.RATE, measured * 1e9 / (end.atNanos - start.atNanos));
      addCosts(start, end, measured);
      if (order.load.goal() == Workload.Goal.RECEIPT) {
        Histogram nanos = run.takeLatencies();
        addDelays(percentile -> nanos.getValueAtPercentile(percentile) / 1e6);
      }
      if (run.failed() > 0) {
        System.err.println(order.topic + ": " + run.firstFailure());
        figures.put("failed_sends", (double) run.failed());
      }
      return run.acknowledged();
    }
  }

  /** Every client gets a new array. */
  private CompletableFuture<?> sendOne(OutgoingMessage message, long dueNanos, boolean waits) {
    byte[] body = ByteBuffer.allocate(order.load.bytes()).put(message.body()).array();
    if (order.load.goal() == Workload.Goal.DELIVERY) {
      Arrivals.stamp(
          body,
          lastNumber.incrementAndGet(),
          Instant.now().minusNanos(System.nanoTime() - dueNanos));
    }
    try {
      if (!waits) {
        return client.send(body);
      }
      client.sendAndWait(body);
      return CompletableFuture.completedFuture(body);
    } catch (Exception e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private long deliver() throws Exception {
    AutoCloseable consumer = consume(arrivals::add);
    try (consumer) {
      Waiting.require(DEADLINE, () -> arrivals.count() > 0, "the probe did not arrive");
      long sent = send();
      Waiting.require(DEADLINE, () -> arrivals.count() > sent, "not all messages arrived");
      addDelays(arrivals::delayMillis);
      if (figures.get(Measurement.P99).isNaN()) {
        throw new ClusterFailure("no message arrived during the measurement");
      }
      return sent;
    }
  }

  /**
   * One pass can be too short to measure, so new consumers follow each other until the time is
   * over.
   */
  private long readBacklog() throws Exception {
    Reading start = read();
    long messages = 0;
    long nanos = 0;
    while (System.nanoTime() - start.atNanos() < TimeUnit.SECONDS.toNanos(order.seconds)) {
      nanos += readOnce();
      messages += order.messages;
    }
    figures.put(Measurement.RATE, messages * 1e9 / nanos);
    addCosts(start, read(), messages);
    return messages;
  }

  /**
   * Returns the nanoseconds from the first message to the last. With the probe, there is one more
   * than the order says.
   */
  private long readOnce() throws Exception {
    var arrived = new AtomicLong();
    var first = new CompletableFuture<Long>();
    var last = new CompletableFuture<Long>();
    AutoCloseable consumer =
        consume(
            body -> {
              long number = arrived.getAndIncrement();
              if (number == 0) {
                first.complete(System.nanoTime());
              } else if (number == order.messages) {
                last.complete(System.nanoTime());
              }
            });
    try (consumer) {
      return last.get(2 * DEADLINE.toSeconds() + order.seconds, TimeUnit.SECONDS) - first.get();
    } catch (TimeoutException e) {
      throw new ClusterFailure(
          "only " + arrived + " of " + order.messages + " messages arrived", e);
    }
  }

  private Reading read() throws IOException {
    Usage servers = Usage.of(order.serverPids);
    Usage own = Usage.of(List.of(ProcessHandle.current().pid()));
    MachineLoad machine = MachineLoad.now();
    return new Reading(System.nanoTime(), servers, own, machine);
  }

  /** Adds the cost of each message, and what else the machine did. */
  private void addCosts(Reading start, Reading end, long messages) {
    Usage servers = end.servers.since(start.servers);
    Usage own = end.client.since(start.client);
    figures.put(Measurement.SERVER_CPU, servers.cpuSeconds() * 1e6 / messages);
    figures.put("client_cpu_us", own.cpuSeconds() * 1e6 / messages);
    if (!end.machine.ticks().isEmpty()) {
      double ownPercent =
          100 * (servers.cores() + own.cores()) / Runtime.getRuntime().availableProcessors();
      figures.put(
          "others_percent", Math.max(0, end.machine.busyPercent(start.machine) - ownPercent));
      figures.put(Measurement.STEAL, end.machine.stealPercent(start.machine));
    }
  }

  private void addDelays(DoubleUnaryOperator millisAtPercentile) {
    figures.put(Measurement.MEDIAN, millisAtPercentile.applyAsDouble(50));
    figures.put(Measurement.P99, millisAtPercentile.applyAsDouble(99));
  }

  private AutoCloseable consume(Consumer<ByteBuffer> listener) throws Exception {
    return client.consume("group-" + System.nanoTime(), listener);
  }
}
