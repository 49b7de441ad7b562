package io.keelmq.client.cli.messages;

import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.ParentCommand;
import io.keelmq.client.cli.base.TopicOption;
import io.keelmq.common.Json;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code keelmq timer}: pending delayed messages. */
@Command(
    name = "timer",
    description = "Lists and cancels pending delayed messages.",
    subcommands = {TimerCommand.ListAll.class, TimerCommand.Cancel.class})
public final class TimerCommand extends ParentCommand {
  @Command(name = "list", description = "Lists pending delayed messages in the order of sending.")
  static final class ListAll extends HeldListCommand {
    ListAll() {
      super(false);
    }
  }

  @Command(name = "cancel", description = "Cancels a pending delayed message.")
  static final class Cancel extends CliCommand {
    @Parameters(paramLabel = "HELD_ID", description = "from the receipt, or from `timer list`")
    String heldId;

    @Mixin TopicOption topic;

    @Override
    protected void run() {
      client().heldMessages().recallSync(topic.name, heldId);
      printResult(
          new Json().put("topic", topic.name).put("held_id", heldId).put("cancelled", true),
          "cancelled " + heldId);
    }
  }
}
