package io.keelmq.client.cli.cluster;

import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.Console;
import io.keelmq.client.cli.base.ExitCodes;
import io.keelmq.common.BackupObjects.Report;
import io.keelmq.common.BackupRestorer.ArchiveUse;
import io.keelmq.common.BackupRestorer.Layout;
import io.keelmq.common.BackupRestorer.Member;
import io.keelmq.common.Json;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The cluster whose data folders a command creates: its options, and what is printed about it. A
 * command includes it as a picocli mixin. For one thread.
 */
final class NewCluster {
  private static final int ID_BYTES = 16;

  @Option(
      names = "--to",
      required = true,
      paramLabel = "FOLDER",
      description = "empty or new folder; gets a subfolder for each member")
  Path target;

  @Option(
      names = "--member",
      required = true,
      paramLabel = "NODE=RAFT,CLIENT",
      description =
          "name, Raft address and client address (host:port) of a member; a group has 1, 3 or 5")
  List<String> members;

  @Option(
      names = "--nodes",
      paramLabel = "GROUP=N1,N2,N3",
      description = "the 1, 3 or 5 members that get this broker group; default: all")
  Map<String, String> nodes = new TreeMap<>();

  @Option(
      names = "--without",
      paramLabel = "GROUP",
      description = "leave out this broker group: its messages are lost")
  Set<String> without = new TreeSet<>();

  @Mixin StoreOption store;

  @Option(
      names = "--allow-missing",
      description = "go on although archived messages are lost, or their store cannot be reached")
  boolean allowsMissing;

  /** The results of the archives' checks, by broker group. */
  private final Map<String, Report> archives = new TreeMap<>();

  private String id = "";

  static CliError noBrokerLibrary() {
    return new CliError(
        ExitCodes.PRECONDITION,
        "FAILED",
        "the broker library is missing: run bin/keelmq of a distribution");
  }

  /** Random, and the same in each call. */
  String id() {
    if (id.isEmpty()) {
      var random = new byte[ID_BYTES];
      new SecureRandom().nextBytes(random);
      id = HexFormat.of().formatHex(random);
    }
    return id;
  }

  Layout layout(Console console) {
    var placed = new TreeMap<String, List<String>>();
    nodes.forEach((group, names) -> placed.put(group, List.of(names.split(",", -1))));
    var archive =
        new ArchiveUse(
            store.access(console),
            allowsMissing,
            report -> archives.put(report.manifest().brokerGroup(), report));
    return new Layout(members(), placed, without, archive);
  }

  /** For a command that fails, and so prints no {@link #json}. */
  void printArchives(CliCommand command) {
    if (command.json() && !archives.isEmpty()) {
      command.out().line(withArchives(new Json()));
    }
    printArchivesAsText(command);
  }

  /** Prints nothing with {@code -o json}. */
  void printArchivesAsText(CliCommand command) {
    if (!command.json()) {
      Instant now = command.console().clock().instant();
      archives.forEach((group, report) ->
          BackupArchiveText.lines(report, now)
              .forEach(line -> command.out().line("group " + group + ": " + line)));
    }
  }

  private Json withArchives(Json object) {
    return archives.isEmpty()
        ? object
        : object.putObjects(
            "archives",
            archives.entrySet(),
            each -> BackupArchiveText.json(each.getValue()).put("broker_group", each.getKey()));
  }

  private List<Member> members() {
    return members.stream().map(NewCluster::member).toList();
  }

  private static Member member(String text) {
    String[] parts = text.split("[=,]", -1);
    if (parts.length != 3) {
      throw CliError.usage(
          "--member " + text + ": expected NODE=RAFT,CLIENT, e.g. n1=10.0.0.1:10911,10.0.0.1:8081");
    }
    return new Member(parts[0], parts[1], parts[2]);
  }

  Json json() {
    return withArchives(new Json().put("cluster_id", id()))
        .putObjects(
            "members",
            members(),
            member ->
                new Json()
                    .put("node", member.node())
                    .put("raft_address", member.raftAddress())
                    .put("client_address", member.clientAddress())
                    .put("data_dir", target.resolve(member.node()).toString()));
  }

  String text() {
    var text =
        new StringBuilder(
            "cluster " + id() + "; start its brokers with name servers of their own:");
    for (Member member : members()) {
      text.append(
          "\n  node=%s data.dir=%s raft.advertised=%s client.advertised=%s"
              .formatted(
                  member.node(),
                  target.resolve(member.node()),
                  member.raftAddress(),
                  member.clientAddress()));
    }
    if (!archives.isEmpty()) {
      text.append(
          "\nGive them the settings of the archive's store, and keep its old objects while `keelmq doctor` notes ARCHIVE_INHERITED.");
    }
    if (archives.values().stream().anyMatch(report -> !report.isWhole())) {
      text.append(
          "\nConsumers wait at the missing messages until the store has them, or you run `keelmq archive give-up`.");
    }
    return text.append(
            "\nThe time since its data was saved counts for retention only after it has run for a day."
                + "\n`keelmq doctor` names the messages that it will delete. To keep them, raise the"
                + " retention;\nto delete them at once, run `keelmq cluster confirm-time`.")
        .toString();
  }
}
