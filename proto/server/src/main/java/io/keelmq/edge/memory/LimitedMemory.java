package io.keelmq.edge.memory;

import java.util.concurrent.atomic.AtomicLong;

/** A fixed limit on the bytes of requests. Thread-safe. */
public final class LimitedMemory implements RequestGate.Memory {

  private final long maxBytes;
  private final AtomicLong used = new AtomicLong();

  public LimitedMemory(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  public long usedBytes() {
    return used.get();
  }

  /** A single request is always read, even if it exceeds the limit. */
  @Override
  public boolean tryAcquire(long bytes) {
    while (true) {
      long before = used.get();
      if (before > 0 && before + bytes > maxBytes) {
        return false;
      }
      if (used.compareAndSet(before, before + bytes)) {
        return true;
      }
    }
  }

  @Override
  public void acquire(long bytes) {
    used.addAndGet(bytes);
  }

  @Override
  public void release(long bytes) {
    used.addAndGet(-bytes);
  }
}
