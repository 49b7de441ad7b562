package io.keelmq.client.cli.cluster;

import picocli.CommandLine.Option;

/** The broker group that a command applies to. */
final class BrokerGroupOption {

  /** Empty: the only group of the cluster. */
  @Option(
      names = "--group",
      paramLabel = "GROUP",
      defaultValue = "",
      description = "broker group; default: the only one")
  String name;

  /** For commands that concern a broker with all its replicas. */
  static final class OrAll {

    /** Empty: all groups with a replica on the broker. */
    @Option(
        names = "--group",
        paramLabel = "GROUP",
        defaultValue = "",
        description = "broker group; default: all groups of the broker")
    String name;
  }
}
