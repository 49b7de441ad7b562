package io.keelmq.local;

import io.keelmq.client.ClusterStatus;
import io.keelmq.client.ClusterStatus.GroupState;
import io.keelmq.client.KeelClient;
import io.keelmq.client.KeelException;
import io.keelmq.client.Unavailable;
import io.keelmq.local.ClusterFailure.Kind;
import io.keelmq.v1.ReplicaStatus;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Waits until a restarted broker has applied all entries that its groups had committed by then.
 * Only after that may the next broker stop; otherwise newly acknowledged entries would be on too
 * few running brokers. Owned by one thread.
 */
public final class CatchUp {

  /** Waits for brokers; does nothing in tests without a real group. */
  @FunctionalInterface
  public interface Awaiting {
    /**
     * Returns when the node has applied everything that was committed when this was called.
     *
     * @throws ClusterFailure if it has not by the deadline
     */
    void await(Node node, Duration deadline);
  }

  private final KeelClient client;

  public CatchUp(KeelClient client) {
    this.client = client;
  }

  /** See {@link Awaiting#await}. */
  public void await(Node node, Duration deadline) {
    var poll = new Poll(node);
    if (!Waiting.until(deadline, poll::caughtUp)) {
      throw new ClusterFailure(
          Kind.UNAVAILABLE,
          "%s has not caught up in %s: %s; it continues to, see `%s`"
              .formatted(node.id(), deadline, poll.last, Distribution.command("cluster status")));
    }
  }

  private final class Poll {
    private final Node node;

    /** By broker group, from the first status that has its leader: under load it keeps growing. */
    private final Map<String, Long> committed = new HashMap<>();

    private String last = "no response";

    Poll(Node node) {
      this.node = node;
    }

    boolean caughtUp() {
      try {
        ClusterStatus status = client.admin().clusterStatus();
        return !status.groups().isEmpty() && status.groups().stream().allMatch(this::caughtUp);
      } catch (Unavailable e) {
        last = e.getMessage();
        return false;
      } catch (KeelException e) {
        throw new ClusterFailure("the cluster's status is unavailable: " + e.getMessage(), e);
      }
    }

    private boolean caughtUp(GroupState group) {
      String name = group.route().getBrokerGroup();
      List<ReplicaStatus> replicas =
          group.replicas().stream().flatMap(replica -> replica.status().stream()).toList();
      replicas.stream()
          .filter(reported -> reported.getNode().equals(reported.getLeaderNode()))
          .mapToLong(ReplicaStatus::getCommittedIndex)
          .max()
          .ifPresent(index -> committed.putIfAbsent(name, index));
      if (!committed.containsKey(name) || group.members().isEmpty()) {
        last = "group " + name + " has no leader";
        return false;
      }
      if (group.members().stream().noneMatch(member -> member.getNode().equals(node.id()))) {
        return true;
      }
      long applied =
          replicas.stream()
              .filter(reported -> reported.getNode().equals(node.id()) && reported.getReady())
              .mapToLong(ReplicaStatus::getAppliedIndex)
              .findAny()
              .orElse(-1);
      last =
          applied < 0
              ? "its replica of group " + name + " does not report that it is ready"
              : "group %s is applied to log index %d of %d"
                  .formatted(name, applied, committed.get(name));
      return applied >= committed.get(name);
    }
  }
}
