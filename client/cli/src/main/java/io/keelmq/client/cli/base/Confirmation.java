package io.keelmq.client.cli.base;

import io.keelmq.v1.Baseline;
import java.io.IOException;
import java.io.InputStream;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The question before a command destroys or repeats messages, and the option that skips it. A
 * command includes it as a picocli mixin. For one thread.
 */
public final class Confirmation {
  private static final int MAX_ANSWER_BYTES = 64;

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command;

  @Option(
      names = {"-y", "--yes"},
      description = "do not ask for confirmation")
  private boolean yes;

  /**
   * As {@link #ask}, for an effect that the brokers count. With {@code --yes} nothing is counted.
   */
  public void askAbout(Supplier<Optional<String>> effect) {
    if (!yes) {
      effect.get().ifPresent(this::ask);
    }
  }

  /**
   * Keeps the confirmed change away from a topic or consumer group that is created while the user
   * thinks. A command takes it before it counts anything.
   *
   * @param topic empty if the change concerns all broker groups
   */
  public Baseline baseline(Session cluster, String topic) {
    return yes ? Baseline.getDefaultInstance() : cluster.admin().baseline(topic);
  }

  /**
   * Returns if the command may go on. An {@linkplain SharedOptions#isInteractive interactive} user
   * must agree. A script cannot answer, so it only gets a warning.
   *
   * @param effect completes "this ...", with the number: {@code deletes 300 messages of orders}
   * @throws CliError if the user does not agree
   */
  public void ask(String effect) {
    if (yes) {
      return;
    }
    var options = (SharedOptions) command.root().userObject();
    Console console = options.console();
    String shown = Table.printable(effect);
    if (!options.isInteractive()) {
      console.err().println("keelmq: warning: this " + shown + "; --yes hides this warning");
      return;
    }
    console.out().flush();
    console.err().print("This " + shown + ". Continue? [y/N] ");
    console.err().flush();
    String answer = answer(console.in());
    if (!answer.equals("y") && !answer.equals("yes")) {
      throw new CliError(ExitCodes.FAILED, "CANCELLED", "cancelled: nothing was changed");
    }
  }

  /** Reads the whole line, so that the shell does not get its rest. */
  private static String answer(InputStream in) {
    var line = new StringBuilder();
    try {
      for (int next = in.read(); next >= 0 && next != '\n'; next = in.read()) {
        if (line.length() < MAX_ANSWER_BYTES) {
          line.append((char) next);
        }
      }
    } catch (IOException e) {
      throw new CliError(
          ExitCodes.FAILED, "CANCELLED", "cannot read the answer: give --yes to skip it", e);
    }
    return line.toString().strip().toLowerCase(Locale.ROOT);
  }
}
