package io.keelmq.operate;

import static io.keelmq.operate.Operator.assertHas;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Iterables;
import com.google.gson.JsonParser;
import io.keelmq.client.KeelClient;
import io.keelmq.client.KeelException;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.cli.CommandRun;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.OpsProbe;
import io.keelmq.testing.Progress;
import io.keelmq.v1.BrokerGroup;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** What an operator sees of an archive in a folder. */
@Tag("chaos")
@Tag("cluster")
class ArchiveCommandTest {
  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  /** It outlives the brokers. */
  @TempDir static Path store;

  private TestCluster cluster;

  @Test
  void showsAnObjectAndItsLoss() throws Exception {
    var settings = Map.of("archive.url", "file://" + store, "archive.after", "1s");
    cluster = CLUSTERS.create(settings, TestClusters.PATIENT).start();
    cluster.expectErrors(".*archive object .* is missing.*");
    try (var client = KeelClient.connect(cluster.endpoints());
        var producer = client.producer().deliveryTimeout(Operator.DEADLINE).open()) {
      client.admin().withTimeout(Operator.DEADLINE).createTopic("orders", 1);
      producer.sendSync(OutgoingMessage.builder("orders").body("two anchors").build());
    }

    String name = firstObjectOf("g0");
    assertHas(keelmq("archive verify").succeeded().toString(), "verified 1 objects", "are sound");
    assertHas(keelmq("cluster status").succeeded().toString(), "ARCHIVE_OF");
    assertHas(keelmq("cluster status -o json").succeeded().toString(), "\"objects\":1,");
    assertEquals(
        (double) Files.size(store.resolve(name)),
        OpsProbe.metric(cluster.leader(), "keelmq_archive_bytes"));
    assertEquals(2, keelmq("archive verify --group g9").exitCode());

    Files.delete(store.resolve(name));
    CommandRun failed = keelmq("archive verify -o json");
    assertEquals(1, failed.exitCode(), failed::toString);
    assertHas(failed.output().toString(), "\"sound\":false", name + " is missing");
  }

  @Test
  void theObjectsOfARemovedBrokerGroupAreDeleted() throws Exception {
    var settings =
        Map.of("archive.url", "file://" + store, "archive.after", "1s", "archive.grace", "1s");
    cluster = CLUSTERS.create(settings, TestClusters.PATIENT).start();
    // A slow replica of the removed group may outlast this short grace time.
    cluster.expectErrors(".*archive object .*/g1/.* is missing.*");
    try (var client =
            KeelClient.builder()
                .endpoints(cluster.endpoints())
                .callTimeout(Operator.DEADLINE)
                .build();
        var producer = client.producer().deliveryTimeout(Operator.DEADLINE).open()) {
      Operator.addGroup(client.admin(), "g1", cluster.followers().get(0).id());
      client.admin().createTopic("orders", 2);
      for (int queue = 0; queue < 2; queue++) {
        producer.sendSync(OutgoingMessage.builder("orders").queue(queue).body("rope").build());
      }
      Path kept = store.resolve(firstObjectOf("g0"));
      File removed = store.resolve(firstObjectOf("g1")).getParent().toFile();

      Progress.untilDespite(
          KeelException.class,
          () -> client.admin().removeBrokerGroup("g1", true),
          BrokerGroup::getRemoved);

      Progress.until(() -> List.of(removed.list()), List::isEmpty);
      assertTrue(Files.exists(kept));
    }
  }

  @Test
  void anOperatorDecidesAboutAnotherClusterAndALostMarker() throws Exception {
    var settings =
        Map.of("archive.url", "file://" + store, "archive.after", "1s", "archive.grace", "1s");
    cluster = CLUSTERS.create(settings, TestClusters.PATIENT).start();
    cluster.expectErrors(".*another cluster with this cluster's id.*");
    keelmq("topic create orders --queues 1").succeeded();
    keelmq("send --topic orders rope").succeeded();
    Path own = store.resolve(firstObjectOf("g0")).getParent();

    // A running copy writes its tokens again and again.
    Progress.until(
        () -> {
          boolean isContested = OpsProbe.metric(cluster.leader(), "keelmq_archive_contested") == 1;
          if (!isContested) {
            Files.writeString(own.resolve("owner"), "%016x %016x\n".formatted(1, 1));
          }
          return isContested;
        },
        isContested -> isContested);
    assertHas(keelmq("doctor").toString(), "keelmq archive claim");
    assertHas(
        keelmq("archive claim --yes").succeeded().toString(), "deletes unneeded objects again");
    assertHas(keelmq("archive claim --yes").succeeded().toString(), "owns its folder already");

    try (var markers = Files.newDirectoryStream(own, "marker-*")) {
      Files.delete(Iterables.getOnlyElement(markers));
    }
    assertHas(keelmq("archive verify").toString(), "lacks the marker");
    // The command is refused until the followers have missed the marker too.
    Progress.until(
        () -> keelmq("archive claim --new-store --yes").toString(),
        text -> text.contains("wrote its marker"));
    assertHas(keelmq("archive verify").succeeded().toString(), "are sound");
  }

  private String firstObjectOf(String group) {
    List<String> objects =
        Progress.until(
            () -> keelmq("archive list -o json --group " + group).output(),
            found -> !found.isEmpty());
    return JsonParser.parseString(objects.get(0)).getAsJsonObject().get("name").getAsString();
  }

  private CommandRun keelmq(String line) {
    return CommandRun.at(cluster.endpoints(), (line + " --timeout 2m").split(" ", -1));
  }
}
