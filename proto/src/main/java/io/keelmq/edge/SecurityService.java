package io.keelmq.edge;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.keelmq.access.Meter;
import io.keelmq.common.Metrics;
import io.keelmq.common.Pools;
import io.keelmq.common.StatusDetails;
import io.keelmq.v1.AccessList;
import io.keelmq.v1.DescribeServerRequest;
import io.keelmq.v1.SecurityGrpc;
import io.keelmq.v1.ServerDescription;
import io.keelmq.v1.WatchAccessRequest;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/** {@code keelmq.v1.Security} of a broker or name server. Thread-safe. */
public final class SecurityService extends SecurityGrpc.SecurityImplBase {

  private static final int MAX_WATCHERS = 1_024;
  private static final int MAX_QUEUED = 32;

  private final EdgeSecurity security;
  private final ProductionGaps gaps;
  private final Metrics metrics;
  private final Executor thread = Pools.bounded("describe-server", 1, MAX_QUEUED);
  private final Set<Watcher> watchers = ConcurrentHashMap.newKeySet();
  private volatile boolean stopped;

  public SecurityService(EdgeSecurity security, ProductionGaps gaps, Metrics metrics) {
    this.security = security;
    this.gaps = gaps;
    this.metrics = metrics;
  }

  @Override
  public void describeServer(
      DescribeServerRequest request, StreamObserver<ServerDescription> caller) {
    ((ServerCallStreamObserver<ServerDescription>) caller).setOnCancelHandler(() -> {});
    try {
      thread.execute(
          () -> {
            caller.onNext(describe(request));
            caller.onCompleted();
          });
    } catch (RejectedExecutionException e) {
      caller.onError(StatusDetails.tooManyRequests("too many descriptions are queued"));
    }
  }

  private ServerDescription describe(DescribeServerRequest request) {
    ServerDescription.Builder answer =
        ServerDescription.newBuilder()
            .addAllGaps(gaps.find())
            .addAllQuotas(security.quotas().all().map(Meter::use).toList())
            .setAccessVersion(security.accounts().list().getVersion());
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
