package io.keelmq.broker;

import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/** Reads the clocks of the other members of a broker group. Thread-safe; no call blocks. */
@FunctionalInterface
public interface PeerClocks {

  /**
   * The time of day of a member, in milliseconds since 1970. It is empty if the member's version
   * does not report it. The future fails within a few seconds if the member does not answer.
   */
  CompletableFuture<OptionalLong> read(ReplicaControl.Member member);
}
