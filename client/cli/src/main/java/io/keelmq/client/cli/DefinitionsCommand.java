package io.keelmq.client.cli;

import io.keelmq.client.KeelException;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.Confirmation;
import io.keelmq.client.cli.base.ExitCodes;
import io.keelmq.client.cli.base.ParentCommand;
import io.keelmq.client.cli.base.ProgressLine;
import io.keelmq.client.cli.base.Session;
import io.keelmq.client.cli.base.Table;
import io.keelmq.client.definitions.Definitions;
import io.keelmq.client.definitions.DefinitionsFile;
import io.keelmq.client.definitions.Plan;
import io.keelmq.common.ConfigurationException;
import io.keelmq.common.Json;
import io.keelmq.common.TextFile;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code keelmq definitions}. */
@Command(
    name = "definitions",
    description =
        "Exports topics, consumer groups, users, rules and quotas, and applies such a file.",
    subcommands = {DefinitionsCommand.Export.class, DefinitionsCommand.Apply.class})
final class DefinitionsCommand extends ParentCommand {
  @Command(
      name = "export",
      description = "Prints the definitions, one JSON object a line, without secrets.")
  static final class Export extends CliCommand {
    @Override
    protected void run() {
      Definitions.Export export = of(cluster()).export();
      export.lines().forEach(out()::line);
      out().flush();
      export.warnings().forEach(this::warn);
    }
  }

  @Command(
      name = "apply",
      description =
          "Creates and changes what a file defines. Deletes nothing, and is safe to repeat.")
  static final class Apply extends CliCommand {
    private static final long MAX_FILE_BYTES = 16 << 20;

    @Parameters(paramLabel = "FILE", description = "as `definitions export` prints it")
    Path file;

    @Option(names = "--dry-run", description = "only print the changes")
    boolean dryRun;

    @Mixin Confirmation confirmation;

    @Override
    protected void run() {
      DefinitionsFile parsed =
          checked(
              () -> DefinitionsFile.parse(TextFile.lines(file.toString(), file, MAX_FILE_BYTES)));
      run(checked(() -> of(cluster()).plan(parsed)));
    }

    private <T> T checked(Supplier<T> reading) {
      try {
        return reading.get();
      } catch (ConfigurationException e) {
        throw new CliError(ExitCodes.USAGE, "INPUT_FAILED", e.getMessage(), e);
      } catch (IllegalArgumentException e) {
        throw new CliError(ExitCodes.USAGE, "INVALID_ARGUMENT", file + ", " + e.getMessage(), e);
      }
    }

    private void run(Plan plan) {
      print(
          Stream.of(plan.changes(), plan.skipped(), plan.conflicts())
              .flatMap(List::stream)
              .toList());
      if (!plan.conflicts().isEmpty()) {
        throw CliError.precondition(
            "nothing was changed, because lines of the file conflict with the cluster: "
                + plan.conflicts().size());
      }
      int changes = plan.changes().size();
      if (!dryRun && changes > 0) {
        // A script gets no warning, because nothing is deleted.
        if (root().isInteractive()) {
          confirmation.ask("makes the changes above");
        }
        apply(plan, changes);
      }
      printResult(
          new Json()
              .put("changes", changes)
              .put("unchanged", plan.unchanged())
              .put("dry_run", dryRun),
          "%s %d, unchanged %d"
              .formatted(dryRun ? "would change" : "changed", changes, plan.unchanged()));
    }

    private void apply(Plan plan, int changes) {
      out().flush();
      var progress =
          ProgressLine.start(console(), () -> plan.applied() + " of " + changes + " changes");
      try (progress) {
        plan.apply();
      } catch (KeelException e) {
        throw failure(plan.whereItStopped() + ": ", e);
      }
    }

    private void print(List<Plan.Row> rows) {
      var table = new Table("ACTION", "KIND", "NAME", "DETAILS");
      rows.forEach(row -> table.rowAndJson(row.action(), row.kind(), row.name(), row.details()));
      if (!rows.isEmpty()) {
        printRows(table);
      }
    }
  }

  private static Definitions of(Session cluster) {
    return new Definitions(cluster.admin(), cluster.inspector());
  }
}
