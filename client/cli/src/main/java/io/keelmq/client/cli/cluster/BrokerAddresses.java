package io.keelmq.client.cli.cluster;

import io.keelmq.client.cli.base.CliError;
import io.keelmq.common.HostPort;
import java.util.function.Consumer;
import picocli.CommandLine.Option;

/** The addresses of a broker that joins. A command includes them as a picocli mixin. */
final class BrokerAddresses {

  @Option(
      names = "--raft",
      required = true,
      paramLabel = "HOST:PORT",
      description = "raft.advertised of the new broker")
  String raft;

  @Option(
      names = "--client",
      required = true,
      paramLabel = "HOST:PORT",
      description = "client.advertised of the new broker")
  String client;

  void check() {
    check("--raft", raft, HostPort::parse);
    check("--client", client, HostPort::parseForClients);
  }

  private static void check(String option, String address, Consumer<String> parser) {
    try {
      parser.accept(address);
    } catch (IllegalArgumentException e) {
      throw CliError.usage(option + " " + address + ": " + e.getMessage());
    }
  }
}
