package io.keelmq.bench.load;

import io.keelmq.local.ProcessStatus;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** How often each thread of some processes has left its core. Empty on other systems than Linux. */
public record ThreadSwitches(Map<Long, Long> byThread) {

  public static ThreadSwitches of(List<Long> pids) {
    var byThread = new HashMap<Long, Long>();
    for (long pid : pids) {
      String[] threads = Path.of("/proc/" + pid + "/task").toFile().list();
      for (String name : Objects.requireNonNullElse(threads, new String[0])) {
        long thread = Long.parseLong(name);
        byThread.put(
            thread,
            ProcessStatus.field(thread, "voluntary_ctxt_switches").orElse(0)
                + ProcessStatus.field(thread, "nonvoluntary_ctxt_switches").orElse(0));
      }
    }
    return new ThreadSwitches(byThread);
  }

  /** A thread that has ended meanwhile does not count. */
  public long since(ThreadSwitches start) {
    return byThread.entrySet().stream()
        .mapToLong(
            each -> Math.max(0, each.getValue() - start.byThread.getOrDefault(each.getKey(), 0L)))
        .sum();
  }
}
