package io.keelmq.deploy;

import static io.keelmq.deploy.Manifests.container;
import static io.keelmq.deploy.Manifests.get;
import static io.keelmq.deploy.Manifests.list;
import static io.keelmq.deploy.Manifests.text;
import static io.keelmq.deploy.Manifests.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.keelmq.local.ClusterFailure;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the Helm chart renders. {@link ChartClusterTest} starts it. */
@Tag("system")
class ChartTest {
  @TempDir Path folder;

  /** Kubernetes refuses a change of these fields, and a replica's address is its identity. */
  @Test
  void plainManifestsFitAnExistingInstallation() throws Exception {
    Manifests plain = Manifests.plain(folder);

    for (String name : List.of("keelmq", "keelmq-ns")) {
      JsonElement set = plain.one("StatefulSet", name);
      assertEquals(name, text(set, "spec.serviceName"));
      assertEquals("Parallel", text(set, "spec.podManagementPolicy"));
      assertJson("{matchLabels: {app: " + name + "}}", get(set, "spec.selector"));
      assertEquals("None", text(plain.one("Service", name), "spec.clusterIP"));
    }
    JsonElement brokers = plain.one("StatefulSet", "keelmq");
    assertJson(
        "[{metadata: {name: data},"
            + " spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: '100Gi'}}}}]",
        get(brokers, "spec.volumeClaimTemplates"));
    assertHas(texts(container(brokers), "args"), "node=$(POD)", "raft.advertised=$(HOST):10911");
    assertJson(
        "{name: HOST, value: '$(POD).keelmq.$(NAMESPACE).svc'}",
        list(container(brokers), "env").get(2));
  }

  @Test
  void threeBrokersNeedThreeZones() throws Exception {
    Manifests chart = Manifests.render(folder, "shop", "--set=zones.enabled=true");

    assertJson(
        "[{topologyKey: 'topology.kubernetes.io/zone', maxSkew: 1, minDomains: 3,"
            + " whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: shop}}}]",
        get(chart.one("StatefulSet", "shop"), "spec.template.spec.topologySpreadConstraints"));
  }

  @Test
  void ownSettingsReplaceThoseOfTheChartAndKeepTheirMeaning() throws Exception {
    Path values =
        Files.writeString(
            folder.resolve("values.yaml"),
            """
            broker:
              settings: { sdk.resolve.names: never, console: off, metrics.max.series: 2000000 }
            """);

    Manifests chart = Manifests.render(folder, "keelmq", "--values=" + values);

    List<String> arguments = texts(container(chart.one("StatefulSet", "keelmq")), "args");
    assertHas(arguments, "console=off", "metrics.max.series=2000000");
    assertEquals(
        List.of("sdk.resolve.names=never"),
        arguments.stream().filter(argument -> argument.startsWith("sdk.")).toList());
  }

  @Test
  void haproxyHasTheTimeoutsAndChecksOfTheShippedFile() throws Exception {
    Manifests chart = Manifests.render(folder, "keelmq", Manifests.ALL_PARTS);

    JsonElement files = get(chart.one("ConfigMap", "keelmq-stable"), "data");
    assertHas(
        files.getAsJsonObject().get("haproxy.cfg").getAsString().lines().toList(),
        Files.readAllLines(Manifests.DEPLOY.resolve("haproxy/haproxy.cfg")).stream()
            .filter(line -> !line.matches(" *(#|presetenv|bind|server|use-server).*"))
            .toArray(String[]::new));
  }

  @ParameterizedTest
  @CsvSource({
    "keelmq, tls.enable=true, 'enable'",
    "keelmq, tls.members=yes, /tls/members",
    "keelmq, broker.replicas=0, /broker/replicas",
    "keelmq, broker.memory=1G, /broker/memory",
    "keelmq, broker.settings.node=n1, remove node from settings",
    "keelmq, tls.issuer.name=ca, set tls.enabled=true",
    "1mq, zones.enabled=false, must begin with a letter"
  })
  void aBadValueGetsAnErrorThatNamesIt(String release, String value, String expected) {
    String error =
        assertThrows(
                ClusterFailure.class, () -> Manifests.render(folder, release, "--set=" + value))
            .getMessage();

    assertTrue(error.contains(expected), error);
  }

  private static void assertJson(String expected, JsonElement found) {
    assertEquals(JsonParser.parseString(expected), found);
  }

  private static void assertHas(List<String> found, String... expected) {
    for (String each : expected) {
      assertTrue(found.contains(each), () -> each + " is not in " + found);
    }
  }
}
