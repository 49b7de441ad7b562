package io.keelmq.embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

@Tag("cluster")
class TestClustersTest {

  private static final Logger LOG = LoggerFactory.getLogger(TestClustersTest.class);

  private ExtensionContext test;
  @RegisterExtension final BeforeEachCallback keepsContext = context -> test = context;

  private TestClusters clusters;
  private TestCluster cluster;

  @BeforeEach
  void create(@TempDir Path folder) {
    clusters = new TestClusters(folder);
    clusters.beforeEach(test);
    cluster = clusters.create();
    cluster.expectErrors("disk is \\w+");
  }

  @Test
  void anUnexpectedErrorFailsTheTestAndItsLogIsKept() {
    Path log = cluster.logFile(cluster.node("n1"));
    LOG.error("planted");

    var failure = assertThrows(AssertionError.class, () -> clusters.afterEach(test));

    assertEquals("the log of the cluster is " + log, failure.getMessage().lines().toList().get(0));
    assertTrue(failure.getMessage().endsWith("planted"), failure::getMessage);
    assertTrue(Files.exists(log));
  }

  @Test
  void warningsAndExpectedErrorsLeaveNothingBehind() throws IOException {
    LOG.warn("an ERROR may follow");
    LOG.error("the disk is full");

    clusters.afterEach(test);

    assertFalse(Files.exists(cluster.dir()));
  }
}
