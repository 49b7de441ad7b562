package io.keelmq.bench.compare;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import io.keelmq.bench.load.Arguments;
import java.util.List;

/**
 * A load of the comparison. Immutable.
 *
 * @param bytes of a body
 * @param threads that each wait for their receipt; 0 for one thread with many sends in flight
 * @param rate messages per second; 0 for full speed
 */
public record Workload(
    String name, Goal goal, int bytes, int threads, int rate, Receiver consumer) {

  /** What is measured. */
  public enum Goal {
    /** Acknowledged messages per second. */
    SEND,
    /** The time from when a send was due to its receipt. */
    RECEIPT,
    /** The time from when a send was due to its arrival at the consumer. */
    DELIVERY,
    /** The speed of new consumers that read what an asynchronous load has sent. */
    BACKLOG,
    /** The pause of sends when the leader is killed. */
    FAILOVER
  }

  public enum Receiver {
    /** The quickest consumer of the client. */
    QUICKEST,
    /** A consumer with a listener, whose progress the broker stores. */
    PUSH
  }

  private static final String DEFAULTS = "goal=SEND bytes=1024 threads=0 rate=0 consumer=QUICKEST";

  /** Each line has a name, and what differs from the defaults. */
  private static final String TABLE =
      """
      sync      threads=64
      single    threads=1
      delivery  goal=DELIVERY rate=500
      async
      backlog   goal=BACKLOG
      large
      small     bytes=256
      latency   goal=RECEIPT rate=2000
      read      goal=BACKLOG
      leases    goal=BACKLOG bytes=256 consumer=PUSH
      failover  goal=FAILOVER
      """;

  public static Workload named(String name) {
    List<Workload> all = TABLE.lines().map(Workload::parse).toList();
    List<Workload> found = all.stream().filter(each -> each.name.equalsIgnoreCase(name)).toList();
    Arguments.require(!found.isEmpty(), "no load \"" + name + "\": expected one of " + all);
    return found.get(0);
  }

  /** Whether one thread sends as much as it can. */
  public boolean isBulk() {
    return goal == Goal.SEND && threads == 0 && rate == 0;
  }

  /** The load that writes the topic from which a backlog of these messages is read. */
  Workload fill() {
    return parse("fill bytes=" + bytes);
  }

  @Override
  public String toString() {
    return name;
  }

  private static Workload parse(String line) {
    var fields = new JsonObject();
    for (String field : (DEFAULTS + " name=" + line).split(" +", -1)) {
      fields.addProperty(
          field.substring(0, field.indexOf('=')), field.substring(field.indexOf('=') + 1));
    }
    return new Gson().fromJson(fields, Workload.class);
  }
}
