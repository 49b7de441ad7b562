package io.keelmq.client.cli.cluster;

import io.keelmq.client.Admin;
import io.keelmq.client.ClusterStatus.GroupState;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.Confirmation;
import io.keelmq.client.cli.base.ExitCodes;
import io.keelmq.client.cli.base.ParentCommand;
import io.keelmq.client.cli.base.ProgressLine;
import io.keelmq.client.cli.base.Table;
import io.keelmq.client.doctor.LossText;
import io.keelmq.common.Json;
import io.keelmq.common.Sizes;
import io.keelmq.v1.BrokerGroup;
import io.keelmq.v1.ClaimArchiveRequest;
import io.keelmq.v1.ClaimArchiveResponse;
import io.keelmq.v1.GiveUpMessagesRequest;
import io.keelmq.v1.Loss;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaStatus;
import io.keelmq.v1.VerifyArchiveRequest;
import io.keelmq.v1.VerifyArchiveResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code keelmq archive}. */
@Command(
    name = "archive",
    description = "Looks after the objects with old messages.",
    subcommands = {
      ArchiveCommand.ListAll.class,
      ArchiveCommand.Verify.class,
      ArchiveCommand.GiveUp.class,
      ArchiveCommand.Claim.class,
    })
public final class ArchiveCommand extends ParentCommand {

  /** A call reads at least one whole object. */
  private static final Duration CALL_TIME = Duration.ofHours(1);

  abstract static class OfGroups extends CliCommand {
    @Option(
        names = "--group",
        paramLabel = "GROUP",
        defaultValue = "",
        description = "only this broker group; default: all")
    String brokerGroup;

    /** One for each group. The catalogue also knows a group whose brokers are all down. */
    List<ReplicaStatus> replicas(String node) {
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
      List<ReplicaStatus> replicas =
          groups.stream().map(name -> replica(running, name, node)).toList();
      if (replicas.stream().noneMatch(ReplicaStatus::hasArchive)) {
        throw CliError.precondition("there is no archive: the brokers have no archive.url");
      }
      return replicas;
    }

    List<ReplicaStatus> leaders() {
      List<ReplicaStatus> replicas = replicas("");
      for (ReplicaStatus replica : replicas) {
        if (replica.getRole() != ReplicaRole.LEADER) {
          throw CliError.noLeader(
              "group %s has no leader: see `keelmq doctor`".formatted(replica.getBrokerGroup()));
        }
      }
      return replicas;
    }

    /** Verifies all objects, and returns those with a problem. */
    Verified verify(ReplicaStatus replica, boolean indexOnly) {
      var objects = new AtomicLong();
      var bytes = new AtomicLong();
      var damaged = new ArrayList<VerifyArchiveResponse.Object>();
      long all = replica.getArchive().getObjects();
      var progress =
          ProgressLine.start(
              console(),
              () -> "group %s: %s of %d objects".formatted(replica.getBrokerGroup(), objects, all));
      try (progress) {
        visit(
            admin().withTimeout(CALL_TIME),
            replica,
            VerifyArchiveRequest.newBuilder().setIndexOnly(indexOnly),
            object -> {
              objects.incrementAndGet();
              bytes.addAndGet(object.getStoredBytes());
              if (!object.getProblem().isEmpty()) {
                damaged.add(object);
                progress.without(() -> describe(object));
              }
            });
      }
      return new Verified(objects.get(), bytes.get(), damaged);
    }

    private void describe(VerifyArchiveResponse.Object object) {
      printStep(Table.printable(object.getProblem()));
      Loss loss = object.getLoss();
      if (loss.getMessages() == 0) {
        printStep("  none of its messages is lost, and the leader writes it again");
        return;
      }
      printStep(
          loss.getUnansweredCount() == 0
              ? "  no replica has these messages:"
              : "  %s could not be asked, and no other replica has these messages:"
                  .formatted(String.join(", ", loss.getUnansweredList())));
      LossText.lines(loss).forEach(line -> printStep("    " + Table.printable(line)));
    }

