package io.keelmq.server;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.HashMap;
import java.util.Map;

/**
 * Counts the heap bytes that this process allocates. It misses those of a thread between the last
 * call and the thread's end. Thread-safe by its monitor.
 */
public final class AllocatedBytes {

  private Map<Long, Long> byThread = Map.of();
  private long total;

  /** 0 if the JVM does not count them. */
  public synchronized long total() {
    if (ManagementFactory.getThreadMXBean() instanceof ThreadMXBean threads
        && threads.isThreadAllocatedMemorySupported()) {
      long[] ids = threads.getAllThreadIds();
      long[] bytes = threads.getThreadAllocatedBytes(ids);
      var now = new HashMap<Long, Long>();
      for (int i = 0; i < ids.length; i++) {
        total += Math.max(0, bytes[i] - byThread.getOrDefault(ids[i], 0L));
        now.put(ids[i], bytes[i]);
      }
      byThread = now;
    }
    return total;
  }
}
