package io.keelmq.client.cli;

import io.keelmq.client.KeelClient;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.ExitCodes;
import io.keelmq.client.cli.base.FailureMessages;
import io.keelmq.client.cli.base.Output;
import io.keelmq.client.migrate.plan.Difference;
import io.keelmq.client.migrate.plan.Finding;
import io.keelmq.client.migrate.plan.MigrationPlan;
import io.keelmq.client.migrate.plan.Target;
import io.keelmq.client.migrate.rocketmq.Rocketmq;
import io.keelmq.common.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import picocli.CommandLine.Option;

/** The options and the output of {@code keelmq import rocketmq --plan}. */
final class PlanOptions {
  private static final Path DEFAULT_FILE = Path.of("rocketmq.jsonl");

  @Option(
      names = "--plan",
      description =
          "change nothing: report what would behave differently, and write a definitions file")
  boolean asked;

  @Option(
      names = "--definitions",
      paramLabel = "FILE",
      description = "the file that --plan writes; default: rocketmq.jsonl")
  Path file;

  @Option(
      names = "--acl-file",
      paramLabel = "FILE",
      description = "a plain_acl.yml whose users --plan defines; can be repeated")
  List<Path> aclFiles = List.of();

  boolean isAsked() {
    if (!asked && !(aclFiles.isEmpty() && file == null)) {
      throw CliError.usage("--definitions and --acl-file need --plan");
    }
    return asked;
  }

  /**
   * @param only the topics to move; empty for all
   */
  void run(CliCommand command, Rocketmq source, KeelClient client, Collection<String> only)
      throws IOException {
    file = Objects.requireNonNullElse(file, DEFAULT_FILE);
    MigrationPlan plan;
    try {
      plan =
          MigrationPlan.make(
              source, Target.of(client.admin(), client.inspector()), Set.copyOf(only), aclFiles);
    } catch (NoSuchElementException e) {
      throw new CliError(ExitCodes.NOT_FOUND, "TOPIC_NOT_FOUND", e.getMessage(), e);
    }
    Output out = command.out();
    if (command.json()) {
      plan.findings().forEach(finding -> out.line(json(finding)));
    } else {
      text(plan.findings()).forEach(out::line);
      out.line(
          "RocketMQ's brokers are %s. Check that there is no other: name servers do not list one that is down."
              .formatted(String.join(", ", plan.brokers())));
    }
    out.flush();
    write(plan.definitions());
    long actions =
        plan.findings().stream()
            .filter(each -> each.difference().level() == Difference.Level.ACTION)
            .count();
    long notes = plan.findings().size() - actions;
    int lines = plan.definitions().size();
    command.printResult(
        new Json()
            .put("actions", actions)
            .put("notes", notes)
            .put("file", file.toString())
            .put("definitions", lines)
            .putTexts("brokers", plan.brokers()),
        "actions %d, notes %d; %s has %d definitions".formatted(actions, notes, file, lines));
  }

  private static List<String> text(List<Finding> findings) {
    var lines = new ArrayList<String>();
    findings.stream()
        .collect(Collectors.groupingBy(Finding::difference, TreeMap::new, Collectors.toList()))
        .forEach((difference, cases) -> {
          lines.add("%s %s: %s".formatted(level(difference), difference, difference.text()));
          for (Finding each : cases) {
            lines.add(
                "    "
                    + FailureMessages.oneLine(
                        each.subject() + (each.details().isEmpty() ? "" : ": " + each.details())));
          }
          lines.add("  to do: " + difference.advice());
          lines.add("");
        });
    return lines;
  }

  private static Json json(Finding finding) {
    Difference difference = finding.difference();
    return new Json()
        .put("level", level(difference))
        .put("code", difference.name())
        .put("subject", finding.subject())
        .put("details", finding.details())
        .put("difference", difference.text())
        .put("advice", difference.advice());
  }

  private static String level(Difference difference) {
    return difference.level().name().toLowerCase(Locale.ROOT);
  }

  /**
   * A temporary file is private from its start. An existing file stays, as it may have been edited.
   */
  void write(List<String> lines) {
    try {
      Path fresh = Files.createTempFile(file.toAbsolutePath().resolveSibling(""), "plan", ".tmp");
      try {
        Files.write(fresh, lines);
        if (Files.exists(file) && !(Files.isRegularFile(file) && Files.mismatch(file, fresh) < 0)) {
          throw CliError.precondition(
              file
                  + " exists with other content: delete it, or name another file with --definitions");
        }
        Files.move(fresh, file, StandardCopyOption.ATOMIC_MOVE);
      } finally {
        Files.deleteIfExists(fresh);
      }
    } catch (IOException e) {
      throw new CliError(ExitCodes.FAILED, "IMPORT_FAILED", "cannot write " + file + ": " + e, e);
    }
  }
}
