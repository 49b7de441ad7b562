package io.keelmq.deploy;

import static io.keelmq.deploy.Manifests.find;
import static io.keelmq.deploy.Manifests.get;
import static io.keelmq.deploy.Manifests.list;
import static io.keelmq.deploy.Manifests.text;

import com.google.gson.JsonElement;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** The volumes of pods as folders, with the owners and modes that Kubernetes gives them. */
final class Volumes {

  private static final int DEFAULT_MODE = 0644;
  private static final int WRITABLE_BY_GROUP = 0770;

  private final Path folder;
  private final Manifests manifests;

  Volumes(Path folder, Manifests manifests) {
    this.folder = folder;
    this.manifests = manifests;
  }

  /** The folder of a Secret, with a file for each key. */
  Path secret(String name) throws IOException {
    return Files.createDirectories(folder.resolve("secrets").resolve(name));
  }

  Path of(String pod, String volume) {
    return folder.resolve(pod).resolve(volume);
  }

  /** Creates the volumes of a pod. Those that exist keep their files. */
  void create(String pod, JsonElement workload) throws IOException {
    JsonElement spec = get(workload, "spec.template.spec");
    int group = find(spec, "securityContext.fsGroup").map(JsonElement::getAsInt).orElse(0);
    for (JsonElement claim : list(workload, "spec.volumeClaimTemplates")) {
      own(Files.createDirectories(of(pod, text(claim, "metadata.name"))), group, WRITABLE_BY_GROUP);
    }
    for (JsonElement volume : list(spec, "volumes")) {
      fill(Files.createDirectories(of(pod, text(volume, "name"))), volume, group);
    }
  }

  private void fill(Path target, JsonElement volume, int group) throws IOException {
    if (find(volume, "emptyDir").isPresent()) {
      own(target, group, WRITABLE_BY_GROUP);
    } else if (find(volume, "configMap").isPresent()) {
      JsonElement files = get(manifests.one("ConfigMap", text(volume, "configMap.name")), "data");
      for (Map.Entry<String, JsonElement> file : files.getAsJsonObject().entrySet()) {
        Files.writeString(target.resolve(file.getKey()), file.getValue().getAsString());
      }
    } else if (find(volume, "secret").isPresent()) {
      JsonElement secret = get(volume, "secret");
      copy(text(secret, "secretName"), secret, target, group, mode(secret));
    } else {
      JsonElement projected = get(volume, "projected");
      for (JsonElement source : list(projected, "sources")) {
        copy(text(source, "secret.name"), get(source, "secret"), target, group, mode(projected));
      }
    }
  }

  private void copy(String secret, JsonElement selection, Path target, int group, int mode)
      throws IOException {
    for (JsonElement item : list(selection, "items")) {
      Path file = target.resolve(text(item, "path"));
      Files.createDirectories(file.getParent());
      Files.write(file, Files.readAllBytes(secret(secret).resolve(text(item, "key"))));
      own(file, group, mode);
    }
  }

  private static int mode(JsonElement source) {
    return find(source, "defaultMode").map(JsonElement::getAsInt).orElse(DEFAULT_MODE);
  }

  private static void own(Path file, int group, int mode) throws IOException {
    Files.setAttribute(file, "unix:gid", group);
    Files.setAttribute(file, "unix:mode", mode);
  }
}
