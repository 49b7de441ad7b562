package io.keelmq.client.cli.messages;

import io.keelmq.client.HeldMessages;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.ParentCommand;
import io.keelmq.client.cli.base.TopicOption;
import io.keelmq.common.Json;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code keelmq tx}: pending half messages. */
@Command(
    name = "tx",
    description = "Lists pending half messages, and commits or rolls them back.",
    subcommands = {TxCommand.ListAll.class, TxCommand.Resolve.class})
public final class TxCommand extends ParentCommand {
  @Command(name = "list", description = "Lists pending half messages in the order of sending.")
  static final class ListAll extends HeldListCommand {
    ListAll() {
      super(true);
    }
  }

  /** The decision about a half message. */
  static final class Decision {
    @Option(names = "--commit", description = "add the message to its queue")
    boolean commit;

    @Option(names = "--rollback", description = "discard the message")
    boolean rollback;
  }

  @Command(
      name = "resolve",
      description = "Commits or rolls back a half message. Repeating the same decision succeeds.")
  static final class Resolve extends CliCommand {
    @Parameters(paramLabel = "HELD_ID", description = "from the receipt, or from `tx list`")
    String heldId;

    @Mixin TopicOption topic;

    @ArgGroup(multiplicity = "1")
    Decision decision;

    @Override
    protected void run() {
      if (decision.commit) {
        commit();
      } else {
        rollback();
      }
    }

    private void commit() {
      HeldMessages.Placed placed = client().heldMessages().commitSync(topic.name, heldId);
      printResult(
          json("committed").put("queue", placed.queue()).put("offset", placed.offset()),
          "committed %s to queue %d at offset %d"
              .formatted(heldId, placed.queue(), placed.offset()));
    }

    private void rollback() {
      client().heldMessages().rollbackSync(topic.name, heldId);
      printResult(json("rolled_back").putNull("queue", "offset"), "rolled back " + heldId);
    }

    private Json json(String transaction) {
      return new Json()
          .put("topic", topic.name)
          .put("held_id", heldId)
          .put("transaction", transaction);
    }
  }
}
