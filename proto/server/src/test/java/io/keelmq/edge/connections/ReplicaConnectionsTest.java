package io.keelmq.edge.connections;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Context;
import io.grpc.InsecureChannelCredentials;
import io.grpc.Server;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.stub.StreamObserver;
import io.keelmq.common.HostPort;
import io.keelmq.common.StatusDetails;
import io.keelmq.server.Scheduler;
import io.keelmq.testing.Progress;
import io.keelmq.v1.Code;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReplicaConnectionsTest {

  private static final int DEADLINE_SECONDS = 60;

  /** The number of calls that the server accepts on one connection. */
  private static final int CALLS = 2;

  private final AtomicInteger watching = new AtomicInteger();
  private Server server;
  private ReplicaConnections replica;

  @BeforeEach
  void start() throws Exception {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .maxConcurrentCallsPerConnection(CALLS)
            .addService(new HealthStatusManager().getHealthService())
            .build()
            .start();
    replica =
        new ReplicaConnections(
            new HostPort("127.0.0.1", server.getPort()),
            InsecureChannelCredentials.create(),
            Scheduler.SYSTEM,
            CALLS,
            3);
  }

  @AfterEach
  void stop() throws Exception {
    replica.cut();
    server.shutdownNow();
    assertTrue(server.awaitTermination(DEADLINE_SECONDS, SECONDS));
  }

  @Test
  void aCallDoesNotWaitForStreamsThatNeverEnd() {
    for (int i = 0; i < 2 * CALLS; i++) {
      watch();
    }
    awaitWatching(2 * CALLS);

    assertEquals(ServingStatus.SERVING, check());
    assertEquals(3, replica.count());
  }

  @Test
  void refusesACallWhenAllConnectionsAreFull() {
    var open = Context.current().withCancellation();
    for (int i = 0; i < 3 * CALLS; i++) {
      open.run(this::watch);
    }
    awaitWatching(3 * CALLS);

    var refused = assertThrows(StatusRuntimeException.class, this::check);

    assertEquals(Code.TOO_MANY_REQUESTS, StatusDetails.fromThrowable(refused).getCode());
    open.cancel(null);
    awaitWatching(0);
    assertEquals(ServingStatus.SERVING, check());
    assertEquals(3, replica.count());
  }

  private void awaitWatching(int count) {
    Progress.untilEquals(count, watching::get);
  }

  private ServingStatus check() {
    return HealthGrpc.newBlockingStub(replica)
        .withDeadlineAfter(DEADLINE_SECONDS, SECONDS)
        .check(HealthCheckRequest.getDefaultInstance())
        .getStatus();
  }

  /** Opens a stream that lasts until it is cancelled. */
  private void watch() {
    HealthGrpc.newStub(replica)
        .watch(
            HealthCheckRequest.getDefaultInstance(),
            new StreamObserver<>() {
              @Override
              public void onNext(HealthCheckResponse response) {
                watching.incrementAndGet();
              }

              @Override
              public void onError(Throwable failure) {
                watching.decrementAndGet();
              }

              @Override
              public void onCompleted() {
                watching.decrementAndGet();
              }
            });
  }
}
