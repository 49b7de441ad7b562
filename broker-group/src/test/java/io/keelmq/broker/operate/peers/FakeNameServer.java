package io.keelmq.broker.operate.peers;

import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.keelmq.common.HostPort;
import io.keelmq.common.StatusDetails;
import io.keelmq.testing.Progress;
import io.keelmq.v1.Code;
import io.keelmq.v1.NameServerGrpc;
import io.keelmq.v1.ReplicaReport;
import io.keelmq.v1.ReportReply;
import io.keelmq.v1.Routes;
import io.keelmq.v1.WatchRoutesRequest;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A name server that records the reports it receives and can be made to misbehave. Its routes are
 * those that the test sets.
 */
public final class FakeNameServer implements AutoCloseable {

  static final Duration DEADLINE = Duration.ofSeconds(30);

  public final List<ReplicaReport> reports = new CopyOnWriteArrayList<>();
  public final AtomicInteger streams = new AtomicInteger();
  public final AtomicInteger goodbyes = new AtomicInteger();
  public volatile boolean wantTopics;
  public volatile boolean refusing;
  public volatile boolean mute;

  /** The version of the topics in its replies; empty: it takes only whole lists. */
  volatile OptionalLong topicsVersion = OptionalLong.empty();

  private final List<StreamObserver<Routes>> watchers = new CopyOnWriteArrayList<>();
  private volatile Routes routes = Routes.newBuilder().setWarmingUp(true).build();
  private final Server server;
  private final HostPort address;

  /**
   * @param port 0 for any free port
   */
  public FakeNameServer(int port) throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", port))
            .addService(new Calls())
            .directExecutor()
            .permitKeepAliveTime(10, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true)
            .build()
            .start();
    address = new HostPort("127.0.0.1", server.getPort());
  }

  /** Remains valid after the server is closed. */
  public HostPort address() {
    return address;
  }

  public synchronized void setRoutes(Routes next) {
    routes = next;
    watchers.forEach(watcher -> watcher.onNext(next));
  }

  public ReplicaReport last() {
    return reports.getLast();
  }

  public void awaitReports(int count) {
    Progress.until(reports::size, found -> found >= count);
  }

  /** Ends the server as a killed process does, without closing its calls in order. */
  @Override
  public void close() {
    server.shutdownNow();
    try {
      server.awaitTermination(DEADLINE.toSeconds(), TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private final class Calls extends NameServerGrpc.NameServerImplBase {
    @Override
    public void watchRoutes(WatchRoutesRequest request, StreamObserver<Routes> watcher) {
      // A stream takes one writer at a time.
      synchronized (FakeNameServer.this) {
        watchers.add(watcher);
        watcher.onNext(routes);
      }
    }

    @Override
    public StreamObserver<ReplicaReport> report(StreamObserver<ReportReply> replies) {
      streams.incrementAndGet();
      return new StreamObserver<>() {
        @Override
        public void onNext(ReplicaReport report) {
          reports.add(report);
          if (refusing) {
            replies.onError(StatusDetails.toException(Code.IDENTITY_MISMATCH, "planted"));
          } else if (!mute) {
            var reply = ReportReply.newBuilder().setWantTopics(wantTopics);
            topicsVersion.ifPresent(reply::setTopicsVersion);
            replies.onNext(reply.build());
          }
        }

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {
          goodbyes.incrementAndGet();
          replies.onCompleted();
        }
      };
    }
  }
}
