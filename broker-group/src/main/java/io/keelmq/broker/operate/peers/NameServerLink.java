package io.keelmq.broker.operate.peers;

import io.grpc.ManagedChannel;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.keelmq.common.HostPort;
import io.keelmq.common.StatusDetails;
import io.keelmq.edge.guard.MemberCalls;
import io.keelmq.server.Scheduler;
import io.keelmq.server.Timing;
import io.keelmq.v1.ErrorDetail;
import io.keelmq.v1.NameServerGrpc;
import io.keelmq.v1.ReplicaReport;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReportReply;
import io.keelmq.v1.TopicChanges;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connection to one name server: a channel with a report stream, which is opened again whenever
 * it breaks. Owned by the registry thread, on which gRPC also runs the callbacks.
 *
 * <p>The first report of a stream has all topics. After that, the leader sends those that change.
 * It sends all again if the name server cannot use the changes, see {@link TopicListPace}. A
 * follower sends topics only if the name server asks, which it does when a report names a newer
 * version than it has. So a follower names a version only a tick later, when the leader's report
 * should have arrived.
 */
final class NameServerLink {

  static final long FIRST_BACKOFF_MILLIS = 100;
  static final long MAX_BACKOFF_MILLIS = 1_000;

  /** After reports without a reply for this long, a new connection is tried. */
  private static final Duration MAX_SILENCE = Duration.ofSeconds(5);

  private static final long CUT_MILLIS = 200;
  private static final int MAX_REPLY_BYTES = 64 << 10;

  private static final long NOTHING_SENT = -1;

  private static final Logger log = LoggerFactory.getLogger(NameServerLink.class);

  private final HostPort address;
  private final ReplicaFacts facts;
  private final ScheduledExecutorService registryThread;
  private final DoubleSupplier jitter;
  private final MemberCalls memberCalls;
  private final Scheduler scheduler;
  private final long maxSilentTicks;
  private final CountDownLatch closed = new CountDownLatch(1);
  private ManagedChannel channel;
  private Stream stream;
  private int failures;
  private String lastFailure = "";
  private boolean closing;

  /** No stream is open because there is nothing to report. */
  private boolean absent;

  private volatile boolean reached;

  NameServerLink(
      HostPort address,
      ReplicaFacts facts,
      ScheduledExecutorService registryThread,
      DoubleSupplier jitter,
      MemberCalls memberCalls,
      Scheduler scheduler,
      Timing timing) {
    this.address = address;
    this.facts = facts;
    this.registryThread = registryThread;
    this.jitter = jitter;
    this.memberCalls = memberCalls;
    this.scheduler = scheduler;
    this.maxSilentTicks = Math.max(1, MAX_SILENCE.dividedBy(timing.round()));
  }

  void open() {
    if (closing || stream != null) {
      return;
    }
    absent = !facts.isPresent();
    if (absent) {
      return;
    }
    if (channel == null) {
      channel = memberCalls.toNameServer(address, registryThread, MAX_REPLY_BYTES);
    }
    // The channel's own backoff grows to minutes; {@link #nextBackoffMillis} replaces it.
    channel.resetConnectBackoff();
    stream = new Stream();
    NameServerGrpc.newStub(channel).report(stream);
  }

  /**
   * Sends a report if there is news. If earlier reports are still queued, the newest one is sent
   * after them.
   */
  void report() {
    if (stream != null) {
      stream.send();
    }
  }

  void tick() {
    if (absent) {
      open();
      return;
    }
    if (stream != null && !facts.isPresent()) {
      // The name server removes the replica when its stream ends.
      absent = true;
      stream.requests.onCompleted();
      stream = null;
      reached = false;
      return;
    }
    if (stream != null && ++stream.silentTicks > maxSilentTicks) {
      // A network that drops packets breaks no connection. After it recovers, TCP may wait long.
      Stream silent = stream;
      failed("reason=\"no reply to the reports of " + MAX_SILENCE.toSeconds() + " s\"");
      silent.requests.cancel("silent", null);
      channel.enterIdle();
      return;
    }
    if (stream != null) {
      stream.tick();
    }
  }

  boolean isReached() {
    return reached;
  }

  void close() {
    closing = true;
    if (stream != null) {
      stream.requests.onCompleted();
    }
    stream = null;
    reached = false;
    if (channel != null) {
      channel.shutdown();
    }
    closed.countDown();
  }

