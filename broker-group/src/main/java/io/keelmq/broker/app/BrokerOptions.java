package io.keelmq.broker.app;

import io.keelmq.broker.operate.inspect.InspectOptions;
import io.keelmq.broker.replica.datadir.ScrubPolicy;
import io.keelmq.broker.replica.datadir.StorageLimits;
import io.keelmq.broker.replica.retention.RetentionPolicy;
import io.keelmq.broker.replica.snapshot.SnapshotPolicy;
import io.keelmq.broker.serve.rpc.CheckOptions;
import io.keelmq.broker.serve.rpc.RocketmqOptions;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.common.HostPort;
import io.keelmq.common.Sizes;
import io.keelmq.edge.guard.SecurityOptions;
import io.keelmq.remoting.RemotingOptions;
import io.keelmq.server.OuterListener;
import io.keelmq.server.Settings;
import io.keelmq.v1.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * The configuration of a broker. Immutable.
 *
 * @param node the replica's name, one for each data folder
 * @param clientAdvertised the address to which clients and the other replicas connect
 * @param stableAddress leads to any broker, and replaces the brokers' addresses in routes
 * @param outerListener the ports for clients in another network
 * @param outerAdvertised the address that these clients get
 * @param raftAdvertised the address to which the other replicas of the group connect
 * @param memoryBytes of the whole process; {@code scripts/memory.sh} derives the JVM's limits
 * @param electionTimeout how long a follower waits for a heartbeat of the leader
 * @param syncToDisk true: acknowledged data is forced to disk; false: it is written to the
 *     operating system only
 * @param snapshots when the replica takes a snapshot by itself
 * @param storage the requirements for the disk
 * @param scrub how the log is read again to find damage
 * @param levels the feature levels that this replica supports
 * @param retention how disk space is freed
 * @param balancesLeaders whether this broker spreads the leaders of all groups over the brokers
 * @param sharesFairly whether busy producers slow down for quiet ones
 * @param security how clients are authenticated
 * @param rocketmq the operator's settings for RocketMQ's SDKs
 */
