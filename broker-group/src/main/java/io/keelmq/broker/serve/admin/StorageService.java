package io.keelmq.broker.serve.admin;

import io.grpc.stub.StreamObserver;
import io.keelmq.broker.ReplicaControl;
import io.keelmq.broker.ReplicaControl.DiskTrouble;
import io.keelmq.common.Observers;
import io.keelmq.v1.ReportLowDiskRequest;
import io.keelmq.v1.ReportLowDiskResponse;
import io.keelmq.v1.ReportNotStandingRequest;
import io.keelmq.v1.ReportNotStandingResponse;
import io.keelmq.v1.StorageGrpc;

/** {@code keelmq.v1.Storage}: receives disk status reports from other replicas. Thread-safe. */
public final class StorageService extends StorageGrpc.StorageImplBase {

  private final ReplicaControl control;

  public StorageService(ReplicaControl control) {
    this.control = control;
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
