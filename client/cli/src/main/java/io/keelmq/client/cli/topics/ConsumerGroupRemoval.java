package io.keelmq.client.cli.topics;

import io.keelmq.client.Admin;
import io.keelmq.client.KeelException;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.Confirmation;
import io.keelmq.client.cli.base.Previews;
import io.keelmq.client.cli.base.Table;
import io.keelmq.client.cli.base.TopicOption;
import io.keelmq.common.Json;
import io.keelmq.v1.Code;
import io.keelmq.v1.ConsumerGroupDescription;
import io.keelmq.v1.GroupMember;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The commands that delete offsets of a consumer group. A member that still runs would subscribe
 * again and get consumed messages a second time, so they look for members first.
 */
abstract class ConsumerGroupRemoval extends CliCommand {

  private static final int MAX_NAMED_MEMBERS = 5;

  @Parameters(paramLabel = "NAME")
  String name;

  @Option(names = "--force", description = "also while consumers are connected")
  boolean force;

  @Mixin Confirmation confirmation;

  @Command(
      name = "delete",
      description = {
        "Deletes a consumer group and its offsets.",
        "On a terminal it refuses a group with members. In a script it only warns, unless --if-unused is given."
      })
  static final class Delete extends ConsumerGroupRemoval {

    @Option(names = "--if-unused", description = "refuse a group with members, also in a script")
    boolean ifUnused;

    @Override
    protected void run() {
      if (force && ifUnused) {
        throw CliError.usage("give --force or --if-unused, not both");
      }

      boolean refusesMembers = ifUnused || (root().isInteractive() && !force);
      check(Optional.empty(), refusesMembers).deleteConsumerGroup(name, !refusesMembers);
      printResult(new Json().put("consumer_group", name).put("deleted", true), "deleted " + name);
    }
  }

  @Command(
      name = "unsubscribe",
      description = "Removes one topic from a consumer group, which keeps its other offsets.")
  static final class Unsubscribe extends ConsumerGroupRemoval {

    @Mixin TopicOption topic;

    @Override
    protected void run() {
      check(Optional.of(topic.name), !force).unsubscribe(name, topic.name, force);
      printResult(
          new Json().put("consumer_group", name).put("topic", topic.name).put("unsubscribed", true),
          "removed " + topic.name + " from " + name);
    }
  }

  /**
   * Returns the client for the change, if the command may go on. The broker looks for members
   * again.
   */
  final Admin check(Optional<String> onlyTopic, boolean refusesMembers) {
    Admin admin = admin().withBaseline(confirmation.baseline(cluster(), ""));
    ConsumerGroupDescription group;
    try {
      group = inspector().consumerGroup(name);
    } catch (KeelException e) {
      if (e.code() != Code.CONSUMER_GROUP_NOT_FOUND) {
        confirmation.ask(Previews.uncounted("deletes offsets of consumer group " + name, e));
      }
      return admin;
    }
    List<String> members =
        group.getMembersList().stream()
            .filter(member -> onlyTopic.map(member.getTopic()::equals).orElse(true))
            .map(GroupMember::getClientId)
            .distinct()
            .toList();
    if (!members.isEmpty() && refusesMembers) {
      throw CliError.precondition(hasMembers(members) + ": stop them first, or give --force");
    }
    if (!members.isEmpty() && !force) {
      warn(
          hasMembers(members)
              + "; they create it again with default settings. --if-unused refuses this, --force hides this warning");
    }
    confirmation.askAbout(() -> new Previews(cluster()).ofForgetting(group, onlyTopic));
    return admin;
  }

  private String hasMembers(List<String> members) {
    int named = Math.min(members.size(), MAX_NAMED_MEMBERS);
    return Table.printable(
        "consumer group %s has members (%s%s)"
            .formatted(
                name,
                String.join(", ", members.subList(0, named)),
                named < members.size() ? " and " + (members.size() - named) + " more" : ""));
  }
}
