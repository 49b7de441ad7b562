package io.keelmq.client.cli.cluster;

import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.ExitCodes;
import io.keelmq.common.BackupRestorer.Layout;
import io.keelmq.common.BackupRestorer.Member;
import io.keelmq.common.Json;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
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

  Layout layout() {
    var placed = new TreeMap<String, List<String>>();
    nodes.forEach((group, names) -> placed.put(group, List.of(names.split(",", -1))));
    return new Layout(members.stream().map(NewCluster::member).toList(), placed, without);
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
    return new Json()
        .put("cluster_id", id())
        .putObjects(
            "members",
            layout().members(),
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
    for (Member member : layout().members()) {
      text.append(
          "\n  node=%s data.dir=%s raft.advertised=%s client.advertised=%s"
              .formatted(
                  member.node(),
                  target.resolve(member.node()),
                  member.raftAddress(),
                  member.clientAddress()));
    }
    return text.append(
            "\nThe time since its data was saved counts for retention only after it has run for a day."
                + "\n`keelmq doctor` names the messages that it will delete. To keep them, raise the"
                + " retention;\nto delete them at once, run `keelmq cluster confirm-time`.")
        .toString();
  }
}
