package io.keelmq.client.cli.cluster;

import io.keelmq.client.ClusterStatus.GroupState;
import io.keelmq.client.ClusterStatus.ReplicaState;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.Converters;
import io.keelmq.client.cli.base.ExitCodes;
import io.keelmq.client.cli.base.FailureMessages;
import io.keelmq.client.cli.base.ParentCommand;
import io.keelmq.client.cli.base.ProgressLine;
import io.keelmq.client.cli.base.Topology;
import io.keelmq.common.BackupManifest;
import io.keelmq.common.BackupRestorer;
import io.keelmq.common.BackupRestorer.Layout;
import io.keelmq.common.BackupRestorer.Member;
import io.keelmq.common.BackupSet;
import io.keelmq.common.Json;
import io.keelmq.common.Sizes;
import io.keelmq.v1.BrokerGroup;
import io.keelmq.v1.ReplicaRole;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code keelmq backup}. */
@Command(
    name = "backup",
    description = "Backs up a cluster to a folder, and creates a new cluster from a backup.",
    subcommands = {
      BackupCommand.Create.class,
      BackupCommand.Verify.class,
      BackupCommand.Restore.class,
    })
public final class BackupCommand extends ParentCommand {
  @Command(
      name = "create",
      description =
          "Copies a snapshot of each broker group to a folder, with everything acknowledged so far.")
  static final class Create extends CliCommand {
    /** Brokers below this feature level may not know the call that lists broker groups. */
    private static final int CATALOGUE_LEVEL = 4;

    @Parameters(paramLabel = "FOLDER", description = "empty or new folder")
    Path folder;

    @Option(
        names = "--node",
        paramLabel = "NODE",
        defaultValue = "",
        description = "replica that sends the snapshot; default: one that is not the leader")
    String node;

    @Option(
        names = "--group",
        paramLabel = "GROUP",
        defaultValue = "",
        description = "only this broker group; default: all")
    String brokerGroup;

    @Option(
        names = "--limit",
        paramLabel = "TIME",
        defaultValue = "6h",
        converter = Converters.Length.class,
        description = "time limit for the whole backup; default 6h")
    Duration limit;

    @Override
    public Integer call() {
      return withCluster(
          cluster -> {
            try {
              create(cluster.topology());
            } catch (IOException e) {
              throw failed("no backup was made", e);
            }
            return ExitCodes.OK;
          });
    }

    private void create(Topology cluster) throws IOException {
      List<GroupState> running = cluster.status().groups();
      // Name servers do not know a group whose brokers are all down, but the catalogue does.
      List<String> groups = brokerGroup.isEmpty() ? listed(cluster, running) : List.of(brokerGroup);
      // Fails before the first download if a group cannot be saved.
      List<String> sources = groups.stream().map(group -> source(running, group)).toList();
      if (groups.size() == 1) {
        print(folder, download(cluster, groups.get(0), sources.get(0), folder, limit));
      } else {
        createSet(cluster, groups);
      }
    }

    /** The groups of the cluster, the first group first. */
    private static List<String> listed(Topology cluster, List<GroupState> running) {
      boolean mayHaveCatalogue =
          running.stream()
              .flatMap(group -> group.replicas().stream())
              .flatMap(replica -> replica.status().stream())
              .anyMatch(status -> status.getReady() && status.getFeatureLevel() >= CATALOGUE_LEVEL);
      return running.size() == 1 && !mayHaveCatalogue
          ? List.of(running.get(0).route().getBrokerGroup())
          : listed(cluster);
    }

    private static List<String> listed(Topology cluster) {
      return cluster.list().stream()
          .filter(group -> !group.getLeaving() && !group.getRemoved())
          .map(BrokerGroup::getBrokerGroup)
          .toList();
    }

    private void createSet(Topology cluster, List<String> groups) throws IOException {
      BackupManifest.requireEmpty(folder);
      long beganNanos = System.nanoTime();
      var saved = new ArrayList<BackupManifest>();
      // The first group comes last, so that no group has a newer catalogue than it.
      for (int number = groups.size() - 1; number >= 0; number--) {
        String group = groups.get(number);
        String replica = source(cluster.status().groups(), group);
        Duration left = limit.minusNanos(System.nanoTime() - beganNanos);
        saved.add(0, download(cluster, group, replica, BackupSet.folder(folder, group), left));
      }
      if (!groups.containsAll(listed(cluster))) {
        throw new IOException(
            "a broker group was added meanwhile: run this again with an empty folder");
      }
      new BackupSet(saved.stream().map(BackupSet.Part::of).toList()).write(folder);
      for (BackupManifest manifest : saved) {
        print(BackupSet.folder(folder, manifest.brokerGroup()), manifest);
      }
    }

