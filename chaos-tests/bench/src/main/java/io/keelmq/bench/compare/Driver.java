package io.keelmq.bench.compare;

import com.google.common.base.Throwables;
import com.google.gson.Gson;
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
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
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
      ComparedLoad load,
      String topic,
      boolean createsTopic,
      int seconds,
      long messages,
      List<Long> serverPids) {}

  private interface Step {
    void run() throws Exception;
  }

  private static final int BODY_BYTES = 1024;
  private static final int SENDERS = 64;
  private static final int DELIVERIES_PER_SECOND = 500;
  private static final Duration LEAD_IN = Duration.ofSeconds(2);
  private static final Duration DEADLINE = Duration.ofSeconds(60);
  private static final Duration RETRY_PAUSE = Duration.ofMillis(250);

  private final ClientLibrary library;
  private final Adapter client;
  private final Order order;
  private final Map<String, Double> figures = new LinkedHashMap<>();

  /** The measured part of a load that sends. */
  private long fromNanos;

  private long toNanos;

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
    var setup =
        new Adapter.Setup(endpoints, order.topic, library.queues, order.load == ComparedLoad.ASYNC);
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
    retry(() -> client.sendAndWait(new byte[BODY_BYTES]));
    long messages =
        switch (order.load) {
          case SYNC -> send(SENDERS, 1, 0);
          case SINGLE -> send(1, 1, 0);
          case DELIVERY -> deliver();
          case ASYNC -> send(1, library.inFlight, 0);
          case BACKLOG -> readBacklog();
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
  private long send(int threads, int inFlight, int perSecond) throws IOException {
    var settings = new LoadRun.Settings(order.topic, BODY_BYTES, inFlight, perSecond);
    LoadRun.Sink sink = (message, dueNanos) -> sendOne(message, dueNanos, inFlight == 1);
    try (var run =
        new LoadRun(settings, new LoadRun.Outcomes() {}, Collections.nCopies(threads, sink))) {
      run.start(order.messages);
      Waiting.until(LEAD_IN, () -> run.acknowledged() > order.messages / 5);
      CpuUse start = CpuUse.now(order.serverPids);
      long before = run.acknowledged();
      Waiting.until(Duration.ofSeconds(order.seconds), run::finished);
      CpuUse end = CpuUse.now(order.serverPids);
      long measured = run.acknowledged() - before;
      if (!run.drain(DEADLINE.toNanos())
          || measured == 0
          || run.failed() >= settings.maxFailures()) {
        throw new ClusterFailure(
            "sends were not acknowledged: " + Objects.toString(run.firstFailure(), "no answer"));
      }
      fromNanos = start.atNanos();
      toNanos = end.atNanos();
      figures.put(Measurement.RATE, measured * 1e9 / (toNanos - fromNanos));
      figures.putAll(end.since(start, measured));
      if (run.failed() > 0) {
        System.err.println(order.topic + ": " + run.firstFailure());
        figures.put("failed_sends", (double) run.failed());
      }
      return run.acknowledged();
    }
  }

  /** Every client gets a new array, which begins with the time at which the send was due. */
  private CompletableFuture<?> sendOne(OutgoingMessage message, long dueNanos, boolean waits) {
    byte[] body = ByteBuffer.allocate(BODY_BYTES).put(message.body()).putLong(0, dueNanos).array();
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
    // At a fixed rate, the due time identifies a message.
    var arrivalByDue = new ConcurrentHashMap<Long, Long>();
    AutoCloseable consumer =
        consume(body -> arrivalByDue.putIfAbsent(body.getLong(body.position()), System.nanoTime()));
    try (consumer) {
      Waiting.require(DEADLINE, () -> !arrivalByDue.isEmpty(), "the probe did not arrive");
      long sent = send(1, library.inFlight, DELIVERIES_PER_SECOND);
      Waiting.require(DEADLINE, () -> arrivalByDue.size() > sent, "not all messages arrived");
      var delays = new Histogram(3);
      arrivalByDue.forEach(
          (due, arrival) -> {
            if (due >= fromNanos && due < toNanos) {
              delays.recordValue(arrival - due);
            }
          });
      if (delays.getTotalCount() == 0) {
        throw new ClusterFailure(
            "the producer is too slow for " + DELIVERIES_PER_SECOND + " messages a second");
      }
      figures.put(Measurement.MEDIAN, delays.getValueAtPercentile(50) / 1e6);
      figures.put(Measurement.P99, delays.getValueAtPercentile(99) / 1e6);
      return sent;
    }
  }

  /**
   * One pass can be too short to measure, so new consumers follow each other until the time is
   * over.
   */
  private long readBacklog() throws Exception {
    CpuUse start = CpuUse.now(order.serverPids);
    long messages = 0;
    long nanos = 0;
    while (System.nanoTime() - start.atNanos() < TimeUnit.SECONDS.toNanos(order.seconds)) {
      nanos += readOnce();
      messages += order.messages;
    }
    figures.put(Measurement.RATE, messages * 1e9 / nanos);
    figures.putAll(CpuUse.now(order.serverPids).since(start, messages));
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

  private AutoCloseable consume(Consumer<ByteBuffer> listener) throws Exception {
    return client.consume("group-" + System.nanoTime(), listener);
  }
}
