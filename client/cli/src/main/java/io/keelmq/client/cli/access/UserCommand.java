package io.keelmq.client.cli.access;

import io.keelmq.access.Quotas;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.ParentCommand;
import io.keelmq.client.cli.base.Table;
import io.keelmq.common.ConfigurationException;
import io.keelmq.common.Credentials;
import io.keelmq.common.Json;
import io.keelmq.edge.guard.Users;
import io.keelmq.v1.ChangeAccessRequest;
import io.keelmq.v1.ChangeAccessRequest.AlterUser;
import io.keelmq.v1.User;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code keelmq user}: the users in the catalogue. */
@Command(
    name = "user",
    description = "Creates, lists, changes and deletes users, and their secrets.",
    subcommands = {
      UserCommand.Create.class,
      UserCommand.ListAll.class,
      UserCommand.Alter.class,
      UserCommand.AddSecret.class,
      UserCommand.DropSecret.class,
      UserCommand.Delete.class,
      UserCommand.Import.class,
      UserCommand.Rekey.class
    })
public final class UserCommand extends ParentCommand {

  /** As RocketMQ names them. */
  enum Type {
    NORMAL,
    SUPER
  }

  /** A change that gives a user a secret. */
  abstract static class WithSecret extends AccessCommand {
    @Parameters(paramLabel = "NAME", description = "the access key")
    String name;

    @Option(
        names = "--new-secret-file",
        paramLabel = "FILE",
        description = "file with the user's secret; default: a random one, which is printed once")
    String file;

    final void applyWithSecret(ChangeAccessRequest.Builder change, String done) {
      var result = new Json().put("user", name);
      if (file != null) {
        apply(change.setSecret(read()), result, done);
        return;
      }
      String secret = Credentials.randomSecret();
      apply(
          change.setSecret(secret),
          result.put("secret", secret),
          done + "; the secret is shown only this once:\n" + secret);
    }

    private String read() {
      try {
        return Credentials.readSecret(
            name,
            file,
            () ->
                warn(
                    "the blanks around the secret in "
                        + file
                        + " are not part of it: give it to SDKs without them"));
      } catch (IllegalArgumentException e) {
        throw CliError.usage(e.getMessage());
      }
    }
  }

  @Command(
      name = "create",
      description = "Creates a user. A normal one has no rights until `keelmq acl set`.")
  static final class Create extends WithSecret {
    @Option(
        names = "--type",
        paramLabel = "TYPE",
        description = "normal (default), or super: may do everything")
    Type type = Type.NORMAL;

    @Option(names = "--no-secret", description = "the user logs in only with a certificate")
    boolean noSecret;

    @Override
    protected void run() {
      if (noSecret && file != null) {
        throw CliError.usage("--no-secret and --new-secret-file exclude each other");
      }
      ChangeAccessRequest.Builder change =
          change()
              .setCreateUser(AlterUser.newBuilder().setName(name).setSuperUser(type == Type.SUPER));
      if (noSecret) {
        apply(change, new Json().put("user", name), "created user " + name);
      } else {
        applyWithSecret(change, "created user " + name);
      }
    }
  }

  @Command(name = "list", description = "Lists the users.")
  static final class ListAll extends AccessCommand {
    @Override
    protected void run() {
      var table = new Table("USER", "TYPE", "STATUS", "SECRETS", "RULES", "SOURCE");
      for (User user : admin().access().getUsersList()) {
        String type = user.getSuperUser() ? "super" : "normal";
        String status = user.getDisabled() ? "disabled" : "enabled";
        String source = user.getFromFile() ? "users.file" : "catalogue";
        table.rowAndJson(
            user.getName(), type, status, user.getSecrets(), user.getRulesCount(), source);
      }
      printRows(table);
    }
  }

  @Command(name = "alter", description = "Changes the type of a user, or disables or enables it.")
  static final class Alter extends AccessCommand {
    enum Status {
      ENABLED,
      DISABLED
    }

