package io.keelmq.chaos.live;

import io.grpc.StatusRuntimeException;
import io.keelmq.chaos.report.Election;
import io.keelmq.common.Daemons;
import io.keelmq.local.Node;
import io.keelmq.local.ReplicaConnection;
import io.keelmq.local.Waiting;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaStatus;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * Polls the status of all replicas, and records each new leader. Each broker has a thread, so that
 * one that does not answer delays no other. Thread-safe.
 */
final class ReplicaWatch implements AutoCloseable {

  private static final Duration POLL = Duration.ofMillis(25);

  /** Polls take CPU time from the brokers, so most are left out while nothing is measured. */
  private static final int IDLE_POLLS = 10;

  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private record Replica(String node, String group) {}

  private record Term(String group, long number) {}

  private record Answer(ReplicaStatus status, long askedMillis) {}

  private final InstantSource clock;
  private final List<Node> brokers;
  private final List<String> groups;
  private final Map<Replica, Answer> answers = new ConcurrentHashMap<>();
  private final Map<Term, Election> elections = new ConcurrentHashMap<>();
  private volatile boolean measuring;
  private volatile boolean closed;

  ReplicaWatch(InstantSource clock, List<Node> brokers, int groups) {
    this.clock = clock;
    this.brokers = brokers;
    this.groups = IntStream.range(0, groups).mapToObj(number -> "g" + number).toList();
  }

  void start() {
    for (Node broker : brokers) {
      var thread = Daemons.thread(() -> watch(broker), "watch-" + broker.id());
      thread.start();
    }
  }

  /** In the order in which they were seen. */
  List<Election> elections() {
    return elections.values().stream()
        .sorted(Comparator.comparingLong(Election::atMillis))
        .toList();
  }

  /** The leader of a group with the highest term so far. It may be gone. */
  Optional<Election> latest(String group) {
    return elections.values().stream()
        .filter(election -> election.group().equals(group))
        .max(Comparator.comparingLong(Election::term));
  }

  /** Waits for a condition on the replicas, and polls them often meanwhile. */
  boolean await(Duration deadline, BooleanSupplier condition) {
    measuring = true;
    try {
      return Waiting.until(deadline, condition);
    } finally {
      measuring = false;
    }
  }

  /**
   * Waits until all replicas are ready, know the latest leader, and have applied what was committed
   * at the time of this call.
   */
  boolean awaitAllFollow(Duration deadline) {
    long sinceMillis = clock.millis();
    var committed = new ConcurrentHashMap<String, Long>();
    answers.forEach((replica, answer) ->
        committed.merge(replica.group(), answer.status().getCommittedIndex(), Math::max));
    List<Replica> all =
        brokers.stream()
            .flatMap(broker -> groups.stream().map(group -> new Replica(broker.id(), group)))
            .toList();
    return await(
        deadline,
        () ->
            all.stream()
                .allMatch(it -> follows(it, sinceMillis, committed.getOrDefault(it.group(), 0L))));
  }

  @Override
  public void close() {
    closed = true;
  }

  private boolean follows(Replica replica, long sinceMillis, long index) {
    Answer answer = answers.get(replica);
    if (answer == null || answer.askedMillis() < sinceMillis) {
      return false;
    }
    ReplicaStatus status = answer.status();
    return status.getReady()
        && status.getAppliedIndex() >= index
        && latest(replica.group())
            .filter(last ->
                last.term() == status.getTerm() && last.leader().equals(status.getLeaderNode()))
            .isPresent();
  }

  private void watch(Node broker) {
    while (!closed) {
      // A new channel after each failure, because gRPC pauses ever longer between its connects.
      try (var connection = new ReplicaConnection(broker)) {
        while (!closed) {
          groups.forEach(group -> ask(connection, new Replica(broker.id(), group)));
          pause();
        }
      } catch (StatusRuntimeException e) {
        pause();
        Waiting.pause(POLL);
      }
    }
  }

  private void ask(ReplicaConnection connection, Replica replica) {
    long askedMillis = clock.millis();
    ReplicaStatus status = connection.status(replica.group(), TIMEOUT);
    if (status.getRole() == ReplicaRole.LEADER) {
      elections.putIfAbsent(
          new Term(replica.group(), status.getTerm()),
          new Election(replica.group(), status.getTerm(), replica.node(), clock.millis()));
    }
    answers.put(replica, new Answer(status, askedMillis));
  }

  private void pause() {
    int polls = 0;
    do {
      Waiting.pause(POLL);
    } while (!measuring && ++polls < IDLE_POLLS);
  }
}
