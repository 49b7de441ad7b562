package io.keelmq.client.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class NetworkProbeTest {

  private static final int TIMEOUT_MILLIS = 60_000;

  @Test
  void readsThePageOfABrokerOnceForAllItsGroups() throws IOException {
    var requests = new AtomicInteger();
    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/metrics",
        exchange -> {
          requests.incrementAndGet();
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    server.start();
    try {
      String address = "127.0.0.1:" + server.getAddress().getPort();
      var cluster = new SoundCluster().gone("n2").gone("n3");
      cluster
          .routes
          .get("n1")
          .setClientAddress(address)
          .setRaftAddress(address)
          .setOpsAddress(address);

      Observation observation =
          new NetworkProbe(
                  cluster.observationOfTwoGroups()::status, () -> Instant.EPOCH, TIMEOUT_MILLIS)
              .observe();

      assertEquals(1, observation.pages().size());
      assertEquals(1, requests.get());
    } finally {
      server.stop(0);
    }
  }

  /** Each page answers only when all have been requested. */
  @Test
  void asksAllBrokersInParallel() throws IOException {
    var cluster = new SoundCluster();
    var requested = new CountDownLatch(cluster.routes.size());
    var servers = new ArrayList<HttpServer>();
    try {
      for (var route : cluster.routes.values()) {
        var server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        servers.add(server);
        server.createContext(
            "/metrics",
            exchange -> {
              requested.countDown();
              exchange.sendResponseHeaders(isReached(requested) ? 200 : 500, -1);
              exchange.close();
            });
        server.start();
        String address = "127.0.0.1:" + server.getAddress().getPort();
        route.setClientAddress(address).setRaftAddress(address).setOpsAddress(address);
      }

      Observation observation =
          new NetworkProbe(cluster.observation()::status, () -> Instant.EPOCH, TIMEOUT_MILLIS)
              .observe();

      assertEquals(3, observation.pages().size());
    } finally {
      servers.forEach(server -> server.stop(0));
    }
  }

  private static boolean isReached(CountDownLatch latch) throws IOException {
    try {
      return latch.await(1, TimeUnit.MINUTES);
    } catch (InterruptedException e) {
      throw new IOException(e);
    }
  }
}
