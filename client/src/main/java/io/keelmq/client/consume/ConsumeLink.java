package io.keelmq.client.consume;

import io.grpc.Status;
import io.keelmq.client.ClientClosed;
import io.keelmq.client.RequestRejected;
import io.keelmq.client.Unavailable;
import io.keelmq.client.route.ClientCore;
import io.keelmq.client.route.Failures;
import io.keelmq.client.route.LeaderRouting;
import io.keelmq.client.route.PacedStream;
import io.keelmq.client.route.RetryPolicy;
import io.keelmq.common.Durations;
import io.keelmq.v1.Code;
import io.keelmq.v1.ConsumeResponse;
import io.keelmq.v1.ErrorDetail;
import io.keelmq.v1.OpenConsumer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connection of a consumer to its leader: one stream at a time, and another when it breaks,
 * stops answering or violates the protocol, or the leader changes. Owned by the loop, except {@link
 * #complaint} and {@link #lastError}.
 */
final class ConsumeLink implements PacedStream.Events<ConsumeResponse> {

  private static final Logger LOG = LoggerFactory.getLogger(ConsumeLink.class);

  /** A replica that has not opened a stream by then is left. */
  static final long OPEN_MILLIS = 5_000;

  /** After this time without a stream, the application is notified. The link keeps trying. */
  static final long COMPLAIN_MILLIS = 30_000;

  /** Without a due answer for this long, a stream is left if another replica leads. */
  static final long SUSPECT_MILLIS = 3_000;

  /** Without a due answer for this long, a stream is left. */
  static final long SILENT_MILLIS = 5_000;

  static final long TICK_MILLIS = 250;

  /** A protocol violation is a defect of the broker: fast retries do not help. */
  static final long BREACH_MILLIS = 1_000;

  /** The user of the link; called on the loop. */
  interface Events {
    /** The request that opens a stream. */
    OpenConsumer open();

    /** False if there is no reason to open another stream. */
    boolean wantsStream();

    void response(ConsumeResponse response);

    /** True while a request is unanswered. */
    boolean awaitsAnswer();

    /** The stream is gone; the outcome of unanswered requests is unknown. */
    void left();

    /** The end: no stream is needed, or the broker has ended it as requested. */
    void ended();

    /** The end: no replica accepts the consumer with these options. */
    void refused(RequestRejected why);
  }

  private final ClientCore core;
  private final String group;
  private final String name;
  private final Events events;
  private final RetryPolicy backoff = RetryPolicy.forReplicas();
  private final Runnable routeListener = this::routesChanged;
  private ConsumeStream stream;
  private boolean opened;
  private boolean reconnecting;
  private boolean endAsked;
  private boolean done;
  private long progressNanos;
  private volatile boolean connected;
  private volatile long disconnectedNanos;
  private volatile String lastError = "";

  /**
   * @param group the broker group
   * @param name for the log
   */
  ConsumeLink(ClientCore core, String group, String name, Events events) {
    this.core = core;
    this.group = group;
    this.name = name;
    this.events = events;
  }

  void start() {
    disconnectedNanos = core.loop().nanoTime();
    core.routes().onChange(routeListener);
    connect();
  }

  /** The last error; empty if there was none. */
  String lastError() {
    return lastError;
  }

  /** Present if no replica has served the consumer for 30 s. */
  Optional<Unavailable> complaint() {
    boolean complains =
        !connected
            && core.loop().nanoTime() - disconnectedNanos
                > TimeUnit.MILLISECONDS.toNanos(COMPLAIN_MILLIS);
    return complains
        ? Optional.of(
            new Unavailable(
                Code.NO_LEADER,
                "no replica has served the consumer for 30 s; retrying; last error: " + lastError))
        : Optional.empty();
  }

  /** Opens a stream, unless one exists or a reconnect is scheduled. */
  void connect() {
    if (done || stream != null || reconnecting) {
      return;
    }
    if (!events.wantsStream()) {
      events.ended();
      return;
    }
    Optional<LeaderRouting.Target> target = core.routing().pick(group, false);
    if (target.isEmpty()) {
      lastError = core.routes().problem();
      reconnect(Math.max(10, backoff.nextDelayMillis()));
      return;
    }
    try {
      stream = new ConsumeStream(core.loop(), core.channels(), target.get(), this);
    } catch (ClientClosed e) {
      // The client will close this consumer too.
      return;
    }
    ConsumeStream opening = stream;
    stream.open(events.open());
    stream.askForMore();
    core.loop()
        .schedule(
            () -> {
              if (stream == opening && !opened) {
                broken("did not open a stream within 5 s");
              }
            },
            OPEN_MILLIS);
  }

  /** Called when the broker has accepted the consumer. */
  void opened() {
    opened = true;
    connected = true;
    core.routing().worked(stream.target());
    watch(stream);
  }

  boolean isOpen() {
    return opened;
  }

  /** Valid only while the link is open. */
  ConsumeStream stream() {
    return stream;
  }

  /** Starts the timeout of an answer. */
  void asked() {
    progressNanos = core.loop().nanoTime();
  }

  /** Called after a success; resets the retry delay. */
  void worked() {
    backoff.reset();
  }

  /** Requests the broker to end the stream. */
  void askForEnd() {
    if (!endAsked) {
      endAsked = true;
      stream.closeConsumer();
    }
  }

  /** True if nothing more can be written to the stream. */
  boolean endIsAsked() {
    return endAsked;
  }

  /** Handles a response that violates the protocol. */
  void breach(String what) {
    LOG.warn("consumer {}: {} violated the protocol: {}", name, stream.target().node(), what);
    broken(what, BREACH_MILLIS);
  }

  void broken(String reason) {
    broken(reason, backoff.nextDelayMillis());
  }

  void close(String reason) {
    done = true;
    core.routes().removeListener(routeListener);
    leave(reason);
  }

  @Override
  public void response(PacedStream<?, ?> from, ConsumeResponse response) {
    progressNanos = core.loop().nanoTime();
    if (opened == response.hasOpened()) {
      breach(
          opened
              ? "opened the stream twice"
              : "sent " + response.getEventCase() + " before it opened the stream");
      return;
    }
    events.response(response);
  }

  @Override
  public void ended(PacedStream<?, ?> from, Status status, Throwable failure) {
    if (status.isOk()) {
      if (endAsked) {
        stream = null;
        events.ended();
      } else {
        broken("ended the stream");
      }
      return;
    }
    ErrorDetail detail = Failures.detail(failure);
    if (Failures.isDefinite(detail.getCode()) && detail.getCode() != Code.NOT_INITIALIZED) {
      events.refused(new RequestRejected(detail.getCode(), detail.getMessage()));
      return;
    }
    core.routing().hint(from.target(), detail.getLeaderNode());
    broken(detail.getMessage());
  }

  private void watch(ConsumeStream of) {
    if (done || stream != of) {
      return;
    }
    if (events.awaitsAnswer() && of.isReading()) {
      long silentMillis = TimeUnit.NANOSECONDS.toMillis(core.loop().nanoTime() - progressNanos);
      boolean suspect =
          silentMillis >= SUSPECT_MILLIS && core.routing().leadsElsewhere(of.target());
      if (suspect || silentMillis >= SILENT_MILLIS) {
        broken("did not answer for " + Durations.text(Duration.ofMillis(silentMillis)));
        return;
      }
    }
    core.loop().schedule(() -> watch(of), TICK_MILLIS);
  }

  private void broken(String reason, long delayMillis) {
    LeaderRouting.Target target = stream.target();
    lastError = target.node() + " at " + target.address() + ": " + reason;
    core.routing().failed(target);
    leave("broken");
    reconnect(delayMillis);
  }

  private void reconnect(long delayMillis) {
    if (done || reconnecting) {
      return;
    }
    reconnecting = true;
    core.loop()
        .schedule(
            () -> {
              reconnecting = false;
              connect();
            },
            Math.max(1, delayMillis));
  }

  private void routesChanged() {
    if (!done && opened && core.routing().leaderMoved(stream.target())) {
      // The old leader may be frozen, or partitioned without knowing it; the new one answers at
      // once.
      leave("another replica leads");
      connect();
    }
  }

  private void leave(String reason) {
    if (connected) {
      connected = false;
      disconnectedNanos = core.loop().nanoTime();
    }
    if (stream != null) {
      stream.cancel(reason);
      stream = null;
    }
    opened = false;
    endAsked = false;
    events.left();
  }
}
