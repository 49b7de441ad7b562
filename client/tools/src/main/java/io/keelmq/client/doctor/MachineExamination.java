package io.keelmq.client.doctor;

import com.google.errorprone.annotations.FormatMethod;
import io.keelmq.client.ClusterStatus.ReplicaState;
import io.keelmq.client.doctor.Finding.Kind;
import io.keelmq.v1.ReplicaStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Checks the clocks, disks and versions of the replicas' machines. Stateless. */
final class MachineExamination {

  /** One wrong clock has no effect, but the next one could make a majority. */
  static final double MAX_SKEW_MILLIS = 1_000;

  /** Each acknowledgement waits for an fsync on a majority. */
  static final double SLOW_FSYNC_MILLIS = 50;

  static final double LOW_DISK_BYTES = 10L << 30;
  static final double FULL_DISK_BYTES = 2L << 30;

  private static final double MIB = 1 << 20;

  private MachineExamination() {}

  static List<Finding> of(Observation observation) {
    var findings = new ArrayList<Finding>();
    for (ReplicaState replica : observation.replicas()) {
      String node = replica.route().getNode();
      observation.page(replica.route()).ifPresent(page -> examine(node, page, findings));
      notReported(observation, replica, findings);
    }
    clocks(observation, findings);
    versions(observation, findings);
    return findings;
  }

  private static void examine(String node, OpsPage page, List<Finding> findings) {
    page.fsyncMillis()
        .ifPresent(millis -> {
          if (millis >= SLOW_FSYNC_MILLIS) {
            findings.add(
                Finding.warning(
                    Kind.SLOW_FSYNC,
                    node,
                    text("the latest fsyncs of its log took about %.1f ms each", millis),
                    "put data.dir on a dedicated disk whose write cache survives a power loss"));
          }
        });
    if (page.diskRepairs() > 0) {
      findings.add(
          Finding.note(
              Kind.DISK_FAILED,
              node,
              text(
                  "has left and rejoined its group %d times since its broker started, because its disk was full or failed a read, write or fsync",
                  page.diskRepairs()),
              "look for \"leaves its group\" in its log; if the disk was not full and fails again, replace it"));
    }
    page.outOfMemory()
        .ifPresent(reason ->
            findings.add(
                Finding.warning(
                    Kind.OUT_OF_MEMORY,
                    node,
                    reason,
                    "raise memory=SIZE of its broker; the metric keelmq_memory_peak_bytes shows what uses it")));
    page.diskFreeBytes()
        .ifPresent(free -> {
          String found = text("its disk has %.0f MiB free", free / MIB);
          String action =
              "free or add disk space before the disk is full; delete topics or shorten their retention";
          if (free < FULL_DISK_BYTES) {
            findings.add(Finding.critical(Kind.LOW_DISK, node, found, action));
          } else if (free < LOW_DISK_BYTES) {
            findings.add(Finding.warning(Kind.LOW_DISK, node, found, action));
          }
        });
  }

  private static void notReported(
      Observation observation, ReplicaState replica, List<Finding> findings) {
    var missing = new ArrayList<String>();
    var page = observation.page(replica.route());
    if (page.filter(reported -> reported.skewMillis().isPresent()).isEmpty()) {
      missing.add("its clock");
    }
    if (page.filter(reported -> reported.fsyncMillis().isPresent()).isEmpty()) {
      missing.add("fsync time");
    }
    if (page.filter(reported -> reported.diskFreeBytes().isPresent()).isEmpty()) {
      missing.add("free disk space");
    }
    if (replica.reachable() && !missing.isEmpty()) {
      findings.add(
          Finding.note(
              Kind.NOT_TOLD,
              replica.route().getNode(),
              "does not report " + String.join(", ", missing),
              page.isPresent()
                  ? "check this manually; the metrics page of its version does not have it"
                  : reachOps(replica.route().getOpsAddress())));
    }
  }

  private static String reachOps(String address) {
    return address.isEmpty()
        ? "it advertises no ops port: set ops.listen, or check this manually"
        : "let this machine connect to its ops port, " + address + ", or check this manually";
  }

  private static void clocks(Observation observation, List<Finding> findings) {
    Map<String, Double> skews = new TreeMap<>();
    Set<String> outvoted = new TreeSet<>();
    for (ReplicaState replica : observation.replicas()) {
      observation
          .page(replica.route())
          .ifPresent(page ->
              page.skewMillis().ifPresent(millis -> skews.put(replica.route().getNode(), millis)));
    }
    // A clock that its own group has outvoted is wrong, whatever this machine's clock says.
    for (ReplicaState replica : observation.replicas()) {
      long error = replica.status().map(ReplicaStatus::getClockErrorMillis).orElse(0L);
      String node = replica.route().getNode();
      if (Math.abs(error) > MAX_SKEW_MILLIS && outvoted.add(node)) {
        findings.add(skewed(node, (double) error, "those of its broker group"));
      }
    }
    skews.keySet().removeAll(outvoted);
    double lowest = skews.values().stream().mapToDouble(Double::doubleValue).min().orElse(0);
    double highest = skews.values().stream().mapToDouble(Double::doubleValue).max().orElse(0);
    boolean together = highest - lowest <= MAX_SKEW_MILLIS;
    boolean allAreOff =
        skews.values().stream().allMatch(millis -> Math.abs(millis) > MAX_SKEW_MILLIS);
    if (skews.size() > 1 && together && allAreOff) {
      // The replicas agree, so this machine's clock is the wrong one.
      findings.add(skewed("this machine", -lowest, "the replicas'"));
      return;
    }
    skews.forEach((node, millis) -> {
      if (Math.abs(millis) > MAX_SKEW_MILLIS) {
        findings.add(skewed(node, millis, "this machine's"));
      }
    });
  }

  private static Finding skewed(String subject, double millis, String others) {
    return Finding.warning(
        Kind.CLOCK_SKEW,
        subject,
        text(
            "its clock is at least %.1f s %s %s",
            Math.abs(millis) / 1e3, millis > 0 ? "ahead of" : "behind", others),
        "synchronize its clock with NTP (chronyc tracking, timedatectl); delays follow the clocks of a majority");
  }

  private static void versions(Observation observation, List<Finding> findings) {
    Map<String, String> versions = new TreeMap<>();
    for (ReplicaState replica : observation.replicas()) {
      String version = replica.route().getSoftwareVersion();
      if (!version.isEmpty()) {
        versions.put(replica.route().getNode(), version);
      }
    }
    if (versions.values().stream().distinct().count() > 1) {
      findings.add(
          Finding.warning(
              Kind.VERSIONS_DIFFER,
              "cluster",
              "replicas run different versions: " + versions,
              "finish the upgrade: restart the older ones with the new version, one at a time, the leader last"));
    }
  }

  @FormatMethod
  private static String text(String format, Object... values) {
    return String.format(Locale.ROOT, format, values);
  }
}