  /** Called from any thread except the registry thread. */
  void awaitClosed(long nanos) throws InterruptedException {
    if (!closed.await(Math.max(nanos, 0), TimeUnit.NANOSECONDS)) {
      return;
    }
    ManagedChannel opened = channel;
    if (opened != null && !opened.awaitTermination(Math.max(nanos, 0), TimeUnit.NANOSECONDS)) {
      opened.shutdownNow();
      opened.awaitTermination(CUT_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void failed(String failure) {
    stream = null;
    reached = false;
    if (closing) {
      return;
    }
    // Log a repeated failure only once.
    if (!failure.equals(lastFailure)) {
      log.warn("name server lost address={} {}; trying again until it answers", address, failure);
      lastFailure = failure;
    }
    registryThread.schedule(this::open, nextBackoffMillis(), TimeUnit.MILLISECONDS);
  }

  private long nextBackoffMillis() {
    long millis = Math.min(FIRST_BACKOFF_MILLIS << Math.min(failures, 10), MAX_BACKOFF_MILLIS);
    failures++;
    // Between half and all of it, so that the replicas do not reconnect to a restarted name server
    // all at once.
    return (long) (millis * (0.5 + 0.5 * jitter.getAsDouble()));
  }

  /** One report stream. Callbacks of an abandoned stream are ignored. */
  private final class Stream implements ClientResponseObserver<ReplicaReport, ReportReply> {

    private ClientCallStreamObserver<ReplicaReport> requests;
    private long sentTopicsVersion = NOTHING_SENT;
    private long sentTopicsPosition;

    /** The version in the last reply; empty if the name server takes only whole lists. */
    private OptionalLong confirmedVersion = OptionalLong.empty();

    private boolean wantTopics;
    private boolean sentTopics;
    private boolean behind = true;
    private int silentTicks;
    private final TopicListPace pace = new TopicListPace(scheduler.nanoTime());
    private boolean pausing;

    /**
     * The version of the topics: the newest one read, that at the last tick, and the one before.
     */
    private long seenVersion;

    private long tickVersion;
    private long settledVersion;

    /** The last report without its topics and applied index; reset when a report is due anyway. */
    private ReplicaReport lastNews = ReplicaReport.getDefaultInstance();

    @Override
    public void beforeStart(ClientCallStreamObserver<ReplicaReport> newRequests) {
      requests = newRequests;
      requests.setOnReadyHandler(() -> {
        if (stream == this && behind) {
          send();
        }
      });
    }

    void tick() {
      lastNews = ReplicaReport.getDefaultInstance();
      settledVersion = tickVersion;
      send();
      tickVersion = seenVersion;
    }

    void send() {
      if (!requests.isReady()) {
        behind = true;
        return;
      }
      behind = false;
      long position = facts.topicsPosition();
      ReplicaReport report = facts.report(false);
      seenVersion = report.getTopicsVersion();
      if (!wantTopics && nameServerHas(seenVersion)) {
        // A follower that becomes the leader continues from here.
        delivered(seenVersion, position);
      }
      Optional<TopicChanges> changes = areTopicsDue(report) ? usableChanges() : Optional.empty();
      if (changes.isPresent()) {
        report =
            report.toBuilder()
                .setTopicChanges(changes.get())
                .setChangesAfterVersion(sentTopicsVersion)
                .build();
        delivered(seenVersion, position);
        sentTopics = false;
      } else if (areTopicsDue(report) && !pausesTopics()) {
        report = facts.report(true);
        delivered(report.getTopicsVersion(), position);
        pace.sent(report.getTopicsCount(), scheduler.nanoTime());
        sentTopics = true;
      } else if (news(report).equals(lastNews)) {
        return;
      } else {
        long named = Math.min(seenVersion, Math.max(sentTopicsVersion, settledVersion));
        report = report.toBuilder().setTopicsVersion(named).build();
        sentTopics = false;
      }
      lastNews = news(report);
      requests.onNext(report);
    }

    private void delivered(long version, long position) {
      sentTopicsVersion = version;
      sentTopicsPosition = position;
      wantTopics = false;
    }

    private boolean nameServerHas(long version) {
      return confirmedVersion.isPresent() && confirmedVersion.getAsLong() >= version;
    }

    /**
     * Until the name server asks for topics, the reports that it has not confirmed count as on
     * their way.
     */
    private Optional<TopicChanges> usableChanges() {
      boolean continues =
          wantTopics ? nameServerHas(sentTopicsVersion) : confirmedVersion.isPresent();
      return continues ? facts.topicChangesAfter(sentTopicsPosition) : Optional.empty();
    }

    private boolean areTopicsDue(ReplicaReport report) {
      boolean follows =
          report.getRole() == ReplicaRole.FOLLOWER || report.getRole() == ReplicaRole.LEARNER;
      return wantTopics
          || sentTopicsVersion == NOTHING_SENT
          || (!follows && report.getTopicsVersion() != sentTopicsVersion);
    }

    /** Whether the topics have to wait. If so, they are sent at the end of the pause. */
    private boolean pausesTopics() {
      long nanos = pace.pauseNanos(scheduler.nanoTime());
      if (nanos > 0 && !pausing) {
        pausing = true;
        registryThread.schedule(
            () -> {
              pausing = false;
              report();
            },
            nanos,
            TimeUnit.NANOSECONDS);
      }
      return nanos > 0;
    }

    private static ReplicaReport news(ReplicaReport report) {
      return report.toBuilder()
          .clearAppliedIndex()
          .clearTopicsVersion()
          .clearHasTopics()
          .clearTopicChanges()
          .clearChangesAfterVersion()
          .clearTopics()
          .build();
    }

    @Override
    public void onNext(ReportReply reply) {
      if (stream != this) {
        return;
      }
      silentTicks = 0;
      failures = 0;
      if (!reached) {
        reached = true;
        lastFailure = "";
        log.info("name server reached address={}", address);
      }
      confirmedVersion =
          reply.hasTopicsVersion()
              ? OptionalLong.of(reply.getTopicsVersion())
              : OptionalLong.empty();
      if (reply.getWantTopics()) {
        wantTopics = true;
        // If the last report had the topics already, they are sent with the next one, to avoid an
        // endless exchange.
        if (!sentTopics) {
          send();
        }
      }
    }

    @Override
    public void onError(Throwable failure) {
      if (stream == this) {
        ErrorDetail detail = StatusDetails.fromThrowable(failure);
        failed("reason=\"" + detail.getMessage() + "\"");
      }
    }

    @Override
    public void onCompleted() {
      if (stream == this) {
        failed("reason=\"it ended the stream\"");
      }
    }
  }
}
