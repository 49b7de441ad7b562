package io.keelmq.broker.replica.jraft;

/**
 * Settings that JRaft and protobuf read from system properties when their classes load. The
 * launcher sets them; this class sets missing ones. Call it before the first of those classes is
 * loaded.
 */
public final class RaftProperties {

  private RaftProperties() {}

  /** Sets the missing properties. */
  public static void ensure() {
    // JRaft's generated classes are old; without this property each of them prints a warning. They
    // are used only between the members of a group.
    setIfAbsent("com.google.protobuf.use_unsafe_pre22_gencode", "true");
    // JRaft would keep unused buffers of up to 4 MiB each. It limits neither their total size nor
    // the number of buffers that are returned on another thread than the one that created them.
    System.setProperty("jraft.max_collector_size_per_thread", "0");
    // Heartbeats of all groups use this pool, and may wait for the lock of their node.
    // JRaft sends no more heartbeats to a follower after the pool has rejected one.
    setIfAbsent("jraft.rpc.closure.threadpool.size.max", "1000");
  }

  private static void setIfAbsent(String name, String value) {
    if (System.getProperty(name) == null) {
      System.setProperty(name, value);
    }
  }
}
