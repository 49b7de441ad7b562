package io.keelmq.chaos.live;

import io.keelmq.chaos.faults.Faults;
import io.keelmq.chaos.network.Haproxy;
import io.keelmq.chaos.network.Network;
import io.keelmq.chaos.report.Election;
import io.keelmq.chaos.report.Episode;
import io.keelmq.chaos.run.Fault;
import io.keelmq.client.KeelException;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.RollingRestart;
import io.keelmq.local.Waiting;
import io.keelmq.sdk.SdkLoad;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/**
 * One fault at one broker, from its preparation until the cluster and all clients work again. Roles
 * are those in the first broker group. Owned by one thread.
 */
final class Injection {

  private static final Duration WITHIN = Duration.ofSeconds(90);
  private static final Duration GRACEFUL = RollingRestart.Limits.DEFAULT.graceful();
  private static final Duration RETRY = Duration.ofMillis(200);

  /** How long a connection is dead before its client notices. */
  private static final Duration UNNOTICED = Duration.ofSeconds(2);

  /** SDKs ask for their routes every 30 s, and must know a new address before the next one goes. */
  private static final Duration AFTER_UPDATE = Duration.ofSeconds(35);

  private static final Duration AFTER_FAULT = Duration.ofSeconds(2);
  private static final int MAX_JITTER_MILLIS = 300;

  private static final Set<Fault> AT_FOLLOWER =
      Set.of(
          Fault.CUT_FOLLOWER,
          Fault.BRIDGED,
          Fault.NO_FORWARDING,
          Fault.SILENT_FOLLOWER,
          Fault.KILL_FOLLOWER);
  private static final Set<Fault> AT_LEADER =
      Set.of(
          Fault.CUT_LEADER,
          Fault.SILENT_LEADER,
          Fault.SILENT_VOTER,
          Fault.KILL,
          Fault.RESTART,
          Fault.FREEZE,
          Fault.POWER);

  private final Testbed bed;
  private final LocalCluster cluster;
  private final Faults faults;
  private final Programs programs;
  private final InstantSource clock = InstantSource.system();
  private final Random random;
  private final Fault fault;
  private final Node victim;
  private final int number;
  private long beganMillis;
  private long killedMillis;

  /**
   * @param number of this injection in its run
   */
  Injection(Testbed bed, Random random, Fault fault, Node victim, int number) {
    this.bed = bed;
    this.cluster = bed.faults().cluster();
    this.faults = bed.faults();
    this.programs = bed.programs();
    this.random = random;
    this.fault = fault;
    this.victim = victim;
    this.number = number;
  }

  /**
   * @param settleTime between the choice of the leader and the fault
   * @throws IllegalStateException if the cluster or a client does not recover
   */
  Episode run(Duration settleTime, Duration lasts) throws IOException {
    prepare();
    Waiting.pause(settleTime);
    Election before = leader();
    Map<String, Integer> connections = connections();
    // Otherwise each fault would begin at the same point between two heartbeats.
    Waiting.pause(Duration.ofMillis(random.nextInt(MAX_JITTER_MILLIS)));
    beganMillis = clock.millis();
    inject();
    OptionalLong electionMillis =
        AT_LEADER.contains(fault) ? OptionalLong.of(awaitSuccessor(before)) : OptionalLong.empty();
    if (!fault.isPlannedStop()) {
      Waiting.pause(lasts.minusMillis(clock.millis() - beganMillis));
    }
    if (fault == Fault.NO_NAME_SERVERS) {
      for (SdkLoad.Client client : programs.clients()) {
        programs.load().visit(newcomer(client), client, WITHIN);
      }
    }
    heal();
    long healedMillis = clock.millis();
    require(
        programs.watch().await(WITHIN, programs.watch().allFollow()), "not all replicas follow");
    long followMillis = clock.millis() - healedMillis;
    awaitClients(healedMillis);
    return new Episode(
        fault,
        hasVictim() ? victim.id() : "all",
        beganMillis,
        killedMillis,
        healedMillis,
        clock.millis(),
        electionMillis,
        leader().term() - before.term(),
        followMillis,
        connections);
  }

  private boolean hasVictim() {
    return AT_LEADER.contains(fault)
        || AT_FOLLOWER.contains(fault)
        || fault == Fault.ROLLING_UPDATE;
  }

  private void prepare() {
    if (AT_LEADER.contains(fault)) {
      makeLeader(victim.id());
    } else if (AT_FOLLOWER.contains(fault) && leader().leader().equals(victim.id())) {
      makeLeader(otherBrokers().get(random.nextInt(otherBrokers().size())));
    } else if (fault == Fault.NO_NAME_SERVERS) {
      programs.clients().forEach(client -> programs.load().createTopics(newcomer(client), client));
    }
  }

  private void makeLeader(String node) {
    long endNanos = System.nanoTime() + WITHIN.toNanos();
    while (!leader().leader().equals(node)) {
      try {
        programs.operator().admin().transferLeadership(ReplicaWatch.FIRST_GROUP, node);
      } catch (KeelException e) {
        require(
            System.nanoTime() - endNanos < 0,
            "the leadership was not transferred (" + e.getMessage() + ")");
        Waiting.pause(RETRY);
      }
      require(
          programs.watch().await(WITHIN, programs.watch().allFollow())
              && System.nanoTime() - endNanos < 0,
          node + " does not lead");
    }
  }

