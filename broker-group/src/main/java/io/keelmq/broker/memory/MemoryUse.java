package io.keelmq.broker.memory;

/**
 * The parts of a broker that keep bytes of messages, each with its share of the heap and of direct
 * memory. The rest is for everything else: code, indexes, connections, and garbage that is not yet
 * collected.
 */
public enum MemoryUse {
  /** Requests that are being read, and the only request of a call until the call is answered. */
  REQUESTS("requests", 10, 35),
  /** Batches of streaming producers that have no receipt yet, and inflated bodies of sends. */
  BATCHES("batches", 8, 0),
  /** Commands that are being stored, until their callers have a reply. */
  PROPOSALS("proposals", 9, 0),
  /** Entries that Raft keeps in memory because they are not yet on disk or not yet applied. */
  RAFT_LOG("raft_log", 12, 0),
  /** AppendEntries requests in progress, with the buffers in which they are assembled. */
  REPLICATION("replication", 14, 25),
  /** Messages for consumers that have not taken them yet. */
  DELIVERIES("deliveries", 8, 0),
  /** Messages for readers that have not taken them yet. */
  READS("reads", 2, 15),
  /** Pieces of a snapshot that is being sent or received. */
  SNAPSHOTS("snapshots", 2, 5),

  /** What was fetched from the archive. */
  ARCHIVE("archive", 5, 0);

  private final String label;
  private final int heapPercent;
  private final int directPercent;

  MemoryUse(String label, int heapPercent, int directPercent) {
    this.label = label;
    this.heapPercent = heapPercent;
    this.directPercent = directPercent;
  }

  /** The name in metrics and log lines. */
  public String label() {
    return label;
  }

  int heapPercent() {
    return heapPercent;
  }

  int directPercent() {
    return directPercent;
  }
}