    @Parameters(paramLabel = "NAME")
    String name;

    @Option(names = "--type", paramLabel = "TYPE", description = "normal or super")
    Type type;

    @Option(
        names = "--status",
        paramLabel = "STATUS",
        description = "enabled, or disabled: all its calls are refused")
    Status status;

    @Override
    protected void run() {
      if (type == null && status == null) {
        throw CliError.usage("nothing to change: give --type or --status");
      }
      AlterUser.Builder wanted = AlterUser.newBuilder().setName(name);
      if (type != null) {
        wanted.setSuperUser(type == Type.SUPER);
      }
      if (status != null) {
        wanted.setDisabled(status == Status.DISABLED);
      }
      apply(change().setAlterUser(wanted), new Json().put("user", name), "changed user " + name);
    }
  }

  @Command(
      name = "add-secret",
      description = "Gives a user a second secret. Both are valid until drop-old-secret.")
  static final class AddSecret extends WithSecret {
    @Override
    protected void run() {
      applyWithSecret(change().setAddSecret(name), "added a secret to user " + name);
    }
  }

  @Command(name = "drop-old-secret", description = "Removes the older of a user's two secrets.")
  static final class DropSecret extends AccessCommand {
    @Parameters(paramLabel = "NAME")
    String name;

    @Override
    protected void run() {
      apply(
          change().setDropOldSecret(name),
          new Json().put("user", name),
          "user " + name + " has only its newest secret");
    }
  }

  @Command(name = "delete", description = "Deletes a user and its rules. Its quota stays.")
  static final class Delete extends AccessCommand {
    @Parameters(paramLabel = "NAME")
    String name;

    @Override
    protected void run() {
      // First, because a user who deletes itself cannot ask afterwards.
      String subject = Quotas.USER + name;
      boolean hasQuota =
          admin().access().getQuotasList().stream()
              .anyMatch(quota -> quota.getSubject().equals(subject));
      admin().changeAccess(change().setDeleteUser(name));
      if (hasQuota) {
        warn(
            "the quota stays, and applies to a new user of this name: `keelmq quota delete %s` removes it"
                .formatted(subject));
      }
      printResult(new Json().put("user", name).put("deleted", true), "deleted user " + name);
    }
  }

  @Command(
      name = "import",
      description =
          "Copies all users of a users.file but the first into the catalogue, as super users. Skips those that are there.")
  static final class Import extends AccessCommand {
    @Parameters(paramLabel = "FILE")
    Path file;

    @Override
    protected void run() {
      List<Credentials> users = read();
      Set<String> known =
          admin().access().getUsersList().stream()
              .filter(user -> !user.getFromFile())
              .map(User::getName)
              .collect(Collectors.toSet());
      List<Credentials> missing =
          users.stream().filter(user -> !known.contains(user.accessKey())).toList();
      missing.forEach(user ->
          admin()
              .changeAccess(
                  change()
                      .setCreateUser(
                          AlterUser.newBuilder().setName(user.accessKey()).setSuperUser(true))
                      .setSecret(user.secret())));
      int skipped = users.size() - missing.size();
      printResult(
          new Json().put("imported", missing.size()).put("skipped", skipped),
          "users imported: %d; in the catalogue already: %d".formatted(missing.size(), skipped));
    }

    private List<Credentials> read() {
      try {
        return Users.read(file).ofClients();
      } catch (ConfigurationException e) {
        throw CliError.usage(e.getMessage());
      }
    }
  }

  @Command(
      name = "rekey",
      description = "Encrypts all secrets with the first key of users.key.file.")
  static final class Rekey extends AccessCommand {
    @Override
    protected void run() {
      List<User> users =
          admin().access().getUsersList().stream().filter(user -> !user.getFromFile()).toList();
      users.forEach(user -> admin().changeAccess(change().setRekeyUser(user.getName())));
      printResult(
          new Json().put("users", users.size()),
          "users whose secrets are encrypted again: " + users.size());
    }
  }
}
