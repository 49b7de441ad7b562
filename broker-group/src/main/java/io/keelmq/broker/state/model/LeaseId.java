package io.keelmq.broker.state.model;

import io.keelmq.v1.log.LogLeaseId;

/**
 * Identifies a lease by the log entry that granted it. All replicas agree on it without a counter.
 *
 * @param ordinal number of the lease within the entry, from 0
 */
public record LeaseId(long logIndex, int ordinal) {

  public static LeaseId of(LogLeaseId id) {
    return new LeaseId(id.getLogIndex(), id.getOrdinal());
  }

  public LogLeaseId toProto() {
    return LogLeaseId.newBuilder().setLogIndex(logIndex).setOrdinal(ordinal).build();
  }
}
