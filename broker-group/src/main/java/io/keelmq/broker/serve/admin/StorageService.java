package io.keelmq.broker.serve.admin;

import io.grpc.stub.StreamObserver;
import io.keelmq.broker.ReplicaControl;
import io.keelmq.broker.ReplicaControl.DiskTrouble;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.common.Observers;
import io.keelmq.v1.ReadBodiesRequest;
import io.keelmq.v1.ReadBodiesResponse;
import io.keelmq.v1.ReportLowDiskRequest;
import io.keelmq.v1.ReportLowDiskResponse;
import io.keelmq.v1.ReportNotStandingRequest;
import io.keelmq.v1.ReportNotStandingResponse;
import io.keelmq.v1.StorageGrpc;

/**
 * {@code keelmq.v1.Storage}: receives disk status reports from other replicas, and sends them
 * bodies for a repair. Thread-safe.
 */
public final class StorageService extends StorageGrpc.StorageImplBase {

  private final ReplicaControl control;
  private final ReplicaCalls replicaCalls;

  public StorageService(ServerContext context, ReplicaControl control) {
    this.control = control;
    this.replicaCalls = new ReplicaCalls(context, control);
  }

  @Override
  public void readBodies(ReadBodiesRequest request, StreamObserver<ReadBodiesResponse> caller) {
    Observers.calm(caller);
    replicaCalls.answer(control.readBodies(request), caller);
  }

  @Override
  public void reportLowDisk(
      ReportLowDiskRequest request, StreamObserver<ReportLowDiskResponse> caller) {
    control.heard(request.getNode(), DiskTrouble.LOW);
    Observers.respond(caller, ReportLowDiskResponse.getDefaultInstance());
  }

  @Override
  public void reportNotStanding(
      ReportNotStandingRequest request, StreamObserver<ReportNotStandingResponse> caller) {
    control.heard(
        request.getNode(),
        request.getOnProbation() ? DiskTrouble.ON_PROBATION : DiskTrouble.NOT_STANDING);
    Observers.respond(caller, ReportNotStandingResponse.getDefaultInstance());
  }
}
