package io.keelmq.broker.operate.peers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.common.HostPort;
import io.keelmq.edge.guard.MemberCalls;
import io.keelmq.server.Scheduler;
import io.keelmq.server.Timing;
import io.keelmq.testing.FreePorts;
import io.keelmq.testing.Progress;
import io.keelmq.v1.ReplicaReport;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.TopicChanges;
import io.keelmq.v1.TopicRoute;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.DoubleSupplier;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Uses name servers on real sockets. */
class RegistryAgentTest {

  private final AtomicLong term = new AtomicLong(1);
  private final AtomicLong topicsVersion = new AtomicLong(1);
  private final AtomicInteger factsRead = new AtomicInteger();
  private final List<AutoCloseable> started = new ArrayList<>();
  private volatile ReplicaRole role = ReplicaRole.LEADER;
  private volatile int topics = 1;

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable each : started) {
      each.close();
    }
  }

  @Test
  void reportsToEveryNameServerWithTopicsFirst() throws IOException {
    var one = nameServer(0);
    var two = nameServer(0);

    var agent = agent(one, two);

    for (FakeNameServer each : List.of(one, two)) {
      each.awaitReports(1);
      assertTrue(each.reports.get(0).getHasTopics());
      assertEquals("orders", each.reports.get(0).getTopics(0).getTopic());
    }
    Progress.untilEquals(2, agent::reachedNameServers);
  }

  @Test
  void repeatsItselfWithoutTopics() throws IOException {
    var nameServer = nameServer(0);

    agent(nameServer);

    nameServer.awaitReports(3);
    assertFalse(nameServer.reports.get(1).getHasTopics());
    assertFalse(nameServer.reports.get(2).getHasTopics());
    assertEquals(1, nameServer.streams.get());
  }

  @Test
  void reportsAChange() throws IOException {
    var nameServer = nameServer(0);
    var agent = agent(nameServer);
    nameServer.awaitReports(1);

    term.set(7);
    agent.changed();

    Progress.untilEquals(7, () -> nameServer.last().getTerm());
  }

  /**
   * Goal: many changes at the same time cause few reports. Method: reading the facts blocks while
   * changes arrive.
   */
  @Test
  void changesShareAReportAndTheCallerNeverWaits() throws Exception {
    var nameServer = nameServer(0);
    var entered = new CountDownLatch(1);
    var release = new CountDownLatch(1);
    var calls = new AtomicInteger();
    var agent =
        newAgent(
            List.of(nameServer.address()),
            withTopics -> {
              calls.incrementAndGet();
              entered.countDown();
              awaitQuietly(release);
              return facts(withTopics);
            },
            () -> 0.5);
    started.add(0, agent);
    agent.start();
    entered.await();

    for (int i = 0; i < 10_000; i++) {
      term.incrementAndGet();
      agent.changed();
    }
    release.countDown();

    Progress.untilTrue(
        () -> !nameServer.reports.isEmpty() && nameServer.last().getTerm() == 10_001,
        nameServer::last);
    assertTrue(calls.get() < 20, () -> calls.get() + " times asked for facts");
  }

  @Test
  void sendsTopicsWhenTheyChange() throws IOException {
    var nameServer = nameServer(0);
    var agent = agent(nameServer);
    nameServer.awaitReports(2);

    topicsVersion.set(9);
    agent.changed();

    Progress.untilTrue(
        () ->
            nameServer.reports.stream()
                .anyMatch(r -> r.getTopicsVersion() == 9 && r.getHasTopics()),
        nameServer::last);
  }

  @Test
  void sendsChangesOnlyToANameServerThatCanUseThem() throws IOException {
    var earlier = nameServer(0);
    var current = nameServer(0);
    current.topicsVersion = OptionalLong.of(1);
    var changing =
        new ReplicaFacts() {
          @Override
          public ReplicaReport report(boolean withTopics) {
            return facts(withTopics);
          }

          @Override
          public Optional<TopicChanges> topicChangesAfter(long position) {
            return Optional.of(TopicChanges.newBuilder().addDeleted("gone").build());
          }
        };
    var agent = newAgent(List.of(earlier.address(), current.address()), changing, () -> 0.5);
    started.add(0, agent);
    agent.start();
    Progress.untilTrue(() -> agent.reachedNameServers() == 2, () -> current.reports);
    Predicate<ReplicaReport> isNewList = r -> r.getTopicsVersion() == 9 && r.getHasTopics();

    topicsVersion.set(9);
    agent.changed();

    Progress.untilTrue(() -> earlier.reports.stream().anyMatch(isNewList), () -> earlier.reports);
    Progress.untilTrue(
        () -> current.reports.stream().anyMatch(r -> r.getChangesAfterVersion() == 1),
        () -> current.reports);
    assertFalse(earlier.reports.stream().anyMatch(ReplicaReport::hasTopicChanges));
    assertFalse(current.reports.stream().anyMatch(isNewList));
    current.wantTopics = true;
    term.set(7);
    agent.changed();
    Progress.untilTrue(() -> current.reports.stream().anyMatch(isNewList), () -> current.reports);
  }

  @Test
  void aFollowerNamesANewVersionLaterAndWithoutTopics() throws IOException {
    role = ReplicaRole.FOLLOWER;
    var nameServer = nameServer(0);
    var agent = agent(nameServer);
    nameServer.awaitReports(1);

    topicsVersion.set(9);
    agent.changed();

    Progress.untilEquals(9, () -> nameServer.last().getTopicsVersion());
    assertEquals(1, nameServer.reports.stream().filter(ReplicaReport::getHasTopics).count());
    nameServer.wantTopics = true;
    term.set(7);
    agent.changed();
    Progress.until(
        () -> nameServer.reports.stream().filter(ReplicaReport::getHasTopics).count(),
        found -> found > 1);
  }

  @Test
  void theLastOfASeriesOfLongListsArrives() throws IOException {
    topics = 1_000;
    var nameServer = nameServer(0);
    var agent = agent(nameServer);

    for (int i = 0; i < 25; i++) {
      topicsVersion.incrementAndGet();
      term.incrementAndGet();
      agent.changed();
      Progress.untilTrue(
          () -> !nameServer.reports.isEmpty() && nameServer.last().getTerm() == term.get(),
          nameServer::last);
    }

    Progress.untilTrue(
        () ->
            nameServer.reports.stream()
                .anyMatch(r -> r.getHasTopics() && r.getTopicsVersion() == topicsVersion.get()),
        nameServer::last);
  }

  @Test
  void sendsTopicsWhenAskedButDoesNotTalkEndlessly() throws IOException {
    var nameServer = nameServer(0);
    agent(nameServer);
    nameServer.awaitReports(2);

    nameServer.wantTopics = true;
    int before = nameServer.reports.size();

    Progress.until(
        () -> nameServer.reports.stream().skip(before).filter(ReplicaReport::getHasTopics).count(),
        found -> found >= 2);
    // An agent that answered each request immediately would have read its facts thousands of times
    // by now.
    assertTrue(factsRead.get() < 100, () -> factsRead.get() + " times asked for facts");
  }

  @Test
  void comesBackToARestartedNameServerWhileTheOtherHearsOn() throws IOException {
    var first = nameServer(FreePorts.next());
    var other = nameServer(0);
    var agent = agent(first, other);
    first.awaitReports(1);
    other.awaitReports(1);

    first.close();
    Progress.untilEquals(1, agent::reachedNameServers);
    other.awaitReports(other.reports.size() + 2);
    var restarted = nameServer(first.address().port());

    restarted.awaitReports(1);
    assertTrue(restarted.reports.get(0).getHasTopics());
    assertEquals(1, other.streams.get());
  }

  @Test
  void startsBeforeItsNameServer() throws IOException {
    var vanished = nameServer(FreePorts.next());
    vanished.close();
    agent(vanished);

    var late = nameServer(vanished.address().port());

    late.awaitReports(1);
  }

  @Test
  void triesAgainAfterARefusal() throws IOException {
    var nameServer = nameServer(0);
    nameServer.refusing = true;
    var agent = agent(nameServer);
    Progress.until(() -> nameServer.streams.get(), found -> found >= 2);
    assertEquals(0, agent.reachedNameServers());

    nameServer.refusing = false;

    Progress.untilEquals(1, agent::reachedNameServers);
  }

  @Test
  void opensANewStreamWhenTheOldIsNotAnswered() throws IOException {
    var nameServer = nameServer(0);
    nameServer.mute = true;
    var agent = agent(nameServer);
    Progress.until(() -> nameServer.streams.get(), found -> found >= 2);

    nameServer.mute = false;

    Progress.untilEquals(1, agent::reachedNameServers);
  }

  @Test
  void closeSaysGoodbyeToAll() throws IOException {
    var one = nameServer(0);
    var two = nameServer(0);
    var agent = agent(one, two);
    one.awaitReports(1);
    two.awaitReports(1);

    agent.close();

    Progress.untilTrue(
        () -> one.goodbyes.get() == 1 && two.goodbyes.get() == 1,
        () -> List.of(one.goodbyes, two.goodbyes));
    agent.changed();
    agent.close();
    assertEquals(0, agent.reachedNameServers());
  }

  @Test
  void closesWithoutAStart() {
    var agent =
        newAgent(List.of(new HostPort("127.0.0.1", 1)), RegistryAgentTest.this::facts, () -> 0);

    agent.close();

    assertEquals(0, factsRead.get());
  }

  @Test
  void failingFactsAreAskedAgain() throws IOException {
    var nameServer = nameServer(0);
    var failures = new AtomicInteger(3);
    var agent =
        newAgent(
            List.of(nameServer.address()),
            withTopics -> {
              if (failures.getAndDecrement() > 0) {
                throw new IllegalStateException("planted");
              }
              return facts(withTopics);
            },
            () -> 0.5);
    started.add(0, agent);

    agent.start();

    nameServer.awaitReports(1);
  }

  private FakeNameServer nameServer(int port) throws IOException {
    var nameServer = new FakeNameServer(port);
    started.add(nameServer);
    return nameServer;
  }

  private RegistryAgent agent(FakeNameServer... nameServers) {
    var addresses = new ArrayList<HostPort>();
    for (FakeNameServer each : nameServers) {
      addresses.add(each.address());
    }
    var agent = newAgent(addresses, this::facts, () -> 0.5);
    // First in the list, so that it is closed before the name servers.
    started.add(0, agent);
    agent.start();
    return agent;
  }

  private ReplicaReport facts(boolean withTopics) {
    factsRead.incrementAndGet();
    var report =
        ReplicaReport.newBuilder()
            .setNode("n1")
            .setRole(role)
            .setTerm(term.get())
            .setTopicsVersion(topicsVersion.get());
    if (withTopics) {
      report
          .setHasTopics(true)
          .addAllTopics(
              Collections.nCopies(
                  topics, TopicRoute.newBuilder().setTopic("orders").setQueues(4).build()));
    }
    return report.build();
  }

  private static void awaitQuietly(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static RegistryAgent newAgent(
      List<HostPort> nameServers, ReplicaFacts facts, DoubleSupplier jitter) {
    return new RegistryAgent(
        nameServers, facts, jitter, MemberCalls.PLAIN, Scheduler.SYSTEM, Timing.DEFAULT);
  }
}
