package io.keelmq.client.cli.access;

import io.keelmq.access.Need;
import io.keelmq.access.Rights;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.ParentCommand;
import io.keelmq.client.cli.base.Table;
import io.keelmq.common.Json;
import io.keelmq.v1.AccessList;
import io.keelmq.v1.AccessRule;
import io.keelmq.v1.AccessRule.Action;
import io.keelmq.v1.ChangeAccessRequest.Rules;
import io.keelmq.v1.User;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code keelmq acl}: the rules of users. */
@Command(
    name = "acl",
    description = "Sets, lists and deletes the rights of users.",
    subcommands = {AclCommand.Put.class, AclCommand.ListAll.class, AclCommand.Delete.class})
public final class AclCommand extends ParentCommand {

  /** A change of some rules of one user. */
  abstract static class OfResources extends AccessCommand {
    @Parameters(index = "0", paramLabel = "USER")
    String user;

    @Parameters(
        index = "1..*",
        arity = "1..*",
        split = ",",
        paramLabel = "RESOURCE",
        description = "Topic:NAME, Group:NAME, Cluster:* or *; a name that ends with * is a prefix")
    List<String> resources;

    final Rules.Builder rules(AccessRule.Builder rule) {
      return Rules.newBuilder()
          .setUser(user)
          .addAllRules(
              resources.stream().map(resource -> rule.setResource(resource).build()).toList());
    }

    final Json result() {
      return new Json().put("user", user).putTexts("resources", resources);
    }
  }

  @Command(
      name = "set",
      description = "Sets a user's rule for each resource, and replaces the rule that it had.")
  static final class Put extends OfResources {
    @Option(
        names = "--actions",
        required = true,
        split = ",",
        paramLabel = "ACTION",
        description = "Pub, Sub, Create, Update, Delete, Get, List or All")
    List<String> actions;

    @Option(
        names = "--from",
        split = ",",
        paramLabel = "ADDRESS",
        description = "IP addresses, or ranges such as 10.0.0.0/8; default: all")
    List<String> sources = List.of();

    @Option(names = "--deny", description = "forbid the actions, instead of allowing them")
    boolean deny;

    @Override
    protected void run() {
      AccessRule.Builder rule =
          AccessRule.newBuilder()
              .addAllActions(actions.stream().map(Put::action).toList())
              .addAllSourceIps(sources)
              .setDeny(deny);
      admin().changeAccess(change().setPutRules(rules(rule)));
      resources.forEach(resource -> Rights.warning(resource).ifPresent(this::warn));
      if (deny && find(admin().access(), user).getSuperUser()) {
        warn(
            "%s is a super user, whom no rule limits: run `keelmq user alter %s --type normal`"
                .formatted(user, user));
      }
      printResult(
          result(), "set the rules of %s for %s".formatted(user, String.join(", ", resources)));
    }

    private static Action action(String text) {
      try {
        return Need.action(text);
      } catch (IllegalArgumentException e) {
        throw CliError.usage("--actions " + e.getMessage());
      }
    }
  }

  @Command(name = "list", description = "Lists the rules of one user, or of all.")
  static final class ListAll extends AccessCommand {
    @Parameters(arity = "0..1", paramLabel = "USER")
    String name;

    @Override
    protected void run() {
      AccessList all = admin().access();
      var table = new Table("USER", "RESOURCE", "ACTIONS", "FROM", "DECISION");
      for (User user : name == null ? all.getUsersList() : List.of(find(all, name))) {
        for (AccessRule rule : user.getRulesList()) {
          List<String> actions = rule.getActionsList().stream().map(Need::text).toList();
          String decision = rule.getDeny() ? "deny" : "allow";
          table
              .row(
                  user.getName(),
                  rule.getResource(),
                  String.join(",", actions),
                  rule.getSourceIpsCount() == 0 ? "all" : String.join(",", rule.getSourceIpsList()),
                  decision)
              .orJson(
                  new Json()
                      .put("user", user.getName())
                      .put("resource", rule.getResource())
                      .putTexts("actions", actions)
                      .putTexts("from", rule.getSourceIpsList())
                      .put("decision", decision));
        }
      }
      printRows(table);
    }
  }

  @Command(name = "delete", description = "Deletes a user's rules for these resources.")
  static final class Delete extends OfResources {
    @Override
    protected void run() {
      apply(
          change().setDeleteRules(rules(AccessRule.newBuilder())),
          result().put("deleted", true),
          "deleted the rules of %s for %s".formatted(user, String.join(", ", resources)));
    }
  }
}
