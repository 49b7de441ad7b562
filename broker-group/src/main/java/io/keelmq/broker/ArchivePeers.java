package io.keelmq.broker;

import io.keelmq.v1.ArchiveStatus;
import io.keelmq.v1.ReadBodiesRequest;
import io.keelmq.v1.ReadBodiesResponse;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Asks the other members of a broker group about the archive. Thread-safe; no call blocks. A future
 * fails within a limited time if the member does not answer.
 */
public interface ArchivePeers {

  /** For a replica that has no other members, in a cluster with one broker group. */
  ArchivePeers NONE =
      new ArchivePeers() {
        @Override
        public CompletableFuture<ArchiveStatus> status(ReplicaControl.Member member) {
          return CompletableFuture.failedFuture(
              new IOException("there is no way to " + member.node()));
        }

        @Override
        public CompletableFuture<ReadBodiesResponse> bodies(
            ReplicaControl.Member member, ReadBodiesRequest request) {
          return CompletableFuture.failedFuture(
              new IOException("there is no way to " + member.node()));
        }
      };

  CompletableFuture<ArchiveStatus> status(ReplicaControl.Member member);

  CompletableFuture<ReadBodiesResponse> bodies(
      ReplicaControl.Member member, ReadBodiesRequest request);

  /** The cluster's first broker group, unless that is this one. */
  default Optional<String> firstGroup() {
    return Optional.empty();
  }
}
