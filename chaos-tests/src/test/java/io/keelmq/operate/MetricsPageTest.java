package io.keelmq.operate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.server.Metrics;
import io.keelmq.server.Metrics.Definition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The tables of docs/metrics.md are what the servers register. -Dregenerate=true writes them. */
@Tag("chaos")
@Tag("cluster")
class MetricsPageTest {

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  private static final Path PAGE = Path.of("../docs/metrics.md");
  private static final String FIRST_TABLE = "## Topics and consumer groups";

  /** The introduction of the page names them once. */
  private static final List<String> TOPIC_LABELS =
      List.of("cluster", "is_retry", "is_system", "node_id", "node_type");

  @Test
  void listsEveryMetric() throws IOException {
    TestCluster cluster = CLUSTERS.create().start();
    Metrics broker = cluster.metrics(cluster.leader());
    Metrics nameServer = cluster.metrics(cluster.nameServers().get(0));
    String page = Files.readString(PAGE);
    String introduction = page.substring(0, page.indexOf(FIRST_TABLE));

    String expected = introduction + tables(broker, nameServer);

    if (Boolean.getBoolean("regenerate")) {
      Files.writeString(PAGE, expected);
    }
    assertEquals(expected, Files.readString(PAGE), "run this test with -Dregenerate=true");
    nameServer.counter("keelmq_planted_total", "a metric without a value", "label");
    assertNotEquals(expected, introduction + tables(broker, nameServer));
  }

  private static String tables(Metrics broker, Metrics nameServer) {
    List<Definition> ofBroker = broker.definitions();
    List<Definition> ofNameServer = nameServer.definitions();
    Predicate<Definition> ofTopic = metric -> metric.labels().containsAll(TOPIC_LABELS);

    Predicate<Definition> ofBoth = ofNameServer::contains;
    return String.join(
        "\n",
        table(FIRST_TABLE, ofBroker, ofTopic),
        table("## Brokers", ofBroker, ofTopic.or(ofBoth).negate()),
        table("## Name servers", ofNameServer, Predicate.not(ofBroker::contains)),
        table("## Brokers and name servers", ofBroker, ofBoth));
  }

  private static String table(String title, List<Definition> all, Predicate<Definition> wanted) {
    return all.stream()
        .filter(wanted)
        .map(MetricsPageTest::row)
        .collect(
            Collectors.joining(
                "", title + "\n\n| metric | type | labels | meaning |\n|---|---|---|---|\n", ""));
  }

  private static String row(Definition metric) {
    var labels = new ArrayList<>(metric.labels());
    if (labels.containsAll(TOPIC_LABELS)) {
      labels.removeAll(TOPIC_LABELS);
    }
    return "| `%s` | %s | %s | %s |\n"
        .formatted(
            metric.name(),
            metric.type().name().toLowerCase(Locale.ROOT),
            labels.stream().map(label -> "`" + label + "`").collect(Collectors.joining(", ")),
            metric.help().replace("|", "\\|").replaceFirst("\\.$", ""));
  }
}
