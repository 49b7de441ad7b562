package io.keelmq.client.cli.cluster;

import io.keelmq.client.Admin;
import io.keelmq.client.ClusterStatus.GroupState;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.ExitCodes;
import io.keelmq.client.cli.base.ParentCommand;
import io.keelmq.client.cli.base.ProgressLine;
import io.keelmq.client.cli.base.Table;
import io.keelmq.common.Json;
import io.keelmq.common.Sizes;
import io.keelmq.v1.BrokerGroup;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaStatus;
import io.keelmq.v1.VerifyArchiveRequest;
import io.keelmq.v1.VerifyArchiveResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code keelmq archive}. */
@Command(
    name = "archive",
    description = "Lists and verifies the objects with old messages.",
    subcommands = {ArchiveCommand.ListAll.class, ArchiveCommand.Verify.class})
public final class ArchiveCommand extends ParentCommand {

  abstract static class OfGroups extends CliCommand {
    @Option(
        names = "--group",
        paramLabel = "GROUP",
        defaultValue = "",
        description = "only this broker group; default: all")
    String brokerGroup;

    @Option(
        names = "--node",
        paramLabel = "NODE",
        defaultValue = "",
        description = "broker that does the work; default: the leader")
    String node;

    /** One for each group. The catalogue also knows a group whose brokers are all down. */
    List<ReplicaStatus> replicas() {
      List<String> groups =
          topology().list().stream()
              .filter(group -> !group.getRemoved())
              .map(BrokerGroup::getBrokerGroup)
              .filter(name -> brokerGroup.isEmpty() || name.equals(brokerGroup))
              .toList();
      if (groups.isEmpty()) {
        throw CliError.usage(
            "there is no broker group %s: `keelmq cluster status` lists the groups"
                .formatted(brokerGroup));
      }
      List<GroupState> running = topology().status().groups();
      List<ReplicaStatus> replicas = groups.stream().map(name -> replica(running, name)).toList();
      if (replicas.stream().noneMatch(ReplicaStatus::hasArchive)) {
        throw CliError.precondition("there is no archive: the brokers have no archive.url");
      }
      return replicas;
    }

    private ReplicaStatus replica(List<GroupState> running, String group) {
      return running.stream()
          .flatMap(state -> state.replicas().stream())
          .flatMap(replica -> replica.status().stream())
          .filter(status -> status.getBrokerGroup().equals(group) && status.getReady())
          .filter(status -> node.isEmpty() || status.getNode().equals(node))
          .max(Comparator.comparing(status -> status.getRole() == ReplicaRole.LEADER))
          .orElseThrow(() ->
              CliError.noLeader(
                  "no replica%s of group %s is ready: see `keelmq doctor`"
                      .formatted(node.isEmpty() ? "" : " " + node, group)));
    }
  }

  @Command(name = "list", description = "Lists the objects that have messages.")
  static final class ListAll extends OfGroups {
    @Override
    protected void run() {
      var table = new Table("GROUP", "OBJECT", "SIZE", "MESSAGES_SIZE");
      for (ReplicaStatus replica : replicas()) {
        visit(
            admin(),
            replica,
            true,
            object ->
                table
                    .row(
                        replica.getBrokerGroup(),
                        object.getName(),
                        Sizes.text(object.getStoredBytes()),
                        Sizes.text(object.getBodyBytes()))
                    .orJson(
                        new Json()
                            .put("broker_group", replica.getBrokerGroup())
                            .put("name", object.getName())
                            .put("bytes", object.getStoredBytes())
                            .put("body_bytes", object.getBodyBytes())
                            .put("from_index", object.getFromIndex())
                            .put("to_index", object.getToIndex())
                            .put("inherited", object.getInherited())));
      }
      printRows(table);
    }
  }

  @Command(
      name = "verify",
      description = "Reads every object, and checks that it has all messages that it should have.")
  static final class Verify extends OfGroups {
    /** A call reads at least one whole object. */
    private static final Duration CALL_TIME = Duration.ofHours(1);

    @Override
    protected void run() {
      replicas().forEach(this::verify);
    }

    private void verify(ReplicaStatus replica) {
      var objects = new AtomicLong();
      var bytes = new AtomicLong();
      var damaged = new ArrayList<VerifyArchiveResponse.Object>();
      String group = replica.getBrokerGroup();
      long all = replica.getArchive().getObjects();
      var progress =
          ProgressLine.start(
              console(), () -> "group %s: %s of %d objects".formatted(group, objects, all));
      try (progress) {
        visit(
            admin().withTimeout(CALL_TIME),
            replica,
            false,
            object -> {
              objects.incrementAndGet();
              bytes.addAndGet(object.getStoredBytes());
              if (!object.getProblem().isEmpty()) {
                damaged.add(object);
                exitWith(ExitCodes.FAILED);
                progress.without(() -> printStep(Table.printable(object.getProblem())));
              }
            });
      }
      printResult(
          new Json()
              .put("broker_group", group)
              .put("node", replica.getNode())
              .put("objects", objects.get())
              .put("bytes", bytes.get())
              .put("sound", damaged.isEmpty())
              .putObjects(
                  "damaged",
                  damaged,
                  one -> new Json().put("name", one.getName()).put("problem", one.getProblem())),
          "group %s: verified %s objects with %s; %s"
              .formatted(
                  group,
                  objects,
                  Sizes.text(bytes.get()),
                  damaged.isEmpty() ? "all are sound" : damaged.size() + " damaged or missing"));
    }
  }

  private static void visit(
      Admin admin,
      ReplicaStatus replica,
      boolean listOnly,
      Consumer<VerifyArchiveResponse.Object> visitor) {
    var request = VerifyArchiveRequest.newBuilder().setListOnly(listOnly);
    do {
      VerifyArchiveResponse part =
          admin.verifyArchive(
              replica.getBrokerGroup(), replica.getClientAddress(), request.build());
      part.getObjectsList().forEach(visitor);
      request.setFromIndex(part.getNextIndex());
    } while (request.getFromIndex() != 0);
  }
}