    private BackupManifest download(
        Topology cluster, String group, String replica, Path target, Duration left)
        throws IOException {
      var progress = ProgressLine.start(console(), () -> "group " + group + ": " + written(target));
      try (progress) {
        return cluster.backup(group, replica, target, left);
      }
    }

    /** The client address of the replica that is to send a group. */
    private String source(List<GroupState> running, String name) {
      GroupState group =
          running.stream()
              .filter(each -> each.route().getBrokerGroup().equals(name))
              .findFirst()
              .orElseThrow(
                  () ->
                      brokerGroup.isEmpty()
                          ? notReady("group " + name)
                          : CliError.usage(
                              "there is no broker group "
                                  + name
                                  + ": `keelmq cluster status` lists the groups"));
      return choose(group)
          .orElseThrow(() -> notReady(running.size() == 1 ? "the group" : "group " + name))
          .route()
          .getClientAddress();
    }

    private Optional<ReplicaState> choose(GroupState group) {
      // Prefers a follower, to spare the leader the load.
      return group.replicas().stream()
          .filter(replica -> replica.status().filter(reported -> reported.getReady()).isPresent())
          .filter(replica -> node.isEmpty() || replica.route().getNode().equals(node))
          .min(
              Comparator.comparing(
                  replica -> replica.status().orElseThrow().getRole() == ReplicaRole.LEADER));
    }

    private CliError notReady(String group) {
      return new CliError(
          ExitCodes.UNAVAILABLE,
          "NO_LEADER",
          "no replica%s of %s is ready: see `keelmq doctor`"
              .formatted(node.isEmpty() ? "" : " " + node, group));
    }

    private void print(Path backup, BackupManifest manifest) {
      if (json()) {
        out().line(BackupCommand.json(backup, manifest).toString());
      } else {
        out()
            .line(
                "group %s of cluster %s up to log entry %d, from %s: %d files, %.1f MB, in %s"
                    .formatted(
                        manifest.brokerGroup(),
                        manifest.clusterId(),
                        manifest.index(),
                        manifest.node(),
                        manifest.files().size(),
                        manifest.bytes() / 1e6,
                        backup));
      }
    }
  }

  @Command(
      name = "verify",
      description = "Reads every byte of a backup and compares it with its manifest.")
  static final class Verify extends CliCommand {
    @Parameters(paramLabel = "FOLDER", description = "of a backup")
    Path folder;

    @Override
    public Integer call() {
      try {
        boolean sound = true;
        for (Path backup : BackupSet.folders(folder)) {
          sound &= verify(backup);
        }
        return sound ? ExitCodes.OK : ExitCodes.FAILED;
      } catch (IOException e) {
        throw failed("the backup cannot be used", e);
      }
    }

    private boolean verify(Path backup) throws IOException {
      BackupManifest manifest = BackupManifest.read(backup);
      var checked = new AtomicLong();
      List<String> flaws;
      var progress =
          ProgressLine.start(
              console(),
              () ->
                  "group %s: %s of %s checked"
                      .formatted(
                          manifest.brokerGroup(),
                          Sizes.text(checked.get()),
                          Sizes.text(manifest.bytes())));
      try (progress) {
        flaws = manifest.flaws(backup, checked::addAndGet);
      }
      if (json()) {
        out()
            .line(
                BackupCommand.json(backup, manifest)
                    .put("sound", flaws.isEmpty())
                    .putTexts("flaws", flaws)
                    .toString());
      } else {
        String prefix = backup.equals(folder) ? "" : "group " + manifest.brokerGroup() + ": ";
        flaws.forEach(flaw -> out().line(prefix + flaw));
        out()
            .line(
                String.format(
                    Locale.ROOT,
                    "%s%d files, %.1f MB: %s",
                    prefix,
                    manifest.files().size(),
                    manifest.bytes() / 1e6,
                    flaws.isEmpty() ? "sound" : flaws.size() + " do not match the manifest"));
      }
      return flaws.isEmpty();
    }
  }

