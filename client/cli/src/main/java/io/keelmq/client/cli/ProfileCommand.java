package io.keelmq.client.cli;

import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.ParentCommand;
import io.keelmq.client.cli.base.Profiles;
import io.keelmq.client.cli.base.Table;
import io.keelmq.common.HomePath;
import io.keelmq.common.HostPort;
import io.keelmq.common.Json;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code keelmq profile}. */
@Command(
    name = "profile",
    description = "Sets, lists and deletes profiles: names for a cluster's endpoints and a user.",
    subcommands = {
      ProfileCommand.Put.class,
      ProfileCommand.ListAll.class,
      ProfileCommand.Delete.class
    })
final class ProfileCommand extends ParentCommand {
  @Command(
      name = "set",
      description =
          "Stores --endpoints, --access-key, --secret-file and the TLS options under a name. The others stay; an empty value removes one.")
  static final class Put extends CliCommand {
    @Parameters(paramLabel = "NAME")
    String name;

    @Override
    protected void run() {
      var values = new TreeMap<>(root().connectionOptions());
      if (values.isEmpty()) {
        throw CliError.usage(
            "nothing to set: give --endpoints, --access-key, --secret-file or a TLS option");
      }
      values.replaceAll(Put::checked);
      var profiles = new Profiles(console().variables());
      profiles.set(name, values);
      printResult(
          new Json().put("profile", name).put("file", profiles.file().toString()),
          "set profile %s in %s".formatted(name, profiles.file()));
    }

    private static String checked(Profiles.Key key, String value) {
      if (value.isEmpty()) {
        return value;
      }
      if (key.isFile()) {
        Path file = HomePath.of(value).toAbsolutePath();
        // Also keeps a secret out of the profile that was given in place of its file.
        if (!Files.isRegularFile(file)) {
          throw CliError.usage(
              "--" + key.word() + " names no file: give the path of an existing one");
        }
        return file.toString();
      }
      if (key == Profiles.Key.ENDPOINTS) {
        try {
          HostPort.parseList(value);
        } catch (IllegalArgumentException e) {
          throw CliError.usage(e.getMessage() + ": give --endpoints HOST:PORT,HOST:PORT");
        }
      }
      return value;
    }
  }

  @Command(name = "list", description = "Lists the profiles.")
  static final class ListAll extends CliCommand {
    @Override
    protected void run() {
      var table = new Table("PROFILE", "IN_USE", "ENDPOINTS", "ACCESS_KEY", "TLS");
      new Profiles(console().variables())
          .all()
          .forEach((name, values) -> {
            boolean inUse = name.equals(root().profileName());
            var object = new Json().put("profile", name).put("in_use", inUse);
            for (Profiles.Key key : Profiles.Key.values()) {
              object.put(key.word().replace('-', '_'), values.getOrDefault(key, ""));
            }
            boolean tls =
                values.containsKey(Profiles.Key.TLS_CA)
                    || values.containsKey(Profiles.Key.TLS_CERTIFICATE);
            table
                .row(
                    name,
                    inUse ? "yes" : "no",
                    values.getOrDefault(Profiles.Key.ENDPOINTS, "-"),
                    values.getOrDefault(Profiles.Key.ACCESS_KEY, "-"),
                    tls ? "yes" : "no")
                .orJson(object);
          });
      printRows(table);
    }
  }

  @Command(name = "delete", description = "Deletes a profile. The files that it names stay.")
  static final class Delete extends CliCommand {
    @Parameters(paramLabel = "NAME")
    String name;

    @Override
    protected void run() {
      new Profiles(console().variables()).delete(name);
      printResult(new Json().put("profile", name).put("deleted", true), "deleted profile " + name);
    }
  }
}