record BrokerOptions(
    String node,
    String brokerGroup,
    Path dataFolder,
    HostPort clientListen,
    HostPort clientAdvertised,
    Optional<HostPort> stableAddress,
    OuterListener outerListener,
    Optional<HostPort> outerAdvertised,
    HostPort raftListen,
    HostPort raftAdvertised,
    HostPort opsListen,
    HostPort opsAdvertised,
    List<HostPort> nameServers,
    long memoryBytes,
    Duration electionTimeout,
    long segmentBytes,
    boolean syncToDisk,
    SnapshotPolicy snapshots,
    StorageLimits storage,
    ScrubPolicy scrub,
    LevelRange levels,
    RetentionPolicy retention,
    boolean balancesLeaders,
    boolean sharesFairly,
    SecurityOptions security,
    RocketmqOptions rocketmq,
    CheckOptions checks,
    RemotingOptions remoting,
    InspectOptions inspect,
    boolean hasConsole,
    List<ServerProcess.Setting> settings) {

  /** Of nodes and broker groups. */
  static final String NAME = "[a-zA-Z0-9_-]{1,63}";

  private static final String SYNC_FSYNC = "fsync";
  private static final String SYNC_OS = "os";
  private static final String ON = "on";
  private static final String OFF = "off";

  private static final List<Settings.Key> OWN_KEYS =
      List.of(
          Settings.key("node", "n1", "name of this replica, one for each data folder"),
          Settings.key("broker.group", "g0", "first broker group, the same on all brokers"),
          Settings.key("data.dir", "data", "commit log, indexes and identity"),
          Settings.key("client.listen", "127.0.0.1:8081", "where clients connect"),
          Settings.key("client.advertised", "", "address for clients, if it differs"),
          Settings.key(
              "client.stable.address", "", "one address for all clients that leads to any broker"),
          Settings.key("outer.listen", "", "where clients in another network connect"),
          Settings.key(
              "outer.advertised", "", "address for the clients of outer.listen, if it differs"),
          Settings.key("raft.listen", "127.0.0.1:10911", "where other replicas connect (Raft)"),
          Settings.key("raft.advertised", "", "address for other replicas, if it differs"),
          Settings.key("ops.listen", "127.0.0.1:8091", "metrics and health (HTTP)"),
          Settings.key("ops.advertised", "", "address for operators, if it differs"),
          Settings.key("console", ON, "on: the web console, at ops.listen; or off"),
          Settings.key("name.servers", "127.0.0.1:9876", "all name servers, separated by commas"),
          Settings.key(
              "memory", "768MiB", "of the whole process; determines heap, buffers and caches"),
          Settings.key(
              "raft.election.timeout", "1000ms", "time without heartbeats until an election"),
          Settings.key(
              "balance.leaders", ON, "on: brokers that return after a failure lead again; or off"),
          Settings.key("send.fair", ON, "on: busy producers slow down for quiet ones; or off"),
          Settings.key("log.segment.bytes", "256MiB", "size of a log segment"),
          Settings.key("log.sync", SYNC_FSYNC, "fsync, or os: not safe against power loss"),
          Settings.key(
              "disk.min.free",
              "5%",
              "free part of the disk, or bytes; below it, sends are refused"),
          Settings.key(
              "disk.trim.free",
              "0",
              "free part of the disk, or bytes; below it, oldest messages are deleted; 0: never"),
          Settings.key(
              "disk.trim.keep", "1h", "younger messages are never deleted to free disk space"),
          Settings.key(
              "relocate.bytes.per.second",
              "8MiB",
              "rate of copying messages to free old segments; 0: off"),
          Settings.key("disk.stall", "5s", "a leader whose fsync takes longer loses leadership"),
          Settings.key(
              "scrub.bytes.per.second", "8MiB", "rate of verifying sealed segments; 0: off"),
          Settings.key("scrub.pause", "1h", "pause between verifications of the whole log"),
          Settings.key("snapshot.bytes", "4GiB", "log growth after which a snapshot is taken"),
          Settings.key(
              "snapshot.age", "30m", "age of a snapshot from which snapshot.age.bytes applies"),
          Settings.key(
              "snapshot.age.bytes", "64MiB", "log growth after which an old snapshot is replaced"),
          Settings.key(
              "feature.level.max",
              String.valueOf(LevelRange.NEWEST),
              "highest feature level to use, to allow a downgrade"));

  static final List<Settings.Key> KEYS =
      Stream.of(
              OWN_KEYS,
              SecurityOptions.KEYS,
              RocketmqOptions.KEYS,
              CheckOptions.KEYS,
              RemotingOptions.KEYS,
              InspectOptions.KEYS)
          .flatMap(List::stream)
          .toList();

  /**
   * @param diskBytes returns the size of the disk for a folder, which may not exist yet
   * @throws io.keelmq.common.ConfigurationException naming the key, what was expected and found
   */
  static BrokerOptions of(Settings settings, ToLongFunction<Path> diskBytes) {
    BrokerOptions options = read(settings, storage(settings));
    if (options.retention().trimsForWantOfDisk()) {
      long size = diskBytes.applyAsLong(options.dataFolder());
      long trimBelow = options.retention().trimBelow(size);
      StorageLimits storage = options.storage().below(trimBelow, size);
      requireAbove(settings, trimBelow, storage.lowBelow(size), size);
      return read(settings, storage);
    }
    return options;
  }

  /** Otherwise sends would be refused before the first message is deleted. */
  private static void requireAbove(Settings settings, long trimBelow, long lowBelow, long size) {
    if (trimBelow <= lowBelow) {
      throw settings.bad(
          "disk.trim.free",
          "more than disk.min.free=%s, which is %s of this disk of %s; this is %s: raise disk.trim.free, or lower disk.min.free"
              .formatted(
                  settings.string("disk.min.free"),
                  Sizes.text(lowBelow),
                  Sizes.text(size),
                  Sizes.text(trimBelow)));
    }
  }

  private static BrokerOptions read(Settings settings, StorageLimits storage) {
    HostPort clientListen = settings.hostPort("client.listen");
    HostPort raftListen = settings.raftHostPort("raft.listen");
    HostPort opsListen = settings.hostPort("ops.listen");
    Optional<HostPort> stable = RemotingOptions.stableAddress(settings, "client.stable.address");
    Optional<HostPort> outerListen =
        OuterListener.address(
            settings,
            "outer.listen",
            Set.copyOf(List.of(clientListen.port(), raftListen.port(), opsListen.port())));
    if (outerListen.isEmpty() && settings.isSet("outer.advertised")) {
      throw settings.bad("outer.advertised", "no value, unless outer.listen is set");
    }
    Optional<HostPort> outer =
        outerListen.map(
            listen -> advertised(settings, "outer.advertised", listen, settings::hostPort));
    RemotingOptions remoting = RemotingOptions.of(settings, stable, outer);
    return new BrokerOptions(
        name(settings, "node"),
        name(settings, "broker.group"),
        Path.of(settings.string("data.dir")).toAbsolutePath().normalize(),
        clientListen,
        advertised(settings, "client.advertised", clientListen, settings::hostPort),
        stable,
        outerListen.map(remoting::outerListener).orElse(OuterListener.NONE),
        outer,
        raftListen,
        advertised(settings, "raft.advertised", raftListen, settings::raftHostPort),
        opsListen,
        advertised(settings, "ops.advertised", opsListen, settings::hostPort),
        settings.hostPorts("name.servers"),
        settings.bytes("memory", 512L << 20, 1L << 40),
        settings.duration("raft.election.timeout", Duration.ofMillis(100), Duration.ofMinutes(1)),
        settings.bytes("log.segment.bytes", 1 << 20, 1 << 30),
        settings.oneOf("log.sync", SYNC_FSYNC, SYNC_OS).equals(SYNC_FSYNC),
        new SnapshotPolicy(
            settings.bytes("snapshot.bytes", 1 << 20, 1L << 50),
            settings.duration("snapshot.age", Duration.ofSeconds(1), Duration.ofDays(365)),
            settings.bytes("snapshot.age.bytes", 1 << 20, 1L << 50)),
        storage,
        new ScrubPolicy(
            settings.bytes("scrub.bytes.per.second", 0, 1L << 40),
            settings.duration("scrub.pause", Duration.ZERO, Duration.ofDays(365))),
        LevelRange.OF_THIS_VERSION.heldAt(
            settings.integer("feature.level.max", LevelRange.FIRST, LevelRange.NEWEST)),
        retention(settings),
        settings.oneOf("balance.leaders", ON, OFF).equals(ON),
        settings.oneOf("send.fair", ON, OFF).equals(ON),
        SecurityOptions.of(settings),
        RocketmqOptions.of(settings),
        CheckOptions.of(settings),
        remoting,
        InspectOptions.of(settings),
        settings.oneOf("console", ON, OFF).equals(ON),
        settings.list());
  }

  private static StorageLimits storage(Settings settings) {
    var stall = settings.duration("disk.stall", Duration.ofMillis(100), Duration.ofMinutes(10));
    String free = settings.string("disk.min.free");
    if (!free.endsWith("%")) {
      return new StorageLimits(
          stall, settings.bytes("disk.min.free", 1, 1L << 50), 0, Duration.ZERO);
    }
    return new StorageLimits(stall, 0, settings.percent("disk.min.free", 49), Duration.ZERO);
  }

  private static RetentionPolicy retention(Settings settings) {
    long rate = settings.bytes("relocate.bytes.per.second", 0, 1L << 40);
    Duration keep = settings.duration("disk.trim.keep", Duration.ZERO, Duration.ofDays(3_650));
    String below = settings.string("disk.trim.free");
    double percent = below.endsWith("%") ? settings.percent("disk.trim.free", 90) : 0;
    long bytes = below.endsWith("%") ? 0 : settings.bytes("disk.trim.free", 0, 1L << 50);
    return RetentionPolicy.DEFAULT.with(rate, bytes, percent, keep);
  }

  private static String name(Settings settings, String key) {
    String name = settings.string(key);
    if (!name.matches(NAME)) {
      throw settings.bad(key, "1 to 63 letters, digits, - and _");
    }
    return name;
  }

  private static HostPort advertised(
      Settings settings, String key, HostPort listen, Function<String, HostPort> read) {
    if (settings.isSet(key)) {
      return read.apply(key);
    }
    if (listen.host().equals("0.0.0.0") || listen.host().equals("::")) {
      throw settings.bad(
          key, "host:port that others can reach, because the broker listens on all interfaces");
    }
    return listen;
  }
}
