package io.keelmq.broker.serve.rpc;

import io.keelmq.v1.Code;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/** Counters and gauges of the gRPC services since the process started. Thread-safe. */
public final class ApiStats {

  public final LongAdder publishBatches = new LongAdder();
  public final LongAdder publishMessages = new LongAdder();
  public final LongAdder publishBytes = new LongAdder();
  public final LongAdder sends = new LongAdder();
  public final LongAdder readMessages = new LongAdder();
  public final LongAdder readBytes = new LongAdder();
  public final LongAdder trimmedRanges = new LongAdder();
  public final LongAdder forwards = new LongAdder();
  final LongAdder holds = new LongAdder();
  public final LongAdder republished = new LongAdder();
  public final LongAdder checksAsked = new LongAdder();
  public final LongAdder checksDropped = new LongAdder();
  public final LateCommits lateCommits = new LateCommits();
  public final LongAdder parkedReaders = new LongAdder();
  public final LongAdder openReaders = new LongAdder();
  public final LongAdder openProducers = new LongAdder();
  public final LongAdder inFlightBytes = new LongAdder();
  public final LongAdder openConsumers = new LongAdder();
  public final LongAdder parkedConsumers = new LongAdder();

  /** Delivery planners that run. */
  public final LongAdder planners = new LongAdder();

  public final LongAdder deliveredMessages = new LongAdder();
  public final LongAdder redeliveredMessages = new LongAdder();
  public final LongAdder deliveredBytes = new LongAdder();
  public final LongAdder undeliveredBytes = new LongAdder();
  public final LongAdder settledMessages = new LongAdder();
  public final LongAdder settleCommands = new LongAdder();
  public final LongAdder plannerRuns = new LongAdder();
  public final LongAdder grants = new LongAdder();
  public final LongAdder emptyGrants = new LongAdder();
  public final LongAdder renewals = new LongAdder();
  public final LongAdder reopenedConsumers = new LongAdder();
  public final LongAdder cutConsumers = new LongAdder();
  public final LongAdder reachedLeases = new LongAdder();
  public final LongAdder disownedLeases = new LongAdder();
  private final Map<Code, LongAdder> refused = new EnumMap<>(Code.class);

  public ApiStats() {
    for (Code code : Code.values()) {
      refused.put(code, new LongAdder());
    }
  }

  public void countRefused(Code code) {
    refused.get(code).increment();
  }

  /** Batches of streaming producers stored for the first time through this replica. */
  public long publishBatches() {
    return publishBatches.sum();
  }

  public long publishMessages() {
    return publishMessages.sum();
  }

  public long publishBytes() {
    return publishBytes.sum();
  }

  /** Messages stored by Send. */
  public long sends() {
    return sends.sum();
  }

  public long readMessages() {
    return readMessages.sum();
  }

  public long readBytes() {
    return readBytes.sum();
  }

  /** Calls and streams forwarded to the leader. */
  public long forwards() {
    return forwards.sum();
  }

  /** Times a call or a stream had to wait for a leader to accept it. */
  public long holds() {
    return holds.sum();
  }

  /** Batches published again after the leader changed or the replica was overloaded. */
  public long republished() {
    return republished.sum();
  }

  /** Ranges of queues that retention removed before a lease group had consumed them. */
  public long trimmedRanges() {
    return trimmedRanges.sum();
  }

  /** Transaction checks sent to producers. */
  public long checksAsked() {
    return checksAsked.sum();
  }

  /**
   * Checks that no producer on this replica could take when they were due. They are repeated later.
   */
  public long checksDropped() {
    return checksDropped.sum();
  }

  /** Read streams that are currently waiting at the end of all their queues. */
  public long parkedReaders() {
    return parkedReaders.sum();
  }

  public long openReaders() {
    return openReaders.sum();
  }

  public long openProducers() {
    return openProducers.sum();
  }

  /** Bytes of batches that are currently waiting for their receipts. */
  public long inFlightBytes() {
    return inFlightBytes.sum();
  }

  /** Consume streams open on this replica, including those forwarded to the leader. */
  public long openConsumers() {
    return openConsumers.sum();
  }

  /** Consumers of this leader that are ready for messages and waiting for some. */
  public long parkedConsumers() {
    return parkedConsumers.sum();
  }

  public long planners() {
    return planners.sum();
  }

  /** Messages this leader has sent to consumers. */
  public long deliveredMessages() {
    return deliveredMessages.sum();
  }

  /** Delivered messages that had been delivered before. */
  public long redeliveredMessages() {
    return redeliveredMessages.sum();
  }

  public long deliveredBytes() {
    return deliveredBytes.sum();
  }

  /** Bytes that are granted or sent but not yet taken by their consumers. */
  public long undeliveredBytes() {
    return undeliveredBytes.sum();
  }

  /** Messages that consumers have settled on this leader. */
  public long settledMessages() {
    return settledMessages.sum();
  }

  /** Commands proposed for settlements, including the planners' own. */
  public long settleCommands() {
    return settleCommands.sum();
  }

  /** Times a planner checked for messages for a consumer. */
  public long plannerRuns() {
    return plannerRuns.sum();
  }

  /** Lease grants that were proposed. */
  public long grants() {
    return grants.sum();
  }

  /** Grants that were meant to lease messages but leased none. */
  public long emptyGrants() {
    return emptyGrants.sum();
  }

  /** Leases that were renewed because their consumer is alive. */
  public long renewals() {
    return renewals.sum();
  }

  /** Streams opened at a new leader on behalf of consumers connected to this replica. */
  public long reopenedConsumers() {
    return reopenedConsumers.sum();
  }

  /** Consumers whose leases were expired because their stream broke and was not replaced. */
  public long cutConsumers() {
    return cutConsumers.sum();
  }

  /** Leases of forwarded polls that were reported to have reached their clients. */
  public long reachedLeases() {
    return reachedLeases.sum();
  }

  /** Leases that were due for renewal but never confirmed as delivered. They expire soon. */
  public long disownedLeases() {
    return disownedLeases.sum();
  }

  /** Responses other than OK by code. Codes that were never returned are present with 0. */
  public Map<Code, Long> refused() {
    var counts = new EnumMap<Code, Long>(Code.class);
    refused.forEach((code, count) -> counts.put(code, count.sum()));
    return counts;
  }
}
