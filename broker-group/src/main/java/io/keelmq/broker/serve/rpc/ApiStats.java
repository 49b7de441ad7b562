package io.keelmq.broker.serve.rpc;

import io.keelmq.v1.Code;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/** Counters and gauges of the gRPC services since the process started. Thread-safe. */
public final class ApiStats {

  /** Batches of streaming producers stored for the first time through this replica. */
  public final LongAdder publishBatches = new LongAdder();

  public final LongAdder publishMessages = new LongAdder();
  public final LongAdder publishBytes = new LongAdder();

  /** Messages stored by Send. */
  public final LongAdder sends = new LongAdder();

  public final LongAdder readMessages = new LongAdder();
  public final LongAdder readBytes = new LongAdder();

  /** Ranges of queues that retention removed before a lease group had consumed them. */
  public final LongAdder trimmedRanges = new LongAdder();

  /** Calls and streams forwarded to the leader. */
  public final LongAdder forwards = new LongAdder();

  /** Times a call or a stream had to wait for a leader to accept it. */
  public final LongAdder holds = new LongAdder();

  /** Batches published again after the leader changed or the replica was overloaded. */
  public final LongAdder republished = new LongAdder();

  /** Transaction checks sent to producers. */
  public final LongAdder checksAsked = new LongAdder();

  /**
   * Checks that no producer on this replica could take when they were due. They are repeated later.
   */
  public final LongAdder checksDropped = new LongAdder();

  public final LateCommits lateCommits = new LateCommits();

  /** Read streams that are currently waiting at the end of all their queues. */
  public final LongAdder parkedReaders = new LongAdder();

  public final LongAdder openReaders = new LongAdder();
  public final LongAdder openProducers = new LongAdder();

  /** Bytes of batches that are currently waiting for their receipts. */
  public final LongAdder inFlightBytes = new LongAdder();

  /** Consume streams open on this replica, including those forwarded to the leader. */
  public final LongAdder openConsumers = new LongAdder();

  /** Consumers of this leader that are ready for messages and waiting for some. */
  public final LongAdder parkedConsumers = new LongAdder();

  /** Delivery planners that run. */
  public final LongAdder planners = new LongAdder();

  /** Messages this leader has sent to consumers. */
  public final LongAdder deliveredMessages = new LongAdder();

  /** Delivered messages that had been delivered before. */
  public final LongAdder redeliveredMessages = new LongAdder();

  public final LongAdder deliveredBytes = new LongAdder();

  /** Bytes that are granted or sent but not yet taken by their consumers. */
  public final LongAdder undeliveredBytes = new LongAdder();

  /** Messages that consumers have settled on this leader. */
  public final LongAdder settledMessages = new LongAdder();

  /** Commands proposed for settlements, including the planners' own. */
  public final LongAdder settleCommands = new LongAdder();

  /** Times a planner checked for messages for a consumer. */
  public final LongAdder plannerRuns = new LongAdder();

  /** Lease grants that were proposed. */
  public final LongAdder grants = new LongAdder();

  /** Those that were proposed together with the send of their messages. */
  public final LongAdder earlyGrants = new LongAdder();

  /** Grants that were meant to lease messages but leased none. */
  public final LongAdder emptyGrants = new LongAdder();

  /** Leases that were renewed because their consumer is alive. */
  public final LongAdder renewals = new LongAdder();

  /** Streams opened at a new leader on behalf of consumers connected to this replica. */
  public final LongAdder reopenedConsumers = new LongAdder();

  /** Consumers whose leases were expired because their stream broke and was not replaced. */
  public final LongAdder cutConsumers = new LongAdder();

  /** Leases of forwarded polls that were reported to have reached their clients. */
  public final LongAdder reachedLeases = new LongAdder();

  /** Leases that were due for renewal but never confirmed as delivered. They expire soon. */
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

  /** Responses other than OK by code. Codes that were never returned are present with 0. */
  public Map<Code, Long> refused() {
    var counts = new EnumMap<Code, Long>(Code.class);
    refused.forEach((code, count) -> counts.put(code, count.sum()));
    return counts;
  }
}
