package io.keelmq.broker.app;

import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.ReplicaControl.Plan;
import io.keelmq.broker.operate.peers.FakeNameServer;
import io.keelmq.broker.replica.FailingDisk;
import io.keelmq.broker.replica.RaftReplica;
import io.keelmq.broker.replica.RaftReplicaOptions;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.common.BrokerGroupHeader;
import io.keelmq.common.StatusDetails;
import io.keelmq.raftlog.disk.RealDisk;
import io.keelmq.server.Dialer;
import io.keelmq.server.Scheduler;
import io.keelmq.server.Shutdown;
import io.keelmq.server.Timing;
import io.keelmq.testing.Progress;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.Code;
import io.keelmq.v1.ConfirmTimeRequest;
import io.keelmq.v1.ErrorDetail;
import io.keelmq.v1.GetReplicaStatusRequest;
import io.keelmq.v1.HostGroupRequest;
import io.keelmq.v1.ListTopicsRequest;
import io.keelmq.v1.ReplicaReport;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaStatus;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One broker with several groups, each of one replica. */
class HostedReplicasTest {

  private static final GetReplicaStatusRequest STATUS =
      GetReplicaStatusRequest.getDefaultInstance();

  @TempDir Path folder;

  private static HostGroupRequest host(String group) {
    return HostGroupRequest.newBuilder().setBrokerGroup(group).build();
  }

  /** Prepares a replica as a broker does that is stopped before it starts it. */
  private static void prepare(BrokerOptions options, String group) throws Exception {
    var replica =
        RaftReplica.open(
            RaftReplicaOptions.of(
                options.node(),
                group,
                options.dataFolder().resolve("groups").resolve(group),
                options.raftListen(),
                Scheduler.SYSTEM,
                cause -> {}));
    try {
      replica.prepare(
          new Plan(
              "c1",
              group,
              List.of(
                  new Member(
                      options.node(),
                      options.raftAdvertised().toString(),
                      1_000_000_001,
                      options.clientAdvertised().toString()))));
    } finally {
      replica.close();
    }
  }

  @Test
  void hostsAGroupAndOpensItAgain() throws Exception {
    BrokerOptions options = TestBroker.options(folder);
    try (var broker = TestBroker.start(options, new RealDisk())) {
      broker.admin().hostGroup(host("g1"));
      broker.admin().hostGroup(host("g1"));
      broker.admin().hostGroup(host("g0"));

      ReplicaStatus status = broker.admin("g1").getReplicaStatus(STATUS);
      assertEquals("g1", status.getBrokerGroup());
      assertEquals(ReplicaRole.UNINITIALIZED, status.getRole());
      for (String name : List.of("", "../g2", "a".repeat(64))) {
        ErrorDetail refusal =
            StatusDetails.fromThrowable(
                assertThrows(
                    StatusRuntimeException.class, () -> broker.admin().hostGroup(host(name))));
        assertEquals(Code.INVALID_ARGUMENT, refusal.getCode(), name);
      }
    }
    try (var broker = TestBroker.start(options, new RealDisk())) {
      Progress.untilTrue(
          () -> is(broker, "g1", ReplicaRole.UNINITIALIZED), () -> broker.page("/ready"));
    }
  }

  /**
   * Goal: {@code cluster init} may call a broker as soon as a name server knows it. Method: the
   * start of one broker stops at its client port, which is taken. A later one reports twice.
   */
  @Test
  void isNotReportedBeforeItsClientPortIsOpen() throws Exception {
    var shutdown = new Shutdown().ofPart("early", reason -> {});
    try (var nameServer = new FakeNameServer(0);
        var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String nameServers = "name.servers=" + nameServer.address();
      String client = "client.listen=127.0.0.1:" + taken.getLocalPort();
      var early =
          new Broker(
              TestBroker.options(folder.resolve("early"), nameServers, client),
              shutdown,
              Scheduler.SYSTEM,
              Timing.DEFAULT,
              "test",
              new RealDisk(),
              Dialer.DIRECT);
      assertThrows(IOException.class, () -> early.start(/* ownsProcess= */ true));

      BrokerOptions options = TestBroker.options(folder.resolve("later"), nameServers);
      TestBroker later = TestBroker.start(options, new RealDisk());
      try (later) {
        nameServer.awaitReports(2);
        assertEquals(
            Set.of(options.clientAdvertised().toString()),
            nameServer.reports.stream().map(ReplicaReport::getClientAddress).collect(toSet()));
      }
    } finally {
      shutdown.unwind();
    }
  }

