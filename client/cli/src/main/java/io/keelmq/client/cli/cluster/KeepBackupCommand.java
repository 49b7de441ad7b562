package io.keelmq.client.cli.cluster;

import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.MessageWriter;
import io.keelmq.common.BackupArchive;
import io.keelmq.common.BackupManifest;
import io.keelmq.common.BackupSet;
import io.keelmq.common.Json;
import io.keelmq.v1.BrokerGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code keelmq backup keep}. */
@Command(
    name = "keep",
    description =
        "Changes how long the cluster keeps the objects of the archive that a backup needs.")
final class KeepBackupCommand extends CliCommand {

  @Parameters(paramLabel = "FOLDER", arity = "0..1", description = "of a backup")
  Optional<Path> folder = Optional.empty();

  @Option(
      names = "--until",
      paramLabel = "TIME",
      description = "the new date, or the time until then, such as 30d")
  Optional<String> until = Optional.empty();

  @Option(names = "--release", description = "let the objects go, before you delete the backup")
  boolean releases;

  @Option(
      names = "--id",
      paramLabel = "ID",
      description =
          "with --release, in place of a folder that is gone: the id that `backup create` has printed")
  Optional<String> id = Optional.empty();

  @Override
  protected void run() {
    if (until.isPresent() == releases
        || folder.isPresent() == id.isPresent()
        || (id.isPresent() && !releases)) {
      throw CliError.usage("expected FOLDER with --until or --release, or --id with --release");
    }
    Instant date =
        until
            .map(text -> BackupHold.until("--until", text, console().clock()))
            .orElse(Instant.EPOCH);
    if (id.isPresent()) {
      List<BrokerGroup> groups = topology().list();
      groups.forEach(group -> hold(id.get(), group, groups).change(date, group.getRemoved()));
      printResult(
          new Json().put("hold", id.get()).putNull("kept_until"),
          "the cluster keeps no objects for " + id.get());
      return;
    }
    try {
      for (Path part : BackupSet.folders(folder.orElseThrow())) {
        change(part, BackupManifest.read(part), date);
      }
    } catch (IOException e) {
      throw BackupCommand.failed("the manifest cannot be read or changed", e);
    }
  }

  private void change(Path part, BackupManifest manifest, Instant date) throws IOException {
    Optional<BackupArchive> held =
        manifest.archive().filter(archive -> !archive.holdId().isEmpty());
    String name = manifest.brokerGroup();
    if (held.isEmpty() && !releases && !manifest.containsObjects()) {
      throw CliError.precondition(
          "group %s has never kept objects for this backup, so it has no date to change"
              .formatted(name));
    }
    BackupManifest changed = manifest;
    if (held.isPresent()) {
      changed = manifest.with(held.get().keptUntil(date.toEpochMilli()), List.of());
      changeHold(manifest, held.get(), date);
      changed.write(part);
    }
    printResult(
        new Json()
            .put("folder", part.toString())
            .put("broker_group", name)
            .put("kept_until", BackupArchiveText.wholeUntil(changed).map(MessageWriter::time)),
        manifest.containsObjects()
            ? "group " + name + ": the backup contains its objects"
            : "group "
                + name
                + ": the objects "
                + BackupArchiveText.date(changed, console().clock().instant()));
  }

  private void changeHold(BackupManifest manifest, BackupArchive held, Instant date) {
    List<BrokerGroup> groups = topology().list();
    boolean isSource =
        topology().status().groups().stream()
            .anyMatch(group -> group.route().getClusterId().equals(manifest.clusterId()));
    BrokerGroup group =
        groups.stream()
            .filter(each -> isSource && each.getBrokerGroup().equals(manifest.brokerGroup()))
            .findFirst()
            .orElseThrow(() ->
                CliError.precondition(
                    "this is a backup of another cluster, %s: only that one keeps its objects"
                        .formatted(manifest.clusterId())));
    // A group that runs refuses this by itself.
    if (!releases && group.getRemoved() && held.keptUntilMillis() <= console().clock().millis()) {
      throw CliError.precondition(
          "group %s was removed, and its objects may be gone: the backup's date has passed, or it was released"
              .formatted(group.getBrokerGroup()));
    }
    hold(held.holdId(), group, groups).change(date, group.getRemoved());
  }

  private BackupHold hold(String holdId, BrokerGroup group, List<BrokerGroup> groups) {
    return new BackupHold(
        topology(), holdId, group.getBrokerGroup(), groups.getFirst().getBrokerGroup());
  }
}
