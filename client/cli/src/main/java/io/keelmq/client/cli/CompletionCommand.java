package io.keelmq.client.cli;

import io.keelmq.client.cli.base.CliCommand;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code keelmq completion}. */
@Command(
    name = "completion",
    description = "Prints a script for bash and zsh that completes commands and options.")
final class CompletionCommand extends CliCommand {
  @Spec private CommandSpec command;

  @Override
  protected void run() {
    out().line(AutoComplete.bash(command.root().name(), command.root().commandLine()));
  }
}
