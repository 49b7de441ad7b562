package io.keelmq.edge.guard;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.keelmq.access.Meter;
import io.keelmq.common.Observers;
import io.keelmq.common.StatusDetails;
import io.keelmq.server.Metrics;
import io.keelmq.v1.AccessList;
import io.keelmq.v1.Code;
import io.keelmq.v1.DescribeServerRequest;
import io.keelmq.v1.ListConnectionsRequest;
import io.keelmq.v1.ListConnectionsResponse;
import io.keelmq.v1.ReadAuditRequest;
import io.keelmq.v1.ReadAuditResponse;
import io.keelmq.v1.SecurityGrpc;
import io.keelmq.v1.ServerDescription;
import io.keelmq.v1.ServerProcess;
import io.keelmq.v1.WatchAccessRequest;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;

/** {@code keelmq.v1.Security} of a broker or name server. Thread-safe. */
public final class SecurityService extends SecurityGrpc.SecurityImplBase {

  private static final int MAX_WATCHERS = 1_024;
  private static final int MAX_QUEUED = 32;
  private static final int DEFAULT_AUDIT_LINES = 100;
  private static final int MAX_AUDIT_LINES = 1_000;

  private final EdgeSecurity security;
  private final ProductionGaps gaps;
  private final Metrics metrics;
  private final Optional<Supplier<ServerProcess>> process;
  private final Executor thread;
  private final Set<Watcher> watchers = ConcurrentHashMap.newKeySet();
  private volatile boolean stopped;

  public SecurityService(EdgeSecurity security, ProductionGaps gaps, Metrics metrics) {
    this(security, gaps, metrics, Optional.empty());
  }

  /**
   * @param process called on one thread
   */
  public SecurityService(
      EdgeSecurity security,
      ProductionGaps gaps,
      Metrics metrics,
      Optional<Supplier<ServerProcess>> process) {
    this.process = process;
    this.security = security;
    this.gaps = gaps;
    this.metrics = metrics;
    this.thread = security.scheduler().pool("describe-server", 1, MAX_QUEUED);
  }

  @Override
  public void describeServer(
      DescribeServerRequest request, StreamObserver<ServerDescription> caller) {
    answer(caller, () -> describe(request));
  }

  @Override
  public void listConnections(
      ListConnectionsRequest request, StreamObserver<ListConnectionsResponse> caller) {
    answer(caller, security.connections()::list);
  }

  @Override
  public void readAudit(ReadAuditRequest request, StreamObserver<ReadAuditResponse> caller) {
    if (request.getMax() < 0 || request.getMax() > MAX_AUDIT_LINES) {
      caller.onError(
          StatusDetails.toException(
              Code.INVALID_ARGUMENT, "expected max from 0 to " + MAX_AUDIT_LINES));
      return;
    }
    int max = request.getMax() == 0 ? DEFAULT_AUDIT_LINES : request.getMax();
    answer(caller, () -> security.audit().tail(max));
  }

  private interface Query<R> {
    R run() throws IOException;
  }

  private <R> void answer(StreamObserver<R> caller, Query<R> query) {
    Observers.calm(caller);
    try {
      thread.execute(() -> {
        try {
          Observers.respond(caller, query.run());
        } catch (IOException e) {
          caller.onError(StatusDetails.toException(Code.INTERNAL, "a file cannot be read: " + e));
        }
      });
    } catch (RejectedExecutionException e) {
      caller.onError(StatusDetails.tooManyRequests("too many descriptions are queued"));
    }
  }

  private ServerDescription describe(DescribeServerRequest request) {
    ServerDescription.Builder answer =
        ServerDescription.newBuilder()
            .addAllGaps(gaps.find())
            .addAllRefusals(security.refusals().recent())
            .addAllQuotas(security.quotas().all().map(Meter::use).toList())
            .setAccessVersion(security.accounts().list().getVersion());
    process.map(Supplier::get).ifPresent(answer::setProcess);
    if (request.getWithMetrics()) {
      metrics
          .text()
          .lines()
          .filter(line -> line.startsWith("keelmq_") && !line.contains("_bucket{"))
          .forEach(answer::addMetrics);
    }
    return answer.build();
  }

  @Override
  public void watchAccess(WatchAccessRequest request, StreamObserver<AccessList> caller) {
    var watcher = new Watcher((ServerCallStreamObserver<AccessList>) caller);
    watcher.out.setOnCancelHandler(watcher::end);
    watcher.out.setOnReadyHandler(watcher);
    security.accounts().onChange(watcher);
    watchers.add(watcher);
    if (stopped || watchers.size() > MAX_WATCHERS) {
      watcher.end();
    }
    watcher.run();
  }

  /** Ends the streams, for which the server would wait. */
  public void stop() {
    stopped = true;
    watchers.forEach(Watcher::end);
  }

  /** A watcher that reads slowly skips versions. The lock guards its stream. */
  private final class Watcher implements Runnable {
    private final ServerCallStreamObserver<AccessList> out;
    private long sentVersion = -1;
    private boolean ended;

    Watcher(ServerCallStreamObserver<AccessList> out) {
      this.out = out;
    }

    @Override
    public synchronized void run() {
      AccessList list = security.accounts().list();
      if (!ended && list.getVersion() != sentVersion && out.isReady()) {
        sentVersion = list.getVersion();
        out.onNext(list);
      }
    }

    synchronized void end() {
      if (!ended) {
        ended = true;
        watchers.remove(this);
        security.accounts().forget(this);
        out.onCompleted();
      }
    }
  }
}
