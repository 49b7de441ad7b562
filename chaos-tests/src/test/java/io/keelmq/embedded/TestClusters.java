package io.keelmq.embedded;

import io.keelmq.local.ClusterFolder;
import io.keelmq.local.PortPlan;
import io.keelmq.local.Seed;
import io.keelmq.server.GrpcLog;
import io.keelmq.server.Timing;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Creates the {@link TestCluster}s of a test class. A cluster lives as long as the test that
 * creates it, or as the class if a {@code @BeforeAll} method creates it.
 *
 * <pre>{@code
 * @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();
 *
 * TestCluster cluster = CLUSTERS.create().start();
 * }</pre>
 *
 * <p>An unexpected ERROR line fails the test. A failure names the cluster's log, and its folder
 * stays. Thread-safe: the monitor guards all state.
 */
public final class TestClusters
    implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {

  /**
   * The timing for tests that depend on who leads: a stall of a few seconds causes no election. The
   * first election takes that much longer.
   */
  public static final Timing PATIENT = Timing.DEFAULT.withElectionTimeout(Duration.ofSeconds(5));

  private static final int BROKERS = 3;
  private static final int NAME_SERVERS = 2;
  private static final int ERRORS_SHOWN = 10;

  /** A cluster, and the test or class that created it. */
  private record Owned(TestCluster cluster, ExtensionContext owner) {}

  private final Path root;

  /** The newest is first. */
  private final Deque<Owned> open = new ArrayDeque<>();

  private final Deque<ExtensionContext> scopes = new ArrayDeque<>();
  private final Set<TestCluster> failed = new HashSet<>();

  public TestClusters() {
    this(Path.of(System.getProperty("chaos.dir", "target/chaos")));
  }

  TestClusters(Path root) {
    this.root = root.toAbsolutePath();
  }

  /** Three brokers and two name servers, not started. */
  public TestCluster create() {
    return create(Map.of());
  }

  /** The same, with settings for all brokers. */
  public TestCluster create(Map<String, String> settings) {
    return create(settings, Timing.DEFAULT);
  }

  /** The same, with a timing for all servers. */
  public TestCluster create(Timing timing) {
    return create(Map.of(), timing);
  }

  public synchronized TestCluster create(Map<String, String> settings, Timing timing) {
    GrpcLog.warningsOnly();
    ExtensionContext owner = scopes.element();
    String name =
        owner.getRequiredTestClass().getSimpleName()
            + owner.getTestMethod().map(method -> "." + method.getName()).orElse("");
    try {
      Path dir = Files.createTempDirectory(Files.createDirectories(root), name + "-");
      var log = ClusterLog.open(dir.resolve("logs").resolve("cluster.log"));
      var network = new TestNetwork();
      var nodes = new EmbeddedNodes(dir, log, network, settings, timing);
      var cluster = new TestCluster(nodes, network, log);
      open.push(new Owned(cluster, owner));
      new PortPlan.Free(new Seed(dir.hashCode()).random())
          .place(BROKERS, NAME_SERVERS)
          .forEach(nodes::add);
      return cluster;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public synchronized void beforeAll(ExtensionContext testClass) {
    scopes.push(testClass);
  }

  @Override
  public synchronized void beforeEach(ExtensionContext test) {
    scopes.push(test);
  }

  @Override
  public void afterEach(ExtensionContext test) throws IOException {
    end(test);
  }

  @Override
  public void afterAll(ExtensionContext testClass) throws IOException {
    end(testClass);
  }

  private synchronized void end(ExtensionContext scope) throws IOException {
    scopes.remove(scope);
    var reports = new ArrayList<String>();
    for (Owned each : open) {
      ClusterLog log = each.cluster().log();
      List<String> errors = log.takeErrors();
      if (!errors.isEmpty() || scope.getExecutionException().isPresent()) {
        failed.add(each.cluster());
        reports.add("the log of the cluster is " + log.file());
        errors.stream().limit(ERRORS_SHOWN).forEach(line -> reports.add("unexpected: " + line));
      }
    }
    while (!open.isEmpty() && open.element().owner().equals(scope)) {
      close(open.pop().cluster());
    }
    if (!reports.isEmpty()) {
      throw new AssertionError(String.join("\n", reports));
    }
  }

  private void close(TestCluster cluster) {
    cluster.network().close();
    cluster.killEverything();
    cluster.log().close();
    if (!failed.remove(cluster)) {
      ClusterFolder.deleteTree(cluster.dir());
    }
  }
}
