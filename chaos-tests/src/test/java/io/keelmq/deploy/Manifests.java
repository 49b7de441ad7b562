package io.keelmq.deploy;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.keelmq.local.SystemCommand;
import io.keelmq.sdk.CachedTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Objects of Kubernetes. A path such as {@code spec.template} names a part of one. */
record Manifests(List<JsonElement> objects) {

  static final Path DEPLOY = Path.of("../scripts/distribution/src/deploy");
  static final String NAMESPACE = "mq";

  /** The option of Helm that switches on every part of the chart. */
  static final String ALL_PARTS = "--values=../.ci/lint/helm-values.yaml";

  /** The output of the chart. */
  static Manifests render(Path folder, String release, String... options)
      throws IOException, InterruptedException {
    return parse(folder, template(release, DEPLOY.resolve("helm"), options));
  }

  /** The files in {@code deploy/kubernetes}. */
  static Manifests plain(Path folder) throws IOException, InterruptedException {
    return parse(
        folder,
        Files.readString(DEPLOY.resolve("kubernetes/brokers.yaml"))
            + Files.readString(DEPLOY.resolve("kubernetes/nameservers.yaml")));
  }

  List<JsonElement> all(String kind) {
    return objects.stream().filter(object -> text(object, "kind").equals(kind)).toList();
  }

  JsonElement one(String kind, String name) {
    return all(kind).stream()
        .filter(object -> text(object, "metadata.name").equals(name))
        .findFirst()
        .orElseThrow(() -> new AssertionError("no " + kind + " " + name));
  }

  static Optional<JsonElement> find(JsonElement object, String path) {
    Optional<JsonElement> part = Optional.of(object);
    for (String key : path.split("\\.", -1)) {
      part = part.map(parent -> parent.getAsJsonObject().get(key));
    }
    return part;
  }

  static JsonElement get(JsonElement object, String path) {
    return find(object, path).orElseThrow(() -> new AssertionError(path + " is not in " + object));
  }

  static String text(JsonElement object, String path) {
    return get(object, path).getAsString();
  }

  /** Empty if the part is missing. */
  static List<JsonElement> list(JsonElement object, String path) {
    return find(object, path).map(part -> part.getAsJsonArray().asList()).orElse(List.of());
  }

  static List<String> texts(JsonElement object, String path) {
    return list(object, path).stream().map(JsonElement::getAsString).toList();
  }

  /** The first container of a StatefulSet, Deployment or Job. */
  static JsonElement container(JsonElement workload) {
    return list(workload, "spec.template.spec.containers").get(0);
  }

  /**
   * The tests have no library for YAML. So a chart gets the documents as values, and prints JSON.
   */
  private static Manifests parse(Path folder, String yaml)
      throws IOException, InterruptedException {
    Path chart = Files.createTempDirectory(folder, "json");
    Files.writeString(chart.resolve("Chart.yaml"), "{apiVersion: v2, name: json, version: 1.0.0}");
    Files.writeString(
        chart.resolve("values.yaml"), "objects:\n" + yaml.indent(2).replaceAll("(?m)^  ---$", "-"));
    Files.writeString(
        Files.createDirectory(chart.resolve("templates")).resolve("all.yaml"),
        "{{ toJson .Values }}");
    String output = template("json", chart);
    JsonObject values =
        JsonParser.parseString(output.substring(output.indexOf('{'))).getAsJsonObject();
    return new Manifests(list(values, "objects"));
  }

  private static String template(String release, Path chart, String... options)
      throws IOException, InterruptedException {
    var command = new ArrayList<String>();
    command.add(CachedTool.folder("helm").resolve("bin/helm").toString());
    command.addAll(List.of("template", release, chart.toString(), "--namespace", NAMESPACE));
    // Helm would warn of the permissions of the user's own file.
    command.add("--kubeconfig=" + chart.resolve("none"));
    command.addAll(List.of(options));
    // Helm also warns of the checkout's link to the alerts.
    return SystemCommand.output(command).replaceAll("(?m)^.*found symbolic link.*\n", "");
  }
}
