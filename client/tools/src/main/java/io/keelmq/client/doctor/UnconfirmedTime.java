package io.keelmq.client.doctor;

import io.keelmq.client.ClusterStatus;
import io.keelmq.common.Durations;
import io.keelmq.v1.ReplicaStatus;
import io.keelmq.v1.SkippedTime;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Time that a broker group has skipped, and that does not count for deletion by age yet. */
public record UnconfirmedTime(String brokerGroup, SkippedTime skipped) {

  /** As the leaders report it. */
  public static List<UnconfirmedTime> of(ClusterStatus status) {
    return status.groups().stream()
        .flatMap(group ->
            group.replicas().stream()
                .flatMap(replica -> replica.status().stream())
                .filter(ReplicaStatus::hasSkippedTime)
                .limit(1)
                .map(leader ->
                    new UnconfirmedTime(group.route().getBrokerGroup(), leader.getSkippedTime())))
        .toList();
  }

  /** The messages that these times delete, such as {@code at least 1,200 messages}. */
  public static String count(List<UnconfirmedTime> times) {
    long messages = times.stream().mapToLong(time -> time.skipped.getMessages()).sum();
    return String.format(
        Locale.ROOT,
        "%s%,d %s",
        times.stream().anyMatch(time -> time.skipped.getIncomplete()) ? "at least " : "",
        messages,
        messages == 1 ? "message" : "messages");
  }

  /** Whether messages are deleted when it counts, as far as that is known. */
  public boolean deletesMessages() {
    return skipped.getMessages() > 0 || skipped.getIncomplete();
  }

  /** A sentence whose subject is the broker group. */
  public String text() {
    return "has skipped %s, which counts for retention from %s on: %s"
        .formatted(
            Durations.text(Duration.ofMillis(skipped.getMillis())),
            Instant.ofEpochMilli(skipped.getCountsAtMillis()).truncatedTo(ChronoUnit.SECONDS),
            deletesMessages() ? "that deletes " + messages() : "that deletes no message so far");
  }

  private String messages() {
    String topics =
        skipped.getTopicsList().stream()
            .map(loss ->
                String.format(Locale.ROOT, "%,d of %s", loss.getMessages(), loss.getTopic()))
            .collect(Collectors.joining(", "));
    return count(List.of(this)) + (topics.isEmpty() ? "" : " (" + topics + ")");
  }
}
