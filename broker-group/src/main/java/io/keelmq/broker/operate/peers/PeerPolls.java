package io.keelmq.broker.operate.peers;

import io.grpc.ClientInterceptor;
import io.grpc.StatusRuntimeException;
import io.keelmq.common.BrokerGroupHeader;
import io.keelmq.common.Daemons;
import io.keelmq.edge.connections.ReplicaChannels;
import io.keelmq.edge.guard.MemberCalls;
import io.keelmq.server.Ticks;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.BrokerGroup;
import io.keelmq.v1.GetReplicaStatusRequest;
import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.ListBrokerGroupsRequest;
import io.keelmq.v1.ListReplicasRequest;
import io.keelmq.v1.ReplicaStatus;
import io.keelmq.v1.TransferLeadershipRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the other replicas of the group repeatedly, on its own thread, which its calls block; each
 * call has a deadline.
 */
final class PeerPolls implements AutoCloseable {

  /** One poll. After any exception, polling continues. */
  interface Poll {
    void poll() throws InterruptedException, ExecutionException, TimeoutException;
  }

  private static final Logger LOG = LoggerFactory.getLogger(PeerPolls.class);

  private static final int MOST_CHANNELS = 64;

  private final String name;
  private final long callMillis;
  private final ReplicaChannels channels;
  private final MemberCalls memberCalls;
  private final ScheduledThreadPoolExecutor thread;

  /**
   * @param name of the thread and of the subject, for log lines
   * @param memberCalls authenticates calls to the others as those of a member
   */
  PeerPolls(String name, long callMillis, MemberCalls memberCalls) {
    this.name = name;
    this.channels =
        new ReplicaChannels(
            MOST_CHANNELS, "this replica is shutting down", memberCalls.credentials());
    this.memberCalls = memberCalls;
    this.callMillis = callMillis;
    this.thread = new ScheduledThreadPoolExecutor(1, Daemons.named(name));
  }

  /**
   * Polls for the first time after {@code intervalMillis}, and again that long after the end of
   * each poll.
   */
  void start(long intervalMillis, Poll poll) {
    thread.scheduleWithFixedDelay(
        () -> guarded(poll), intervalMillis, intervalMillis, TimeUnit.MILLISECONDS);
  }

  /** Like {@link #start}, for polls that every group has: they run together, see {@link Ticks}. */
  void startAtTicks(long intervalMillis, Poll poll) {
    Ticks.repeat(thread, intervalMillis, () -> guarded(poll));
  }

  private void guarded(Poll poll) {
    try {
      poll.poll();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException | RuntimeException e) {
      // A thread's root: the next poll may succeed.
      LOG.debug("{}: the other replicas were not polled", name, e);
    }
  }

  /**
   * The status that a replica reports; empty if it does not respond or belongs to another cluster.
   */
  Optional<ReplicaStatus> status(String address, String clusterId) {
    return status(address, clusterId, memberCalls);
  }

  /** The same for the replica of another broker group. */
  Optional<ReplicaStatus> statusIn(String group, String address, String clusterId) {
    return status(address, clusterId, BrokerGroupHeader.naming(group, memberCalls));
  }

  private Optional<ReplicaStatus> status(
      String address, String clusterId, ClientInterceptor calls) {
    try {
      ReplicaStatus reported =
          AdminGrpc.newBlockingStub(channels.to(address))
              .withInterceptors(calls)
              .withDeadlineAfter(callMillis, TimeUnit.MILLISECONDS)
              .getReplicaStatus(GetReplicaStatusRequest.getDefaultInstance());
      return Optional.of(reported).filter(status -> status.getClusterId().equals(clusterId));
    } catch (StatusRuntimeException e) {
      LOG.debug("{}: no status from {}: {}", name, address, e.toString());
      return Optional.empty();
    }
  }

  /**
   * The members of a group, as its leader reports them; empty if it does not respond.
   *
   * @param address of a member, which knows the leader
   */
  Optional<List<GroupReplica>> members(String address, String group) {
    try {
      return Optional.of(
          AdminGrpc.newBlockingStub(channels.to(address))
              .withInterceptors(BrokerGroupHeader.naming(group, memberCalls))
              .withDeadlineAfter(callMillis, TimeUnit.MILLISECONDS)
              .listReplicas(ListReplicasRequest.getDefaultInstance())
              .getReplicasList());
    } catch (StatusRuntimeException e) {
      LOG.debug("{}: no members of group {} from {}: {}", name, group, address, e.toString());
      return Optional.empty();
    }
  }

  /**
   * The broker groups of the cluster.
   *
   * @throws StatusRuntimeException if the broker does not respond
   */
  List<BrokerGroup> brokerGroups(String address) {
    return AdminGrpc.newBlockingStub(channels.to(address))
        .withInterceptors(memberCalls)
        .withDeadlineAfter(callMillis, TimeUnit.MILLISECONDS)
        .listBrokerGroups(ListBrokerGroupsRequest.getDefaultInstance())
        .getGroupsList();
  }

  /**
   * Transfers the leadership of a group.
   *
   * @param address of a member, which knows the leader
   * @return the node that leads now
   * @throws StatusRuntimeException if no replica took over in time
   */
  String transfer(String address, String group, String node, long limitMillis) {
    return AdminGrpc.newBlockingStub(channels.to(address))
        .withInterceptors(BrokerGroupHeader.naming(group, memberCalls))
        .withDeadlineAfter(limitMillis, TimeUnit.MILLISECONDS)
        .transferLeadership(TransferLeadershipRequest.newBuilder().setNode(node).build())
        .getLeaderNode();
  }

  @Override
  public void close() {
    thread.shutdownNow();
    channels.close();
    try {
      if (!thread.awaitTermination(callMillis, TimeUnit.MILLISECONDS)) {
        LOG.warn("{}: the last poll has not ended after {} ms", name, callMillis);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