  /**
   * Goal: a restarted broker takes no client whose sends it cannot forward. Method: the name server
   * sends no routes while the test holds its monitor.
   */
  @Test
  void opensItsClientPortAfterTheFirstRoutes() throws Exception {
    try (var nameServer = new FakeNameServer(0)) {
      BrokerOptions options = TestBroker.options(folder, "name.servers=" + nameServer.address());
      var start = new FutureTask<>(() -> TestBroker.start(options, new RealDisk()));
      synchronized (nameServer) {
        assertPortIsClosedIn("awaitFirstAnswer", start, options);
      }
      try (var broker = start.get()) {
        assertEquals("g0", broker.admin().getReplicaStatus(STATUS).getBrokerGroup());
      }
    }
  }

  @Test
  void opensItsClientPortAfterItsOtherGroups() throws Exception {
    BrokerOptions options = TestBroker.options(folder);
    prepare(options, "g1");
    var mayOpen = new CompletableFuture<Void>();
    var disk = new FailingDisk();
    disk.beforeLocks(file -> {
      if (file.startsWith(folder.resolve("groups"))) {
        mayOpen.join();
      }
    });
    var start = new FutureTask<>(() -> TestBroker.start(options, disk));
    try {
      assertPortIsClosedIn("awaitOthers", start, options);

      // A group that hangs does not keep the port closed.
      assertEquals("g0", start.get().admin().getReplicaStatus(STATUS).getBrokerGroup());
    } finally {
      mayOpen.complete(null);
    }
    try (var broker = start.get()) {
      Progress.untilTrue(
          () -> is(broker, "g1", ReplicaRole.UNINITIALIZED), () -> broker.page("/ready"));
    }
  }

  private static void assertPortIsClosedIn(
      String method, FutureTask<?> start, BrokerOptions options) {
    var starter = new Thread(start);
    starter.start();
    Progress.until(
        () -> List.of(starter.getStackTrace()).toString(),
        stack -> start.isDone() || stack.contains(method));

    assertThrows(
        ConnectException.class,
        () -> new Socket(InetAddress.getLoopbackAddress(), options.clientListen().port()).close());
  }

  /**
   * Goal: machines that carry later groups only look complete. Method: the first group has no data
   * here, and g1 leads.
   */
  @Test
  void isReadyWithoutTheFirstGroup() throws Exception {
    try (var nameServer = new FakeNameServer(0)) {
      BrokerOptions options = TestBroker.options(folder, "name.servers=" + nameServer.address());
      prepare(options, "g1");
      try (var broker = TestBroker.start(options, new RealDisk())) {
        Progress.untilTrue(
            () -> nameServer.reports.stream().anyMatch(HostedReplicasTest::isOfOther),
            () -> broker.page("/ready"));
        broker.start("g1");

        Progress.until(
            () -> broker.page("/ready"),
            found -> found.startsWith("{\"ready\":true,\"role\":\"LEADER\""));
        assertEquals(
            0,
            broker.admin("g1").listTopics(ListTopicsRequest.getDefaultInstance()).getTopicsCount());
        String metrics = broker.page("/metrics");
        assertTrue(metrics.contains("keelmq_leader{broker_group=\"g1\"} 1.0"), metrics);
        assertTrue(metrics.contains("keelmq_leader 0.0"), metrics);
        assertTrue(nameServer.reports.stream().allMatch(HostedReplicasTest::isOfOther));
      }
    }
  }

