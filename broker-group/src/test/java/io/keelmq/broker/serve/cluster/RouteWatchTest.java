package io.keelmq.broker.serve.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.operate.peers.FakeNameServer;
import io.keelmq.common.HostPort;
import io.keelmq.edge.guard.MemberCalls;
import io.keelmq.server.Scheduler;
import io.keelmq.server.Timing;
import io.keelmq.testing.FreePorts;
import io.keelmq.testing.Progress;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.Routes;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class RouteWatchTest {

  private static Routes routes(String leader, long term) {
    return Routes.newBuilder()
        .addGroups(
            BrokerGroupRoute.newBuilder()
                .setClusterId("c")
                .setBrokerGroup("g1")
                .setTerm(term)
                .setLeaderNode(leader))
        .build();
  }

  private static String leader(KnownRoutes routes) {
    return routes.table().group("g1").map(BrokerGroupRoute::getLeaderNode).orElse("");
  }

  @Test
  void mergesWhatAllNameServersReport() throws Exception {
    try (var one = new FakeNameServer(0);
        var other = new FakeNameServer(0);
        var watch =
            new RouteWatch(
                List.of(one.address(), other.address()),
                () -> 0,
                MemberCalls.PLAIN,
                Scheduler.SYSTEM,
                Timing.DEFAULT)) {
      var changes = new CopyOnWriteArrayList<String>();
      watch.onChange(() -> changes.add(leader(watch) + " of " + watch.table().groups().size()));
      watch.start();

      one.setRoutes(routes("n1", 3));
      Progress.until(() -> leader(watch), "n1"::equals);
      other.setRoutes(routes("n2", 4));
      Progress.until(() -> leader(watch), "n2"::equals);
      // It has not heard of the election yet.
      one.setRoutes(routes("n3", 3));

      // When the second group is known, the outdated route has arrived too.
      one.setRoutes(
          Routes.newBuilder()
              .addGroups(BrokerGroupRoute.newBuilder().setClusterId("c").setBrokerGroup("g2"))
              .build());
      Progress.until(
          () -> changes, found -> found.stream().anyMatch(change -> change.endsWith(" of 2")));

      assertTrue(watch.isComplete());
      assertEquals(List.of("n1 of 1", "n2 of 1", "n2 of 2"), changes);
    }
  }

  @Test
  void routesOfANameServerThatWarmsUpAreNotEnough() throws Exception {
    try (var warming = new FakeNameServer(0);
        var silent = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
        var watch =
            new RouteWatch(
                List.of(warming.address(), new HostPort("127.0.0.1", silent.getLocalPort())),
                () -> 0,
                MemberCalls.PLAIN,
                Scheduler.SYSTEM,
                Timing.DEFAULT)) {
      watch.start();
      // When the second answer shows, the first one has had all its effects.
      for (int term = 1; term <= 2; term++) {
        warming.setRoutes(routes("n" + term, term).toBuilder().setWarmingUp(true).build());
        Progress.until(() -> leader(watch), ("n" + term)::equals);
      }

      assertFalse(watch.hasFirstAnswer());
      warming.setRoutes(routes("n3", 3));
      watch.awaitFirstAnswer(Duration.ofDays(1));

      assertEquals("n3", leader(watch));
    }
  }

  @Test
  void doesNotWaitForNameServersThatAreDown() {
    try (var watch =
        new RouteWatch(
            List.of(new HostPort("127.0.0.1", FreePorts.next())),
            () -> 0,
            MemberCalls.PLAIN,
            Scheduler.SYSTEM,
            Timing.DEFAULT)) {
      watch.start();

      watch.awaitFirstAnswer(Duration.ofDays(1));

      assertFalse(watch.isComplete());
    }
  }

  @Test
  void keepsTheRoutesOfANameServerThatRestarts() throws Exception {
    var before = new FakeNameServer(FreePorts.next());
    before.setRoutes(routes("n1", 3));
    try (var watch =
        new RouteWatch(
            List.of(before.address()),
            () -> 0,
            MemberCalls.PLAIN,
            Scheduler.SYSTEM,
            Timing.DEFAULT)) {
      watch.start();
      Progress.until(() -> leader(watch), "n1"::equals);

      before.close();
      try (var after = new FakeNameServer(before.address().port())) {
        after.setRoutes(routes("n2", 4));

        assertFalse(leader(watch).isEmpty());
        Progress.until(() -> leader(watch), "n2"::equals);
      }
    }
  }
}
