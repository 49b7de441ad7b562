package io.keelmq.broker.operate.peers;

import io.keelmq.broker.Leadership;
import io.keelmq.broker.Replica;
import io.keelmq.broker.ReplicaControl;
import io.keelmq.broker.ReplicaControl.DiskTrouble;
import io.keelmq.common.Observers;
import io.keelmq.edge.connections.ReplicaChannels;
import io.keelmq.edge.guard.MemberCalls;
import io.keelmq.v1.ReportLowDiskRequest;
import io.keelmq.v1.ReportNotStandingRequest;
import io.keelmq.v1.StorageGrpc;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports problems of this replica's disk to the leader; usually there are none. A lost report is
 * repeated a second later. Called by one thread.
 */
public final class DiskReports implements AutoCloseable {

  public static final long INTERVAL_MILLIS = 1_000;

  private static final Logger LOG = LoggerFactory.getLogger(DiskReports.class);

  private final String node;
  private final Replica replica;
  private final ReplicaControl control;
  private final MemberCalls memberCalls;
  private final ReplicaChannels channels;

  /**
   * @param memberCalls authenticates calls to the leader as those of a member
   */
  public DiskReports(
      String node, Replica replica, ReplicaControl control, MemberCalls memberCalls) {
    this.node = node;
    this.replica = replica;
    this.control = control;
    this.memberCalls = memberCalls;
    this.channels =
        new ReplicaChannels(2, "this replica is shutting down", memberCalls.credentials());
  }

  public void report() {
    Leadership now = replica.leadership();
    Set<DiskTrouble> troubles = control.diskTroubles();
    if (troubles.isEmpty() || now.isLeader() || now.leaderAddress().isEmpty()) {
      return;
    }
    try {
      var leader =
          StorageGrpc.newStub(channels.to(now.leaderAddress().get()))
              .withInterceptors(memberCalls)
              .withDeadlineAfter(INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
      if (troubles.contains(DiskTrouble.LOW)) {
        leader.reportLowDisk(
            ReportLowDiskRequest.newBuilder().setNode(node).build(),
            Observers.of(
                empty -> {},
                failure ->
                    LOG.debug("the disk report to the leader failed: {}", failure.toString())));
      }
      boolean onProbation = troubles.contains(DiskTrouble.ON_PROBATION);
      if (onProbation || troubles.contains(DiskTrouble.NOT_STANDING)) {
        // Leaders of earlier versions do not know this call. They transfer leadership without the
        // report.
        leader.reportNotStanding(
            ReportNotStandingRequest.newBuilder().setNode(node).setOnProbation(onProbation).build(),
            Observers.of(
                empty -> {},
                failure ->
                    LOG.debug("the disk report to the leader failed: {}", failure.toString())));
      }
    } catch (RuntimeException e) {
      // The task of a timer, which never calls a task again that throws.
      LOG.debug("the leader did not get the disk report", e);
    }
  }

  @Override
  public void close() {
    channels.close();
  }
}
