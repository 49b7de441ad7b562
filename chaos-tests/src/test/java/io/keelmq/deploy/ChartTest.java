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

/** What the Helm chart renders. {@link KubernetesTest} runs it. */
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

  @Test
  void everyKindOfPodTakesTheUsersValues() throws Exception {
    String own =
        """
        { podLabels: { team: shop }, podAnnotations: { note: "a: b" }, priorityClassName: high,
          env: [{ name: TZ, value: UTC }], volumes: [{ name: own, emptyDir: {} }],
          volumeMounts: [{ name: own, mountPath: /own }], podSecurityContext: { runAsUser: 7 } }\
        """
            .replace('\n', ' ');
    Path values =
        Files.writeString(
            folder.resolve("values.yaml"),
            "labels: { site: a }\nbroker: &own %s\nnameServer: *own\nstableAddress: *own\njobs: *own"
                .formatted(own));

    Manifests chart = Manifests.render(folder, "keelmq", Manifests.ALL_PARTS, "--values=" + values);

    for (JsonElement workload :
        List.of(
            chart.one("StatefulSet", "keelmq"),
            chart.one("StatefulSet", "keelmq-ns"),
            chart.one("Deployment", "keelmq-stable"),
            chart.one("Job", "keelmq-setup"),
            chart.one("Job", "keelmq-restore"),
            get(chart.one("CronJob", "keelmq-backup"), "spec.jobTemplate"))) {
      JsonElement pod = get(workload, "spec.template");
      assertEquals("shop", text(pod, "metadata.labels.team"));
      assertEquals("a: b", text(pod, "metadata.annotations.note"));
      assertEquals("high", text(pod, "spec.priorityClassName"));
      assertJson("{runAsUser: 7}", get(pod, "spec.securityContext"));
      assertHas(names(pod, "spec.volumes"), "own");
      assertHas(names(container(workload), "volumeMounts"), "own");
      assertHas(names(container(workload), "env"), "TZ");
    }
    chart.objects().forEach(each -> assertEquals("a", text(each, "metadata.labels.site")));
  }

  @Test
  void theAlertsWatchTheJobOfTheMonitor() throws Exception {
    Manifests chart = Manifests.render(folder, "shop", Manifests.ALL_PARTS);

    JsonElement endpoint = list(chart.one("PodMonitor", "shop"), "spec.podMetricsEndpoints").get(0);
    assertEquals("mq/shop", text(list(endpoint, "relabelings").get(0), "replacement"));
    assertHas(
        texts(chart.one("Certificate", "shop-2"), "spec.dnsNames"),
        text(endpoint, "tlsConfig.serverName"));
    JsonElement shipped = list(chart.one("PrometheusRule", "shop"), "spec.groups").get(0);
    assertEquals("up{job=\"mq/shop\"} == 0", text(list(shipped, "rules").get(0), "expr"));
    assertEquals(
        Files.readString(Manifests.DEPLOY.resolve("monitoring/dashboard.json")),
        get(chart.one("ConfigMap", "shop-dashboard"), "data")
            .getAsJsonObject()
            .get("keelmq.json")
            .getAsString());
  }

  @Test
  void nameServersGetNeitherTheArchiveNorItsCredentials() throws Exception {
    Manifests chart =
        Manifests.render(
            folder, "q", "--set=archive.url=s3://old/a,archive.endpoint=http://127.0.0.1:8333");

    JsonElement brokers = chart.one("StatefulSet", "q");
    assertHas(
        texts(container(brokers), "args"),
        "archive.url=s3://old/a",
        "archive.after=1d",
        "archive.s3.endpoint=http://127.0.0.1:8333",
        "archive.s3.credentials=/run/keelmq/archive/credentials");
    assertHas(names(brokers, "spec.template.spec.volumes"), "archive");
    assertHas(names(container(brokers), "volumeMounts"), "archive");
    assertEquals(
        List.of("tmp"), names(chart.one("StatefulSet", "q-ns"), "spec.template.spec.volumes"));
  }

  @Test
  void theJobsForBackupsReachABucketAsTheBrokersDo() throws Exception {
    String bucket = "--set=archive.url=s3://old/a,archive.endpoint=http://127.0.0.1:8333";

    for (JsonElement job : jobsForBackups(bucket)) {
      assertHas(
          storeOptions(job),
          "--store=archive.url=s3://old/a",
          "--store=archive.s3.credentials=/run/keelmq/archive/credentials");
      assertHas(names(job, "spec.template.spec.volumes"), "archive");
      assertHas(names(container(job), "volumeMounts"), "archive");
    }
    for (JsonElement job :
        jobsForBackups(bucket + ",archive.role=web-identity,broker.serviceAccountName=s3")) {
      assertHas(storeOptions(job), "--store=archive.s3.role=web-identity");
      assertEquals("s3", text(job, "spec.template.spec.serviceAccountName"));
      assertEquals(
          List.of("tmp"),
          names(job, "spec.template.spec.volumes").stream()
              .filter(List.of("tmp", "archive")::contains)
              .toList());
    }
  }

  @Test
  void theJobsForBackupsGetOnlyThatVolumeOfTheBrokersWhichHasTheArchive() throws Exception {
    Path values =
        Files.writeString(
            folder.resolve("values.yaml"),
            """
            archive: { url: "file:///mnt/share/old" }
            broker:
              volumes: [{ name: share, emptyDir: {} }, { name: other, emptyDir: {} }]
              volumeMounts: [{ name: share, mountPath: /mnt/share }, { name: other, mountPath: /mnt/sh }]
            """);

    for (JsonElement job : jobsForBackups("--values=" + values)) {
      assertEquals(List.of("--store=archive.url=file:///mnt/share/old"), storeOptions(job));
      for (List<String> found :
          List.of(
              names(job, "spec.template.spec.volumes"), names(container(job), "volumeMounts"))) {
        assertEquals(
            List.of("share"), found.stream().filter(List.of("share", "other")::contains).toList());
      }
    }
  }

  @Test
  void theGroupsTakeTheBrokersInTurn() throws Exception {
    Manifests chart =
        Manifests.render(folder, "q", "--set=broker.replicas=4,broker.groups={g1,g2}");

    List<JsonElement> variables = list(container(chart.one("Job", "q-setup")), "env");
    assertJson("{name: ADDED, value: 'g1=q-3,q-0,q-1 g2=q-2,q-3,q-0'}", variables.get(2));
    assertJson("{name: MEMBERS, value: 'q-0,q-1,q-2'}", variables.get(3));
  }

  @ParameterizedTest
  @CsvSource({
    "keelmq, tls.enable=true, 'enable'",
    "keelmq, tls.members=yes, /tls/members",
    "keelmq, broker.replicas=0, /broker/replicas",
    "keelmq, broker.memory=1G, /broker/memory",
    "keelmq, broker.settings.node=n1, remove node from settings",
    "keelmq, tls.issuer.name=ca, set tls.enabled=true",
    "keelmq, broker.podLabels.app=shop, /broker/podLabels/app",
    "keelmq, broker.priorityClass=high, 'priorityClass'",
    "keelmq, definitions[0].secret=anchor, /definitions/0/secret",
    "keelmq, users.applications=shop, set users.enabled=true",
    "keelmq, outside.enabled=true, needs outside.host",
    "keelmq, 'users.enabled=true,monitoring.enabled=true', set monitoring.secret",
    "keelmq, 'restore.claim=backups,broker.replicas=4', set broker.replicas",
    "keelmq, archive.url=s3://old, needs archive.endpoint",
    "keelmq, archive.url=old, /archive/url",
    "keelmq, backup.keep=0, /backup/keep",
    "keelmq, backup.hold=1h, /backup/hold",
    "keelmq, archive.role=any, /archive/role",
    "1mq, zones.enabled=false, must begin with a letter"
  })
  void aBadValueGetsAnErrorThatNamesIt(String release, String value, String expected) {
    String error =
        assertThrows(
                ClusterFailure.class, () -> Manifests.render(folder, release, "--set=" + value))
            .getMessage();

    assertTrue(error.contains(expected), error);
  }

  private List<JsonElement> jobsForBackups(String option) throws Exception {
    Manifests chart = Manifests.render(folder, "q", "--set=backup.claim=b,restore.claim=b", option);
    return List.of(
        get(chart.one("CronJob", "q-backup"), "spec.jobTemplate"), chart.one("Job", "q-restore"));
  }

  private static List<String> storeOptions(JsonElement job) {
    return list(container(job), "env").stream()
        .filter(variable -> text(variable, "name").equals("STORE"))
        .flatMap(variable -> text(variable, "value").lines())
        .toList();
  }

  private static List<String> names(JsonElement object, String path) {
    return list(object, path).stream().map(entry -> text(entry, "name")).toList();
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