    private ReplicaStatus replica(List<GroupState> running, String group, String node) {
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

  record Verified(long objects, long bytes, List<VerifyArchiveResponse.Object> damaged) {
    long lostMessages() {
      return damaged.stream().mapToLong(object -> object.getLoss().getMessages()).sum();
    }
  }

  /** A command that any replica can serve. */
  abstract static class AtNode extends OfGroups {
    @Option(
        names = "--node",
        paramLabel = "NODE",
        defaultValue = "",
        description = "broker that does the work; default: the leader")
    String node;
  }

  @Command(name = "list", description = "Lists the objects that have messages.")
  static final class ListAll extends AtNode {
    @Override
    protected void run() {
      var table = new Table("GROUP", "OBJECT", "SIZE", "MESSAGES_SIZE");
      for (ReplicaStatus replica : replicas(node)) {
        visit(
            admin(),
            replica,
            VerifyArchiveRequest.newBuilder().setListOnly(true),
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
  static final class Verify extends AtNode {
    @Override
    protected void run() {
      replicas(node).forEach(replica -> print(replica, verify(replica, false)));
    }

    private void print(ReplicaStatus replica, Verified found) {
      if (!found.damaged().isEmpty()) {
        exitWith(ExitCodes.FAILED);
      }
      printResult(
          new Json()
              .put("broker_group", replica.getBrokerGroup())
              .put("node", replica.getNode())
              .put("objects", found.objects())
              .put("bytes", found.bytes())
              .put("sound", found.damaged().isEmpty())
              .putObjects(
                  "damaged",
                  found.damaged(),
                  one ->
                      lossOf(one.getName(), one.getLoss())
                          .put("problem", one.getProblem())
                          .putTexts("unanswered", one.getLoss().getUnansweredList())),
          "group %s: verified %d objects with %s; %s%s"
              .formatted(
                  replica.getBrokerGroup(),
                  found.objects(),
                  Sizes.text(found.bytes()),
                  found.damaged().isEmpty()
                      ? "all are sound"
                      : found.damaged().size() + " damaged or missing",
                  found.lostMessages() == 0
                      ? ""
                      : ". Restore them in the store, or run `keelmq archive give-up` to give up their %d lost messages"
                          .formatted(found.lostMessages())));
    }
  }

  @Command(
      name = "give-up",
      description =
          "Deletes the messages that neither the store nor a replica has. Consumer groups count them as missed, and go on.")
  static final class GiveUp extends OfGroups {
    @Mixin Confirmation confirmation;

    @Override
    protected void run() {
      var found = new LinkedHashMap<ReplicaStatus, Verified>();
      leaders().forEach(leader -> found.put(leader, verify(leader, true)));
      long messages = found.values().stream().mapToLong(Verified::lostMessages).sum();
      if (messages == 0) {
        printStep(
            "nothing was given up: the indexes of the objects show no lost message. `keelmq archive verify` reads every byte");
        return;
      }
      confirmation.ask("gives up these %d messages for good".formatted(messages));
      found.forEach((leader, verified) ->
          verified.damaged().stream()
              .filter(object -> object.getLoss().getMessages() > 0)
              .forEach(object -> giveUp(leader, object)));
    }

    private void giveUp(ReplicaStatus leader, VerifyArchiveResponse.Object object) {
      var request =
          GiveUpMessagesRequest.newBuilder()
              .setName(object.getName())
              .setMessages(object.getLoss().getMessages())
              .build();
      Loss loss =
          admin()
              .withTimeout(CALL_TIME)
              .giveUpMessages(leader.getBrokerGroup(), leader.getClientAddress(), request)
              .getLoss();
      printResult(
          lossOf(object.getName(), loss).put("broker_group", leader.getBrokerGroup()),
          "group %s: gave up %d messages of %s"
              .formatted(
                  leader.getBrokerGroup(), loss.getMessages(), Table.printable(object.getName())));
    }
  }

  @Command(
      name = "claim",
      description =
          "Declares that the store's folders belong to this cluster, after another cluster has written there.")
  static final class Claim extends OfGroups {
    @Option(
        names = "--new-store",
        description = "also accepts a store without the marker, because the old one is lost")
    boolean newStore;

    @Mixin Confirmation confirmation;

    @Override
    protected void run() {
      List<ReplicaStatus> leaders = leaders();
      confirmation.ask(
          newStore
              ? "lets the cluster write to %s even if that is not its store"
                  .formatted(leaders.getFirst().getArchive().getUrl())
              : "lets the cluster delete objects that a copy of it may need");
      var request = ClaimArchiveRequest.newBuilder().setNewStore(newStore).build();
      for (ReplicaStatus leader : leaders) {
        ClaimArchiveResponse claimed =
            admin()
                .withTimeout(CALL_TIME)
                .claimArchive(leader.getBrokerGroup(), leader.getClientAddress(), request);
        printResult(
            new Json()
                .put("broker_group", leader.getBrokerGroup())
                .put("wrote_marker", claimed.getWroteMarker())
                .put("was_contested", claimed.getWasContested()),
            "group %s: %s".formatted(leader.getBrokerGroup(), text(claimed)));
      }
    }

    private static String text(ClaimArchiveResponse claimed) {
      if (claimed.getWroteMarker()) {
        return "wrote its marker into the store. `keelmq archive verify` lists what is missing there";
      }
      return claimed.getWasContested()
          ? "deletes unneeded objects again, unless another cluster still writes to its folder"
          : "owns its folder already";
    }
  }

  private static Json lossOf(String name, Loss loss) {
    return new Json()
        .put("name", name)
        .put("lost_messages", loss.getMessages())
        .putObjects("lost", loss.getRangesList(), LossText::json);
  }

  private static void visit(
      Admin admin,
      ReplicaStatus replica,
      VerifyArchiveRequest.Builder request,
      Consumer<VerifyArchiveResponse.Object> visitor) {
    do {
      VerifyArchiveResponse part =
          admin.verifyArchive(
              replica.getBrokerGroup(), replica.getClientAddress(), request.build());
      part.getObjectsList().forEach(visitor);
      request.setFromIndex(part.getNextIndex());
    } while (request.getFromIndex() != 0);
  }
}
