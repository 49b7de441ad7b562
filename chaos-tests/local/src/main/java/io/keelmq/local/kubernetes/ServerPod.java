package io.keelmq.local.kubernetes;

import static io.keelmq.local.kubernetes.ApiServer.part;
import static io.keelmq.local.kubernetes.ApiServer.text;

import com.google.gson.JsonElement;
import java.util.Optional;

/**
 * The pod of a broker or name server. One that is missing or being deleted is neither outdated nor
 * ready.
 *
 * @param outdated whether it differs from the template of its StatefulSet
 * @param runs false while it waits for a machine or an image, and after a failed start
 */
record ServerPod(String name, String uid, boolean outdated, boolean runs, boolean ready) {

  private static final String CONTAINER = "keelmq";

  /**
   * @param revision of the StatefulSet's template
   */
  static ServerPod of(String name, Optional<JsonElement> found, String revision) {
    return found
        .filter(pod -> part(pod, "metadata", "deletionTimestamp").isEmpty())
        .map(pod ->
            new ServerPod(
                name,
                text(pod, "metadata", "uid"),
                !text(pod, "metadata", "labels", "controller-revision-hash").equals(revision),
                status(pod, "containerStatuses", "name", CONTAINER)
                    .filter(ServerPod::runs)
                    .isPresent(),
                status(pod, "conditions", "type", "Ready")
                    .filter(condition -> text(condition, "status").equals("True"))
                    .isPresent()))
        .orElse(new ServerPod(name, "", false, false, false));
  }

  /** A container that fails at each start also runs for moments. */
  private static boolean runs(JsonElement container) {
    return part(container, "state", "running").isPresent()
        && (text(container, "started").equals("true")
            || text(container, "restartCount").equals("0"));
  }

  private static Optional<JsonElement> status(
      JsonElement pod, String list, String key, String value) {
    return part(pod, "status", list).stream()
        .flatMap(entries -> entries.getAsJsonArray().asList().stream())
        .filter(entry -> text(entry, key).equals(value))
        .findAny();
  }
}
