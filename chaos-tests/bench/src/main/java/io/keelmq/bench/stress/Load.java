package io.keelmq.bench.stress;

/** Callers of one kind that put load on a cluster. Owned by the thread that runs the case. */
interface Load extends AutoCloseable {

  /** Creates the topics, and stores the messages that must exist before the load. Not measured. */
  default void prepare() {}

  /** Returns immediately; the load continues until it is closed. */
  void start();

  /** Sends no new requests; returns when all pending ones are answered or abandoned. */
  @Override
  void close();
}
