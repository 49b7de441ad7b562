package io.keelmq.chaos.faults;

import io.keelmq.failpoint.Failpoint;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Arms a failpoint for the next start of a broker, and reports whether the broker ended there.
 * Create it before that start. Immutable.
 */
public final class ArmedBroker {

  private final LocalCluster cluster;
  private final Node node;
  private final Failpoint failpoint;
  private final int hit;
  private final Path log;
  private final long writtenBefore;

  /**
   * @param hit the hit since the start at which the broker ends, from 1
   */
  public ArmedBroker(LocalCluster cluster, Node node, Failpoint failpoint, int hit) {
    this.hit = hit;
    this.cluster = cluster;
    this.node = node;
    this.failpoint = failpoint;
    this.log = cluster.logFile(node);
    this.writtenBefore = log.toFile().length();
  }

  /** For the JVM of that start. */
  public List<String> jvmOptions() {
    return List.of("-D" + Failpoint.PROPERTY + "=" + failpoint + ":" + hit);
  }

  public boolean isRunning() {
    return cluster.isRunning(node);
  }

  /**
   * Whether the broker's log has the failpoint's line; without it, the broker ended for another
   * reason.
   */
  public boolean hasLoggedIt() {
    return isLogged(log, writtenBefore, failpoint, hit);
  }

  /** Whether a file contains the line after that many bytes. */
  static boolean isLogged(Path log, long from, Failpoint failpoint, int hit) {
    try {
      byte[] all = Files.readAllBytes(log);
      return new String(all, (int) from, all.length - (int) from, StandardCharsets.UTF_8)
          .lines()
          .anyMatch(Failpoint.line(failpoint, hit)::equals);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + log, e);
    }
  }
}
