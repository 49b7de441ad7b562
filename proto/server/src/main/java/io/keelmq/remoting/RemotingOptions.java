package io.keelmq.remoting;

import io.keelmq.common.HostPort;
import io.keelmq.common.ResourceNames;
import io.keelmq.server.Settings;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * A broker's settings for the Remoting protocol. Brokers report to the name servers what routes
 * need of them, so a name server has only {@link #SWITCH}. Immutable.
 *
 * @param cluster the name by which RocketMQ's tools know the cluster
 * @param stableAddress leads to any ready broker, and replaces the brokers' addresses in routes
 * @param leaderFirst whether routes send clients to a leader, or spread them over all brokers
 * @param createsTopics whether a send creates its topic
 * @param deduplicates the default of topics: whether sends with the same id and content are one
 *     message
 * @param vipPort whether the broker also listens on its client port minus 2
 * @param drain how long a stopping broker serves its clients after it has left the routes
 * @param youngQueue a group without an offset begins at offset 0 if that message is younger
 * @param pullMessages the most messages in the answer to a pull, whatever the client asks for
 */
public record RemotingOptions(
    boolean isOn,
    String cluster,
    Optional<HostPort> stableAddress,
    boolean leaderFirst,
    boolean createsTopics,
    boolean deduplicates,
    VipPort vipPort,
    Duration drain,
    Duration youngQueue,
    int pullMessages,
    DelayLevels delayLevels) {

  private static final String ON = "on";
  private static final String OFF = "off";
  private static final String AUTO = "auto";
  private static final String CLUSTER = "remoting.cluster";
  private static final String ADDRESS = "remoting.address";
  private static final String LEADER_FIRST = "remoting.leader.first";
  private static final String CREATE = "remoting.create.topics";
  private static final String DEDUPLICATE = "remoting.deduplicate";
  private static final String VIP = "remoting.vip.port";
  private static final String DRAIN = "remoting.drain";
  private static final String YOUNG = "remoting.young.queue";
  private static final String PULL = "remoting.pull.messages";

  public static final Settings.Key SWITCH =
      Settings.key("remoting", ON, "on: serve RocketMQ's Remoting protocol beside gRPC; or off");

  public static final List<Settings.Key> KEYS =
      List.of(
          SWITCH,
          DelayLevels.KEY,
          Settings.key(CLUSTER, "DefaultCluster", "name of the cluster in RocketMQ's tools"),
          Settings.key(ADDRESS, "", "one address for Remoting clients that leads to any broker"),
          Settings.key(LEADER_FIRST, ON, "on: Remoting clients go to a leader; off: to any broker"),
          Settings.key(CREATE, OFF, "on: a Remoting producer's first send creates a topic; or off"),
          Settings.key(
              DEDUPLICATE, OFF, "on: by default, a topic stores equal Remoting sends once; or off"),
          Settings.key(VIP, AUTO, "also listen on the client port minus 2: auto, on or off"),
          Settings.key(DRAIN, "35s", "how long a stopping broker serves its Remoting clients"),
          Settings.key(YOUNG, "10m", "new Remoting groups read a younger queue from its beginning"),
          Settings.key(PULL, "32", "most messages in the answer to a Remoting pull"));

  public static final RemotingOptions DEFAULTS = of(Settings.parse(KEYS));

  /**
   * @throws io.keelmq.common.ConfigurationException naming the key, what was expected and found
   */
  public static RemotingOptions of(Settings settings) {
    String cluster = settings.string(CLUSTER);
    if (!ResourceNames.isTopic(BrokerNames.replyTopic(cluster))) {
      throw settings.bad(CLUSTER, "1 to 115 letters, digits, _ and -");
    }
    Optional<HostPort> address =
        settings.isSet(ADDRESS) ? Optional.of(settings.hostPort(ADDRESS)) : Optional.empty();
    if (address.isPresent() && address.get().port() == 0) {
      throw settings.bad(ADDRESS, "host:port that clients can reach");
    }
    return new RemotingOptions(
        isOn(settings),
        cluster,
        address,
        isOn(settings, LEADER_FIRST),
        isOn(settings, CREATE),
        isOn(settings, DEDUPLICATE),
        VipPort.valueOf(settings.oneOf(VIP, AUTO, ON, OFF).toUpperCase(Locale.ROOT)),
        settings.duration(DRAIN, Duration.ZERO, Duration.ofMinutes(10)),
        settings.duration(YOUNG, Duration.ZERO, Duration.ofDays(3_650)),
        settings.integer(PULL, 1, 1_024),
        DelayLevels.of(settings));
  }

  /** The value of {@link #SWITCH}. */
  public static boolean isOn(Settings settings) {
    return isOn(settings, SWITCH.name());
  }

  private static boolean isOn(Settings settings, String key) {
    return settings.oneOf(key, ON, OFF).equals(ON);
  }
}
