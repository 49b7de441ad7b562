package io.keelmq.client.cli.messages;

import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.client.Receipt;
import io.keelmq.client.RequestRejected;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.ParentCommand;
import io.keelmq.client.cli.base.TopicOption;
import io.keelmq.common.Json;
import io.keelmq.v1.Code;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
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
    private static final long BUFFER_BYTES = 64L << 10;

    @Parameters(
        paramLabel = "HELD_ID",
        arity = "0..1",
        description = "from the receipt, or from `timer list`")
    String heldId;

    @Option(names = "--key", paramLabel = "KEY", description = "its timer key, instead of HELD_ID")
    String key;

    @Mixin TopicOption topic;

    @Override
    protected void run() {
      if ((heldId == null) == (key == null)) {
        throw CliError.usage("give either HELD_ID or --key");
      }
      if (key == null) {
        client().heldMessages().recallSync(topic.name, heldId);
      } else {
        heldId = cancelKey();
      }
      printResult(
          new Json().put("topic", topic.name).put("held_id", heldId).put("cancelled", true),
          "cancelled " + heldId);
    }

    private String cancelKey() {
      try (Producer producer = cluster().openProducer(BUFFER_BYTES, root().timeout())) {
        Receipt receipt =
            producer.sendSync(OutgoingMessage.builder(topic.name).cancelTimer(key).build());
        if (!receipt.isHeld()) {
          throw new RequestRejected(
              Code.HELD_NOT_FOUND,
              "no pending message of topic %s has the timer key %s: it was due or cancelled before, or never sent"
                  .formatted(topic.name, key));
        }
        return receipt.heldId();
      }
    }
  }
}
