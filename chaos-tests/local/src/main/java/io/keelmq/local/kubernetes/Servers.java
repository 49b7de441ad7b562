package io.keelmq.local.kubernetes;

import static io.keelmq.local.kubernetes.ApiServer.text;

import com.google.gson.JsonElement;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The StatefulSet of the brokers, or that of the name servers.
 *
 * <p>Kubernetes' own rolling update stops a pod even while another one is down. So the StatefulSet
 * leaves updates to this class, which evicts the pods as a drain does. The disruption budget then
 * admits one of them at a time, whether an update or a drain asks.
 *
 * <p>It keeps no state, so another run continues after a failure. For one thread.
 */
final class Servers {

  private final ApiServer api;
  private final String name;
  private final Consumer<String> log;

  Servers(ApiServer api, String name, Consumer<String> log) {
    this.api = api;
    this.name = name;
    this.log = log;
  }

  /**
   * Deletes the outdated pods whose server does not run. They do not serve, and the budget would
   * keep them if a wrong setting has stopped a majority.
   */
  void replaceStopped() throws IOException {
    for (ServerPod pod : pods()) {
      if (pod.outdated() && !pod.runs()) {
        api.change("DELETE", "pods/" + pod.name(), onlyIfSame(pod));
        log.accept("replacing " + pod.name() + ", which does not run");
      }
    }
  }

  /** Evicts an outdated pod if all others are ready. Returns whether the update is complete. */
  boolean continueUpdate() throws IOException {
    replaceStopped();
    List<ServerPod> pods = pods();
    List<String> unready = pods.stream().filter(pod -> !pod.ready()).map(ServerPod::name).toList();
    Optional<ServerPod> next =
        pods.stream()
            .filter(pod -> pod.outdated() && unready.stream().allMatch(pod.name()::equals))
            .findFirst();
    if (next.isPresent()) {
      evict(next.get());
    } else if (!unready.isEmpty()) {
      log.accept("waiting for " + String.join(", ", unready) + " to become ready");
    }
    return next.isEmpty() && unready.isEmpty();
  }

  private void evict(ServerPod pod) throws IOException {
    api.change(
        "POST",
        "pods/" + pod.name() + "/eviction",
        """
        {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "%s"},
         "deleteOptions": %s}\
        """
            .formatted(pod.name(), onlyIfSame(pod)));
    log.accept("restarting " + pod.name());
  }

  List<ServerPod> pods() throws IOException {
    JsonElement set = api.get("statefulsets/" + name);
    if (!text(set, "status", "observedGeneration").equals(text(set, "metadata", "generation"))) {
      throw new IOException("Kubernetes has not read the new StatefulSet " + name + " yet");
    }
    String revision = text(set, "status", "updateRevision");
    var pods = new ArrayList<ServerPod>();
    for (int number = 0; number < Integer.parseInt(text(set, "spec", "replicas")); number++) {
      String pod = name + "-" + number;
      pods.add(ServerPod.of(pod, api.find("pods/" + pod), revision));
    }
    return pods;
  }

  /** A pod's successor has the same name. */
  private static String onlyIfSame(ServerPod pod) {
    return "{\"preconditions\": {\"uid\": \"%s\"}}".formatted(pod.uid());
  }
}
