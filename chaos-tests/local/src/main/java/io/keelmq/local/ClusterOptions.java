package io.keelmq.local;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The options of a new local cluster. Immutable.
 *
 * @param dir contains the cluster's file, logs and data
 * @param brokers from 1 to {@link PortPlan#maxBrokers}
 * @param brokerSettings for every broker, in addition to the addresses
 * @param jvmOptions for every broker, in addition to those of the distribution
 * @param nodeJvmOptions for single brokers, by node ID; added after {@code jvmOptions}
 * @param brokerMain replaces the main class of the brokers
 */
public record ClusterOptions(
    Path dir,
    Distribution distribution,
    int brokers,
    int nameServers,
    PortPlan ports,
    Map<String, String> brokerSettings,
    List<String> jvmOptions,
    Map<String, List<String>> nodeJvmOptions,
    Optional<Class<?>> brokerMain) {

  private static final int MAX_NAME_SERVERS = 5;

  /** Replicas of a group, if the cluster has several. */
  private static final int REPLICAS = 3;

  public ClusterOptions {
    if (brokers < 1 || brokers > ports.maxBrokers()) {
      throw new ClusterFailure(
          ClusterFailure.Kind.USAGE,
          "--brokers " + brokers + ": expected 1 to " + ports.maxBrokers());
    }
    if (nameServers < 1 || nameServers > MAX_NAME_SERVERS) {
      throw new ClusterFailure(
          ClusterFailure.Kind.USAGE,
          "--name-servers " + nameServers + ": expected 1 to " + MAX_NAME_SERVERS);
    }
    dir = dir.toAbsolutePath().normalize();
    brokerSettings = Map.copyOf(brokerSettings);
    jvmOptions = List.copyOf(jvmOptions);
    nodeJvmOptions = Map.copyOf(nodeJvmOptions);
  }

  public ClusterOptions(Path dir, Distribution distribution, PortPlan ports) {
    this(dir, distribution, 3, 2, ports, Map.of(), List.of(), Map.of(), Optional.empty());
  }

  /**
   * How many replicas each broker group of a new cluster has. A single group has all brokers.
   *
   * @throws ClusterFailure if a broker would have no group
   */
  static int replicas(int brokers, int groups) {
    if (groups == 1 && (brokers == 1 || brokers == 3 || brokers == 5)) {
      return brokers;
    }
    int replicas = brokers < REPLICAS ? 1 : REPLICAS;
    if (groups * replicas < brokers) {
      throw new ClusterFailure(
          ClusterFailure.Kind.USAGE,
          "--brokers %d --groups %d: a group has %d of these brokers, so some would have none; use --groups %d or more, or 1, 3 or 5 brokers"
              .formatted(brokers, groups, replicas, (brokers + replicas - 1) / replicas));
    }
    return replicas;
  }

  /** A cluster of this distribution on free ports. */
  public static ClusterOptions onFreePorts(Path dir, Seed seed) {
    return new ClusterOptions(dir, Distribution.find(), new PortPlan.Free(seed.random()));
  }

  public ClusterOptions withBrokers(int count) {
    return with(count, brokerSettings, jvmOptions, nodeJvmOptions, brokerMain);
  }

  public ClusterOptions withNameServers(int count) {
    return new ClusterOptions(
        dir,
        distribution,
        brokers,
        count,
        ports,
        brokerSettings,
        jvmOptions,
        nodeJvmOptions,
        brokerMain);
  }

  public ClusterOptions withBrokerSettings(Map<String, String> settings) {
    return with(brokers, settings, jvmOptions, nodeJvmOptions, brokerMain);
  }

  /**
   * Lets the brokers hold a stable address, unless their release cannot. Call it after {@link
   * #withBrokerSettings}.
   */
  public ClusterOptions withStableAddress() {
    return distribution.hasBrokerSetting(NodeLauncher.STABLE_LISTEN)
        ? withBrokerSettings(NodeLauncher.withStableAddress(brokerSettings))
        : this;
  }

  public ClusterOptions withBrokerJvm(List<String> options) {
    return with(brokers, brokerSettings, options, nodeJvmOptions, brokerMain);
  }

  public ClusterOptions withBrokerMain(Class<?> main) {
    return with(brokers, brokerSettings, jvmOptions, nodeJvmOptions, Optional.of(main));
  }

  /**
   * @param options for single brokers, by node ID
   */
  public ClusterOptions withNodeJvm(Map<String, List<String>> options) {
    return with(brokers, brokerSettings, jvmOptions, options, brokerMain);
  }

  private ClusterOptions with(
      int count,
      Map<String, String> settings,
      List<String> jvm,
      Map<String, List<String>> nodeJvm,
      Optional<Class<?>> main) {
    return new ClusterOptions(
        dir, distribution, count, nameServers, ports, settings, jvm, nodeJvm, main);
  }
}
