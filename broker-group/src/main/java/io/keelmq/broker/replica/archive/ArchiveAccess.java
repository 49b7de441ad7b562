package io.keelmq.broker.replica.archive;

import io.keelmq.broker.archive.ArchiveOptions;
import io.keelmq.broker.archive.ArchiveReader;
import io.keelmq.broker.archive.ObjectStore;
import io.keelmq.broker.memory.MemoryShare;
import io.keelmq.server.Scheduler;

/** The store and the reader that all replicas of a process share. Thread-safe. */
public final class ArchiveAccess implements AutoCloseable {
  final ArchiveOptions options;
  final Scheduler scheduler;
  final ObjectStore store;
  final ArchiveReader reader;
  final FetchedBodies fetchedBodies;

  /** Makes no connection. */
  public ArchiveAccess(ArchiveOptions options, Scheduler scheduler, MemoryShare cache) {
    this.options = options;
    this.scheduler = scheduler;
    this.store = options.store().get();
    this.reader = new ArchiveReader(store, scheduler, cache);
    this.fetchedBodies = new FetchedBodies(scheduler::nanoTime);
  }

  @Override
  public void close() {
    reader.close();
    store.close();
  }
}