  @Command(
      name = "restore",
      description = "Creates data folders from a backup, for the brokers of a new cluster.")
  static final class Restore extends CliCommand {
    private static final int CLUSTER_ID_BYTES = 16;

    @Parameters(
        paramLabel = "FOLDER",
        arity = "1..*",
        description = "of a backup, or one for each broker group")
    List<Path> folders;

    @Option(
        names = "--to",
        converter = Converters.File.class,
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
        description = "do not restore this broker group: its messages are lost")
    Set<String> without = new TreeSet<>();

    @Override
    public Integer call() {
      BackupRestorer restorer =
          BackupRestorer.find()
              .orElseThrow(
                  () ->
                      new CliError(
                          ExitCodes.PRECONDITION,
                          "FAILED",
                          "the broker library is missing: run bin/keelmq of a distribution"));
      var parsed = new ArrayList<Member>();
      members.forEach(text -> parsed.add(member(text)));
      var placed = new TreeMap<String, List<String>>();
      nodes.forEach((group, names) -> placed.put(group, List.of(names.split(",", -1))));
      var random = new byte[CLUSTER_ID_BYTES];
      new SecureRandom().nextBytes(random);
      String clusterId = HexFormat.of().formatHex(random);
      var progress = ProgressLine.start(console(), () -> "restoring: " + written(target));
      try (progress) {
        restorer.restore(folders, target, clusterId, new Layout(parsed, placed, without));
      } catch (IllegalArgumentException e) {
        throw CliError.usage(FailureMessages.oneLine(e.getMessage()));
      } catch (IOException e) {
        throw failed("nothing was restored", e);
      }
      print(clusterId, parsed);
      return ExitCodes.OK;
    }

    private static Member member(String text) {
      String[] parts = text.split("[=,]", -1);
      if (parts.length != 3) {
        throw CliError.usage(
            "--member "
                + text
                + ": expected NODE=RAFT,CLIENT, e.g. n1=10.0.0.1:10911,10.0.0.1:8081");
      }
      return new Member(parts[0], parts[1], parts[2]);
    }

    private void print(String clusterId, List<Member> restored) {
      if (json()) {
        out()
            .line(
                new Json()
                    .put("cluster_id", clusterId)
                    .putObjects(
                        "members",
                        restored.stream()
                            .map(
                                member ->
                                    new Json()
                                        .put("node", member.node())
                                        .put("raft_address", member.raftAddress())
                                        .put("client_address", member.clientAddress())
                                        .put("data_dir", target.resolve(member.node()).toString()))
                            .toList())
                    .toString());
        return;
      }
      out().line("cluster " + clusterId + "; start its brokers with name servers of their own:");
      restored.forEach(
          member ->
              out()
                  .line(
                      "  node=%s data.dir=%s raft.advertised=%s client.advertised=%s"
                          .formatted(
                              member.node(),
                              target.resolve(member.node()),
                              member.raftAddress(),
                              member.clientAddress())));
    }
  }

  private static Json json(Path folder, BackupManifest manifest) {
    return new Json()
        .put("folder", folder.toString())
        .put("cluster_id", manifest.clusterId())
        .put("broker_group", manifest.brokerGroup())
        .put("node", manifest.node())
        .put("index", manifest.index())
        .put("files", manifest.files().size())
        .put("bytes", manifest.bytes());
  }

  /** The size of the files in a folder that is being filled. */
  private static String written(Path folder) {
    try (Stream<Path> files = Files.walk(folder)) {
      return Sizes.text(files.map(Path::toFile).filter(File::isFile).mapToLong(File::length).sum())
          + " written";
    } catch (IOException | UncheckedIOException e) {
      // The folder does not exist yet, or a file was just renamed.
      return "working";
    }
  }

  private static CliError failed(String what, IOException why) {
    return new CliError(
        ExitCodes.FAILED,
        "FAILED",
        what
            + ": "
            + FailureMessages.oneLine(why.getMessage() == null ? why.toString() : why.getMessage()),
        why);
  }
}