  private void inject() {
    List<String> it = List.of(victim.id());
    switch (fault) {
      case CUT_LEADER, CUT_FOLLOWER -> network().cut(it, otherBrokers());
      case BRIDGED -> network().cut(it, List.of(leader().leader()));
      case NO_FORWARDING -> network().block(it, otherBrokers(), victim.clientPort());
      case BROKEN_CONNECTIONS -> breakConnections();
      case SILENT_LEADER, SILENT_FOLLOWER -> network().cut(it, otherHosts());
      case SILENT_VOTER -> {
        // Its connections end, so the election begins early. New connections get no answer.
        network().cutOneWay(otherHosts(), it);
        faults.kill(victim);
      }
      case NO_NAME_SERVERS -> network().cut(ids(cluster.brokers()), ids(cluster.nameServers()));
      case ROLLING_UPDATE -> {
        faults.stop(victim, GRACEFUL);
        network().renew(victim.id());
      }
      case KILL, KILL_FOLLOWER -> {
        faults.kill(victim);
        killedMillis = clock.millis();
      }
      case RESTART -> faults.stop(victim, GRACEFUL);
      case ROLLING_RESTART -> faults.restartInTurn(programs.operator(), Duration.ZERO);
      case FREEZE -> faults.freeze(victim);
      case MOVE -> moveQueues();
      case POWER ->
          bed.disks()
              .orElseThrow()
              .cut(
                  cluster,
                  victim,
                  () -> beganMillis = clock.millis(),
                  () -> killedMillis = clock.millis());
      default -> throw new IllegalArgumentException(fault.label() + " is a drill");
    }
  }

  /**
   * As a firewall does that loses its state: the brokers never learn that the connections ended.
   */
  private void breakConnections() {
    List<String> brokers = ids(cluster.brokers());
    var lost = new LinkedHashMap<String, List<String>>();
    for (String client : programs.names()) {
      List<String> ports = network().connections(client, brokers);
      require(!ports.isEmpty(), client + " has no connection to a broker");
      network().lose(client, ports, brokers);
      lost.put(client, ports);
    }
    Waiting.pause(UNNOTICED);
    lost.forEach((client, ports) -> network().abort(client, ports, brokers));
  }

  private void moveQueues() {
    var groups = new ArrayList<>(programs.watch().groups());
    Collections.shuffle(groups, random);
    for (String topic : programs.load().topics()) {
      if (programs.names().stream()
          .anyMatch(client -> topic.startsWith(SdkLoad.prefix(client) + "-"))) {
        var spread = programs.operator().admin().describeTopic(topic).getTopic().getSpread();
        // Leaves out a group that has a queue, so that at least this queue moves.
        var targets = new ArrayList<>(groups);
        targets.remove(
            spread.getHeadsCount() == 0 || spread.getHeads(0) < 0
                ? groups.get(0)
                : spread.getGroups(spread.getHomes(spread.getHeads(0))));
        faults.moveQueues(programs.operator(), topic, targets);
      }
    }
  }

  private long awaitSuccessor(Election before) {
    require(
        programs.watch().await(WITHIN, () -> leader().term() > before.term()),
        "no leader was elected");
    return leader().atMillis() - beganMillis;
  }

  private void heal() {
    bed.network().ifPresent(Network::heal);
    if (!cluster.isRunning(victim)) {
      faults.start(victim);
    } else if (fault == Fault.FREEZE) {
      faults.resume(victim);
    }
  }

  private void awaitClients(long healedMillis) {
    if (programs.clients().isEmpty()) {
      return;
    }
    boolean changesRoutes = fault.isSilent() && !programs.hasHaproxy();
    if (changesRoutes) {
      // The routes leave the broker out for as long again. Without it, they survive no other
      // silence.
      Waiting.pause(Duration.ofMillis(healedMillis - beganMillis));
    }
    Waiting.pause(fault == Fault.ROLLING_UPDATE || changesRoutes ? AFTER_UPDATE : AFTER_FAULT);
    for (String client : programs.names()) {
      Waiting.until(
          WITHIN,
          () ->
              programs.load().history(client).worksSince(healedMillis)
                  || !programs.load().isAlive(client));
      require(programs.load().isAlive(client), "the program of " + client + " has ended");
      require(
          programs.load().history(client).worksSince(healedMillis),
          client + " does not send and receive");
    }
  }

  /** How many connections each client has to the broker that is hit. */
  private Map<String, Integer> connections() {
    var counts = new LinkedHashMap<String, Integer>();
    List<String> hit = hasVictim() ? List.of(victim.id()) : ids(cluster.brokers());
    bed.network()
        .ifPresent(
            network ->
                programs
                    .names()
                    .forEach(
                        client -> counts.put(client, network.connections(client, hit).size())));
    return counts;
  }

  private String newcomer(SdkLoad.Client client) {
    return "new" + number + client.name();
  }

  private Election leader() {
    return programs.watch().latest(ReplicaWatch.FIRST_GROUP).orElseThrow();
  }

  private Network network() {
    return bed.network().orElseThrow();
  }

  private List<String> otherBrokers() {
    return ids(cluster.brokers()).stream().filter(id -> !id.equals(victim.id())).toList();
  }

  private List<String> otherHosts() {
    return Stream.of(
            otherBrokers(), ids(cluster.nameServers()), List.of(Haproxy.HOST), programs.names())
        .flatMap(List::stream)
        .toList();
  }

  private static List<String> ids(List<Node> nodes) {
    return nodes.stream().map(Node::id).toList();
  }

  private void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new IllegalStateException(
          "%s at %s: %s".formatted(fault.label(), victim.id(), otherwise));
    }
  }
}
