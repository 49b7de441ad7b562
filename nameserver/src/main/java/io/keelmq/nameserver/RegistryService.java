package io.keelmq.nameserver;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.keelmq.common.Observers;
import io.keelmq.common.Sizes;
import io.keelmq.common.StatusDetails;
import io.keelmq.edge.guard.CallGuard;
import io.keelmq.server.Metrics;
import io.keelmq.server.RateLimitedLog;
import io.keelmq.server.tls.Identity;
import io.keelmq.v1.Code;
import io.keelmq.v1.ReplicaReport;
import io.keelmq.v1.ReportReply;
import io.prometheus.metrics.core.metrics.Counter;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Receives the replicas' reports. Each stream reads one report at a time, and the next only when
 * the previous reply could be sent, so a replica that does not read its replies costs one report.
 * Thread-safe; each stream runs on its event loop.
 */
final class RegistryService {

  /** One stream for each possible replica, and as many half-open ones. */
  static final int MAX_STREAMS =
      2 * BrokerGroupRegistry.MAX_GROUPS * RegisteredBrokerGroup.MAX_REPLICAS;

  private static final String TOO_MANY_TOPICS = "too_many_topics";

  private static final Logger log = LoggerFactory.getLogger(RegistryService.class);

  private final RouteDirectory directory;
  private final RateLimitedLog rationed;
  private final Counter reports;
  private final Counter rejected;
  private final AtomicLong lastStream = new AtomicLong();
  private final AtomicInteger openStreams = new AtomicInteger();

  RegistryService(RouteDirectory directory, LongSupplier clockMillis, Metrics metrics) {
    this.directory = directory;
    this.rationed = new RateLimitedLog(log, clockMillis);
    this.reports = metrics.counter("keelmq_nameserver_reports_total", "Reports accepted.");
    this.rejected =
        metrics.counter(
            "keelmq_nameserver_rejected_reports_total",
            "Reports that were refused or were older than what is known, by reason.",
            "reason");
    metrics.gauge(
        "keelmq_nameserver_report_streams", "Open report streams of replicas.", openStreams::get);
  }

  StreamObserver<ReplicaReport> open(StreamObserver<ReportReply> out) {
    var replies = (ServerCallStreamObserver<ReportReply>) out;
    if (openStreams.incrementAndGet() > MAX_STREAMS) {
      openStreams.decrementAndGet();
      refuse(
          replies,
          new ReportOutcome.Rejected(
              Code.TOO_MANY_REQUESTS,
              MAX_STREAMS + " report streams are open, which is the maximum"));
      return Observers.ignoring();
    }
    var stream = new ReportStream(lastStream.incrementAndGet(), replies);
    replies.disableAutoRequest();
    replies.setOnReadyHandler(stream::readNext);
    // Also called when the connection or the remote process fails.
    replies.setOnCancelHandler(stream::end);
    return stream;
  }

  private void refuse(
      ServerCallStreamObserver<ReportReply> replies, ReportOutcome.Rejected outcome) {
    rejected.labelValues(outcome.code().name()).inc();
    rationed.write(
        Level.WARN,
        outcome.code().name(),
        "report refused code=%s %s".formatted(outcome.code(), outcome.message()));
    replies.onError(StatusDetails.toException(outcome.code(), outcome.message()));
  }

  /** One replica's reports. gRPC calls its methods one at a time. */
  private final class ReportStream implements StreamObserver<ReplicaReport> {

    private final long number;
    private final ServerCallStreamObserver<ReportReply> replies;
    private final Optional<Identity> certificate = CallGuard.CERTIFICATE.get();
    private boolean reading;
    private boolean ended;

    ReportStream(long number, ServerCallStreamObserver<ReportReply> replies) {
      this.number = number;
      this.replies = replies;
    }

    @Override
    public void onNext(ReplicaReport report) {
      if (ended) {
        return;
      }
      reading = false;
      ReportOutcome outcome = checkSender(report).orElseGet(() -> directory.report(number, report));
      if (outcome instanceof ReportOutcome.Rejected refusal) {
        end();
        refuse(replies, refusal);
        return;
      }
      if (outcome instanceof ReportOutcome.Ignored ignored) {
        rejected.labelValues(ignored.reason()).inc();
        rationed.write(
            Level.WARN,
            ignored.reason(),
            "report ignored reason=%s %s".formatted(ignored.reason(), ignored.message()));
      }
      var reply = ReportReply.newBuilder();
      if (outcome instanceof ReportOutcome.Accepted accepted) {
        reports.inc();
        reply.setWantTopics(accepted.wantTopics()).setTopicsVersion(accepted.topicsVersion());
        warnOfOddities(report, accepted);
      }
      replies.onNext(reply.build());
      readNext();
    }

    @Override
    public void onError(Throwable failure) {
      end();
    }

    @Override
    public void onCompleted() {
      if (!ended) {
        end();
        replies.onCompleted();
      }
    }

    private Optional<ReportOutcome> checkSender(ReplicaReport report) {
      return certificate
          .filter(its -> its.role() != Identity.Role.BROKER || !its.name().equals(report.getNode()))
          .map(its ->
              new ReportOutcome.Rejected(
                  Code.FORBIDDEN,
                  "replica report: the certificate of %s cannot report node %.64s"
                      .formatted(its, report.getNode())));
    }

    void readNext() {
      if (!ended && !reading && replies.isReady()) {
        reading = true;
        replies.request(1);
      }
    }

    void end() {
      if (ended) {
        return;
      }
      ended = true;
      openStreams.decrementAndGet();
      directory.streamEnded(number);
    }
  }

  private void warnOfOddities(ReplicaReport report, ReportOutcome.Accepted accepted) {
    String group = report.getBrokerGroup();
    if (!accepted.topicsFit()) {
      rejected.labelValues(TOO_MANY_TOPICS).inc();
      rationed.write(
          Level.ERROR,
          TOO_MANY_TOPICS,
          "topics refused group=%s topics=%d: the topics of all groups would exceed %s; the routes keep the older list, delete topics"
              .formatted(
                  group,
                  report.getTopicsCount() + report.getTopicChanges().getChangedCount(),
                  Sizes.text(TopicRoutes.MAX_BYTES)));
    }
    if (accepted.changed() && directory.leadersClaimed(group) > 1) {
      rationed.write(
          Level.ERROR,
          "leaders",
          "more than one replica claims to be the leader group=%s term=%d: check that no node runs twice"
              .formatted(group, report.getTerm()));
    }
  }
}
