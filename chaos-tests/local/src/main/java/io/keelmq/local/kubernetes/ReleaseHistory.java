package io.keelmq.local.kubernetes;

import static io.keelmq.local.kubernetes.ApiServer.text;

import com.google.gson.JsonElement;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** What Kubernetes knows of the past of one installation of the chart. Immutable. */
final class ReleaseHistory {

  /** The key in the release's ConfigMap that says that its cluster has been created. */
  private static final String CREATED = "created";

  private final ApiServer api;
  private final String name;

  ReleaseHistory(ApiServer api, String name) {
    this.api = api;
    this.name = name;
  }

  /** Whether the release has a record of its cluster. Empty volumes are then lost ones. */
  boolean hasCluster() throws IOException {
    return !text(api.get(record()), "data", CREATED).isEmpty();
  }

  void recordCluster() throws IOException {
    api.change("PATCH", record(), "{\"data\": {\"%s\": \"true\"}}".formatted(CREATED));
  }

  /** Whether an earlier installation has left a claim, whose volume may have had a cluster. */
  boolean hasOlderClaim(List<ServerPod> brokers) throws IOException {
    Instant installed = created(api.get(record()));
    for (ServerPod pod : brokers) {
      Optional<JsonElement> claim = api.find("persistentvolumeclaims/data-" + pod.name());
      if (claim.filter(found -> created(found).isBefore(installed)).isPresent()) {
        return true;
      }
    }
    return false;
  }

  private String record() {
    return "configmaps/" + name + "-cluster";
  }

  private static Instant created(JsonElement object) {
    return Instant.parse(text(object, "metadata", "creationTimestamp"));
  }
}
