package io.keelmq.client.cli.access;

import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.ExitCodes;
import io.keelmq.client.cli.base.ParentCommand;
import io.keelmq.common.Json;
import io.keelmq.server.tls.Identity;
import io.keelmq.server.tls.NewCertificate;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code keelmq cert}: certificates for a test cluster. */
@Command(
    name = "cert",
    description = "Creates certificates for a test cluster.",
    subcommands = CertCommand.Create.class)
public final class CertCommand extends ParentCommand {

  @Command(
      name = "create",
      showDefaultValues = true,
      description =
          "Writes ca.crt, and NAME.crt and NAME.key for each broker, name server and user. The authority's key is not kept.")
  static final class Create extends CliCommand {

    private static final Pattern FILE_NAME = Pattern.compile("\\w[\\w.@-]{0,62}");
    private static final Pattern HOST = Pattern.compile("[\\w.:*-]{1,253}");

    @Parameters(
        paramLabel = "FOLDER",
        description = "without certificates; created if it is missing")
    Path folder;

    @Option(names = "--cluster", paramLabel = "NAME", description = "in each certificate")
    String cluster = "test";

    @Option(
        names = "--brokers",
        split = ",",
        paramLabel = "NODE",
        description = "as in their setting node")
    List<String> brokers = List.of("n1", "n2", "n3");

    @Option(names = "--name-servers", split = ",", paramLabel = "NAME", description = "any names")
    List<String> nameServers = List.of("ns1", "ns2");

    @Option(
        names = "--users",
        split = ",",
        paramLabel = "NAME",
        description = "that log in with a certificate")
    List<String> users = List.of();

    @Option(
        names = "--hosts",
        split = ",",
        paramLabel = "HOST",
        description = "all names and addresses of the servers")
    List<String> hosts = List.of("localhost", "127.0.0.1");

    @Override
    protected void run() {
      List<Identity> owners =
          Stream.of(
                  owners(Identity.Role.BROKER, brokers),
                  owners(Identity.Role.NAMESERVER, nameServers),
                  owners(Identity.Role.USER, users))
              .flatMap(List::stream)
              .toList();
      check(owners);
      Instant now = console().clock().instant();
      NewCertificate authority = NewCertificate.authority(now);
      try {
        Files.createDirectories(folder);
        for (Identity owner : owners) {
          authority
              .issue(owner, owner.isMember() ? hosts : List.of(), now)
              .write(folder.toAbsolutePath(), owner.name());
        }
        Files.writeString(folder.resolve("ca.crt"), authority.certificatePem());
      } catch (IOException e) {
        throw new CliError(
            ExitCodes.FAILED, "FAILED", "cannot write to %s: %s".formatted(folder, e), e);
      }
      List<String> names = owners.stream().map(Identity::name).toList();
      printResult(
          new Json().put("folder", folder.toString()).putTexts("certificates", names),
          "wrote ca.crt, and certificates and keys of %s, to %s"
              .formatted(String.join(", ", names), folder));
    }

    private List<Identity> owners(Identity.Role role, List<String> names) {
      return names.stream().map(name -> new Identity(cluster, role, name)).toList();
    }

    private void check(List<Identity> owners) {
      var taken = new HashSet<>(Set.of("ca"));
      for (Identity owner : owners) {
        if (Identity.parse(owner.toString()).isEmpty()
            || !FILE_NAME.matcher(owner.name()).matches()) {
          throw CliError.usage(
              owner + ": expected names of 1 to 63 letters, digits, dots, - and _");
        }
        if (!taken.add(owner.name())) {
          throw CliError.usage("two files would be named " + owner.name() + ".crt");
        }
      }
      hosts.stream()
          .filter(host -> !HOST.matcher(host).matches())
          .findAny()
          .ifPresent(host -> {
            throw CliError.usage("--hosts " + host + ": expected a host name or an IP address");
          });
      if (taken.stream()
          .anyMatch(name ->
              Files.exists(folder.resolve(name + ".crt"))
                  || Files.exists(folder.resolve(name + ".key")))) {
        throw CliError.precondition(folder + " has certificates already: name another folder");
      }
    }
  }
}
