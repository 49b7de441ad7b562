package io.keelmq.local;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.keelmq.common.BrokerGroupHeader;
import io.keelmq.common.StatusDetails;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.ErrorDetail.Reason;
import io.keelmq.v1.GetReplicaStatusRequest;
import io.keelmq.v1.ReplicaStatus;
import io.keelmq.v1.TakeSnapshotRequest;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** The admin calls of one replica at its own address, without routing. Thread-safe. */
public class ReplicaConnection implements AutoCloseable {

  private static final int MAX_MESSAGE_BYTES = 16 << 20;
  private static final long STATUS_SECONDS = 30;
  private static final Duration SNAPSHOT_DEADLINE = Duration.ofMinutes(10);

  protected final ManagedChannel channel;

  public ReplicaConnection(Node node) {
    this.channel =
        Grpc.newChannelBuilder(node.client().toString(), InsecureChannelCredentials.create())
            .maxInboundMessageSize(MAX_MESSAGE_BYTES)
            .build();
  }

  public ReplicaStatus status() {
    return AdminGrpc.newBlockingStub(channel)
        .withDeadlineAfter(STATUS_SECONDS, TimeUnit.SECONDS)
        .getReplicaStatus(GetReplicaStatusRequest.getDefaultInstance());
  }

  /** The status of the broker's replica of a broker group. */
  public ReplicaStatus status(String group, Duration timeout) {
    return AdminGrpc.newBlockingStub(channel)
        .withInterceptors(BrokerGroupHeader.naming(group))
        .withDeadlineAfter(timeout)
        .getReplicaStatus(GetReplicaStatusRequest.getDefaultInstance());
  }

  /**
   * Returns when a snapshot has all that the replica has applied. The replica also takes snapshots
   * by itself, and refuses a request meanwhile.
   */
  public void takeSnapshot() {
    if (!Waiting.until(SNAPSHOT_DEADLINE, this::requestSnapshot)) {
      throw new ClusterFailure("a snapshot has not ended within " + SNAPSHOT_DEADLINE);
    }
  }

  private boolean requestSnapshot() {
    try {
      var _ =
          AdminGrpc.newBlockingStub(channel)
              .withDeadlineAfter(SNAPSHOT_DEADLINE)
              .takeSnapshot(TakeSnapshotRequest.getDefaultInstance());
      return true;
    } catch (StatusRuntimeException e) {
      Reason reason = StatusDetails.fromThrowable(e).getReason();

      if (reason == Reason.SNAPSHOT_RUNNING) {
        return false;
      }
      if (reason == Reason.SNAPSHOT_CURRENT) {
        return true;
      }
      throw e;
    }
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
