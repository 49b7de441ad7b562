package io.keelmq.local;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Runs the nodes of a {@link LocalCluster}: as processes, or inside this JVM. Thread-safe. A method
 * that a runner cannot support throws {@link ClusterFailure}.
 */
public interface NodeRunner {

  /** The folder with the logs and the data of all nodes. */
  Path dir();

  /** Name servers first. */
  List<Node> nodes();

  Map<String, String> brokerSettings();

  /** Whether the first broker group was created. */
  boolean isInitialized();

  void markInitialized();

  /** Adds a node without starting it. */
  void add(Node node);

  /** Removes a node that is down. */
  void remove(Node node);

  /** Sets the release for the node's next starts. */
  void install(Node node, Release release);

  /**
   * Starts the nodes that are down, without waiting for them.
   *
   * @param jvmOptions for this start only
   * @return the nodes that were started
   */
  List<Node> launch(Collection<Node> nodes, List<String> jvmOptions);

  /** Whether the node runs, paused or not. */
  boolean isRunning(Node node);

  /** 0 if the node is not running. */
  long pid(Node node);

  /** The status of a node that is stopped, dead or paused. Empty for one that can be asked. */
  Optional<NodeStatus> inactive(Node node);

  void pause(Node node);

  void resume(Node node);

  /** Asks the nodes to stop, and kills them after {@code graceful}. Returns when all have ended. */
  void stop(Collection<Node> nodes, Duration graceful);

  /** Ends the running ones of these nodes at the same moment. Returns when they have ended. */
  void kill(Collection<Node> nodes);

  /** Kills all nodes; afterwards other threads cannot start any. */
  void end();

  Path logFile(Node node);

  /** Explains why a node has ended while it was starting. */
  ClusterFailure diedAtStart(Node node);
}
