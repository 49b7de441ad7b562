package io.keelmq.remoting;

import io.keelmq.common.HostPort;
import io.keelmq.common.ResourceNames;
import io.keelmq.server.OuterListener;
import io.keelmq.server.Settings;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A broker's settings for the Remoting protocol. Brokers report to the name servers what routes
 * need of them, so a name server has only {@link #SWITCH}. Immutable.
 *
 * @param cluster the name by which RocketMQ's tools know the cluster
 * @param stableAddress leads to any ready broker, and replaces the brokers' addresses in routes
 * @param holdsStableAddress whether the brokers listen there themselves, without a load balancer
 * @param outerAddress replaces the broker's address for the clients of outer listeners
 * @param leaderFirst whether routes send clients to a leader, or spread them over all brokers
 * @param createsTopics whether a send creates its topic
 * @param deduplicates the default of topics: whether sends with the same id and content are one
 *     message
 * @param hasVipPort whether the broker also listens on its client port minus 2
 * @param port replaces the client port in routes; 0: none. The broker also listens there, and 2
 *     below it
 * @param drain how long a stopping broker serves its clients after it has left the routes
 * @param drainsDirectly whether the clients of a load balancer can reach the brokers' own addresses
 * @param youngQueue a group without an offset begins at offset 0 if that message is younger
 * @param pullMessages the most messages in the answer to a pull, whatever the client asks for
 */
public record RemotingOptions(
    boolean isOn,
    String cluster,
    Optional<HostPort> stableAddress,
    boolean holdsStableAddress,
    Optional<HostPort> outerAddress,
    boolean leaderFirst,
    boolean createsTopics,
    boolean deduplicates,
    boolean hasVipPort,
    int port,
    Duration drain,
    boolean drainsDirectly,
    Duration youngQueue,
    int pullMessages,
    DelayLevels delayLevels) {

  /** RocketMQ's dashboard and old Java clients subtract this from the port in a route. */
  private static final int VIP_DISTANCE = 2;

  private static final String ON = "on";
  private static final String OFF = "off";
  private static final String CLUSTER = "remoting.cluster";
  private static final String ADDRESS = "remoting.address";
  private static final String LEADER_FIRST = "remoting.leader.first";
  private static final String CREATE = "remoting.create.topics";
  private static final String DEDUPLICATE = "remoting.deduplicate";
  private static final String VIP = "remoting.vip.port";
  private static final String PORT = "remoting.port";
  private static final String DRAIN = "remoting.drain";
  private static final String DRAIN_DIRECT = "remoting.drain.direct";
  private static final String YOUNG = "remoting.young.queue";
  private static final String PULL = "remoting.pull.messages";

  public static final Settings.Key SWITCH =
      Settings.key(
          "remoting",
          ON,
          "If on, the server accepts RocketMQ's Remoting protocol as well as gRPC.");

  public static final List<Settings.Key> KEYS =
      List.of(
          SWITCH,
          DelayLevels.KEY,
          Settings.key(CLUSTER, "DefaultCluster", "Name of the cluster in RocketMQ's tools."),
          Settings.key(
              ADDRESS,
              "",
              "Address that Remoting clients are given instead of client.stable.address."),
          Settings.key(
              LEADER_FIRST,
              ON,
              "If on, Remoting clients are sent to a leader. If off, they are spread over"
                  + " all brokers."),
          Settings.key(
              CREATE, OFF, "If on, a Remoting producer's first send creates a missing topic."),
          Settings.key(
              DEDUPLICATE,
              OFF,
              "If on, Remoting sends with the same id and content are stored once. A topic"
                  + " can override this."),
          Settings.key(
              VIP,
              OFF,
              "If on, the broker also listens two ports below the client port, for"
                  + " RocketMQ's dashboard and old Java clients."),
          Settings.key(
              PORT,
              "0",
              "Port that Remoting clients are given instead of the client port. The broker"
                  + " also listens two ports below it. 0 turns this off."),
          Settings.key(
              DRAIN, "35s", "How long a stopping broker continues to serve its Remoting clients."),
          Settings.key(
              DRAIN_DIRECT,
              OFF,
              "If on, Remoting clients bypass the load balancer while a broker stops, so that no"
                  + " send fails. They must reach the brokers' own addresses."),
          Settings.key(
              YOUNG,
              "10m",
              "A new Remoting consumer group reads a queue from offset 0 if that message is"
                  + " younger than this."),
          Settings.key(PULL, "32", "Maximum number of messages in the answer to a Remoting pull."));

  public static final RemotingOptions DEFAULTS = of(Settings.parse(KEYS));

  /**
   * @throws io.keelmq.common.ConfigurationException naming the key, what was expected and found
   */
  public static RemotingOptions of(Settings settings) {
    return of(settings, Optional.empty(), Optional.empty(), Optional.empty());
  }

  /**
   * @param ofAllClients the stable address, unless Remoting clients have their own
   * @param stableListen where the brokers listen in turn
   */
  public static RemotingOptions of(
      Settings settings,
      Optional<HostPort> ofAllClients,
      Optional<HostPort> stableListen,
      Optional<HostPort> outerAddress) {
    String cluster = settings.string(CLUSTER);
    if (!ResourceNames.isTopic(BrokerNames.replyTopic(cluster))) {
      throw settings.bad(CLUSTER, "1 to 115 letters, digits, _ and -");
    }
    Optional<HostPort> address = stableAddress(settings, ADDRESS).or(() -> ofAllClients);
    int port = settings.integer(PORT, 0, 65_535);
    if (port > 0 && port <= VIP_DISTANCE) {
      throw settings.bad(PORT, "0, or a port from 3 to 65535");
    }
    return new RemotingOptions(
        isOn(settings),
        cluster,
        address,
        address.isPresent() && address.equals(stableListen),
        outerAddress,
        isOn(settings, LEADER_FIRST),
        isOn(settings, CREATE),
        isOn(settings, DEDUPLICATE),
        isOn(settings, VIP),
        port,
        settings.duration(DRAIN, Duration.ZERO, Duration.ofMinutes(10)),
        isOn(settings, DRAIN_DIRECT),
        settings.duration(YOUNG, Duration.ZERO, Duration.ofDays(3_650)),
        settings.integer(PULL, 1, 1_024),
        DelayLevels.of(settings));
  }

  /** Reads a setting with a stable address. */
  public static Optional<HostPort> stableAddress(Settings settings, String key) {
    Optional<HostPort> address =
        settings.isSet(key) ? Optional.of(settings.hostPort(key)) : Optional.empty();
    if (address.isPresent() && address.get().port() == 0) {
      throw settings.bad(key, "host:port that clients can reach");
    }
    return address;
  }

  /** The ports that serve only Remoting, each with the setting that asks for it. */
  public SortedMap<Integer, String> portsBeside(int clientPort) {
    var ports = new TreeMap<Integer, String>();
    if (hasVipPort) {
      ports.put(clientPort - VIP_DISTANCE, VIP);
    }
    if (port != 0) {
      ports.put(port, PORT);
      ports.put(port - VIP_DISTANCE, PORT);
    }
    ports.remove(clientPort);
    return ports;
  }

  /** The ports of an outer listener at this address. */
  public OuterListener outerListener(HostPort listen) {
    int outer = listen.port();
    return new OuterListener(
        listen.host(), hasVipPort ? Set.of(outer, outer - VIP_DISTANCE) : Set.of(outer));
  }

  /** The ports at which a broker listens for this port of a stable address. */
  public List<Integer> stablePorts(int stable) {
    return isOn && (hasVipPort || port != 0)
        ? List.of(stable, stable - VIP_DISTANCE)
        : List.of(stable);
  }

  public boolean hasLoadBalancer() {
    return stableAddress.isPresent() && !holdsStableAddress;
  }

  /** Whether routes name another broker's own address while this broker stops. */
  public boolean vacatesStableAddress() {
    return holdsStableAddress || (hasLoadBalancer() && drainsDirectly);
  }

  /** Whether brokers may see other IP addresses than those of the clients. */
  public boolean hidesClients() {
    return hasLoadBalancer() || outerAddress.isPresent();
  }

  /** What the routes of a caller name for the broker with this client address. */
  public HostPort target(HostPort own, Connection caller) {
    if (caller.isOuter() && outerAddress.isPresent()) {
      return outerAddress.get();
    }
    return stableAddress.orElse(port == 0 ? own : new HostPort(own.host(), port));
  }

  /** The value of {@link #SWITCH}. */
  public static boolean isOn(Settings settings) {
    return isOn(settings, SWITCH.name());
  }

  private static boolean isOn(Settings settings, String key) {
    return settings.oneOf(key, ON, OFF).equals(ON);
  }
}
