package io.keelmq.client.cli.cluster;

import io.keelmq.client.ClusterStatus;
import io.keelmq.client.Unavailable;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.Confirmation;
import io.keelmq.client.doctor.UnconfirmedTime;
import io.keelmq.common.Json;
import io.keelmq.v1.Code;
import io.keelmq.v1.ReplicaRole;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code keelmq cluster confirm-time}. */
@Command(
    name = "confirm-time",
    description =
        "Lets the time that the cluster has skipped at a restore or a long outage count for"
            + " retention now, instead of after a day.")
final class ConfirmTimeCommand extends CliCommand {

  @Mixin Confirmation confirmation;

  @Override
  protected void run() {

    ClusterStatus status = admin().clusterStatus();
    status.groups().forEach(ConfirmTimeCommand::requireLeader);
    List<UnconfirmedTime> times = UnconfirmedTime.of(status);
    if (!json()) {
      times.forEach(time -> out().line("group " + time.brokerGroup() + " " + time.text()));
    }
    if (times.stream().anyMatch(UnconfirmedTime::deletesMessages)) {
      confirmation.ask("deletes " + UnconfirmedTime.count(times));
    }
    times.forEach(time -> admin().confirmTime(time.brokerGroup()));
    printResult(
        new Json().putObjects("groups", times, ConfirmTimeCommand::json),
        times.isEmpty()
            ? "no skipped time waits for a confirmation"
            : times.stream()
                .map(UnconfirmedTime::brokerGroup)
                .collect(Collectors.joining(", ", "confirmed the time of ", "")));
  }

  /** Only a leader reports skipped time. */
  private static void requireLeader(ClusterStatus.GroupState group) {
    if (group.replicas().stream()
        .flatMap(replica -> replica.status().stream())
        .noneMatch(status -> status.getRole() == ReplicaRole.LEADER)) {
      throw new Unavailable(
          Code.NO_LEADER,
          "the leader of broker group %s does not answer: nothing was confirmed"
              .formatted(group.route().getBrokerGroup()));
    }
  }

  private static Json json(UnconfirmedTime time) {
    return new Json()
        .put("broker_group", time.brokerGroup())
        .put("skipped_seconds", time.skipped().getMillis() / 1_000)
        .put("messages", time.skipped().getMessages())
        .put("incomplete", time.skipped().getIncomplete())
        .putObjects(
            "topics",
            time.skipped().getTopicsList(),
            loss -> new Json().put("topic", loss.getTopic()).put("messages", loss.getMessages()));
  }
}