  private static boolean isOfOther(ReplicaReport report) {
    return report.getBrokerGroup().equals("g1");
  }

  /** Both have their Raft log and their rows, and one Raft port. */
  @Test
  void leadsTwoGroupsAlsoAfterARestart() throws Exception {
    BrokerOptions options = TestBroker.options(folder);
    try (var broker = TestBroker.start(options, new RealDisk())) {
      broker.initialize("g0");
      broker.admin().hostGroup(host("g1"));
      broker.initialize("g1");
      Progress.untilTrue(() -> bothLead(broker), () -> broker.page("/ready"));
    }
    try (var broker = TestBroker.start(options, new RealDisk())) {
      Progress.untilTrue(() -> bothLead(broker), () -> broker.page("/ready"));

      Progress.until(() -> broker.page("/ready"), found -> found.contains("\"ready\":true"));
      String metrics = broker.page("/metrics");
      assertTrue(metrics.contains("keelmq_leader{broker_group=\"g1\"} 1.0"), metrics);
      assertTrue(metrics.contains("keelmq_leader 1.0"), metrics);
    }
  }

  private static boolean is(TestBroker broker, String group, ReplicaRole role) {
    try {
      ReplicaStatus status = broker.admin(group).getReplicaStatus(STATUS);
      return status.getBrokerGroup().equals(group) && status.getRole() == role;
    } catch (StatusRuntimeException e) {
      // It is opened in the background.
      return false;
    }
  }

  private static boolean bothLead(TestBroker broker) {
    return is(broker, "g0", ReplicaRole.LEADER) && is(broker, "g1", ReplicaRole.LEADER);
  }

  /** The folder belongs to another node, which no repair can change. */
  @Test
  void givesUpOneGroupAndContinuesWithTheOthers() throws Exception {
    BrokerOptions options = TestBroker.options(folder);
    try (var broker = TestBroker.start(options, new RealDisk())) {
      broker.initialize("g0");
    }
    prepare(TestBroker.options(folder, "node=n2"), "g1");

    try (var broker = TestBroker.start(options, new RealDisk())) {
      Progress.until(
          () -> broker.page("/ready"),
          found -> found.contains("belongs to node n2, this is node n1"));
      Progress.until(
          () -> broker.admin().getReplicaStatus(STATUS).getRole(), ReplicaRole.LEADER::equals);
      String health = broker.page("/health");
      assertTrue(health.contains("\"sound\":true"), health);
      assertTrue(health.contains("group g1 was given up"), health);
    }
  }

  /** Goal: a disk error of one group closes that group only. */
  @Test
  void repairsOneGroupWhileTheBrokerServes() throws Exception {
    var disk = new FailingDisk();
    BrokerOptions options = TestBroker.options(folder.resolve("data"));
    prepare(options, "g1");
    try (var broker = TestBroker.start(options, disk)) {
      Progress.untilTrue(
          () -> is(broker, "g1", ReplicaRole.UNINITIALIZED), () -> broker.page("/ready"));
      broker.start("g1");
      Progress.untilTrue(
          () -> broker.admin("g1").getReplicaStatus(STATUS).getFeatureLevel() == LevelRange.NEWEST,
          () -> broker.page("/ready"));

      disk.failNextForce();
      // An idle group writes nothing. The outcome of this call does not matter.
      var _ =
          AdminGrpc.newFutureStub(broker.channel())
              .withInterceptors(BrokerGroupHeader.naming("g1"))
              .confirmTime(ConfirmTimeRequest.getDefaultInstance());

      Progress.until(
          () -> broker.page("/metrics"),
          found -> found.contains("keelmq_disk_repairs_total{broker_group=\"g1\"} 1.0"));
      // The port has stayed open.
      assertEquals("g0", broker.admin().getReplicaStatus(STATUS).getBrokerGroup());
      Progress.until(() -> broker.page("/ready"), found -> found.contains("\"ready\":true"));
    }
  }
}
