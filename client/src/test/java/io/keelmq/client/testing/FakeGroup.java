package io.keelmq.client.testing;

import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.keelmq.v1.Batch;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaRoute;
import io.keelmq.v1.Spread;
import io.keelmq.v1.TopicRoute;
import io.keelmq.v1.TopicType;
import io.keelmq.v1.TransactionCheck;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A broker group of three replicas, which all serve one {@link FakeLog}, and its name server. Tests
 * choose a fault for each batch. Thread-safe.
 */
public final class FakeGroup implements AutoCloseable {

  /** What happens to a batch. */
  public enum Fate {
    STORED,
    STORED_AND_BROKEN,
    LOST_AND_BROKEN,
    /** Applied at some later time; the stream breaks. */
    LINGERS_AND_BROKEN,
    TOO_MANY,
    OVER_QUOTA,
    NO_LEADER,
    UNKNOWN_STORED,
    UNKNOWN_LOST,
    /** The stream never answers again. */
    FROZEN
  }

  /** Decides. */
  public interface Fates {
    Fate of(int replica, Batch batch);
  }

  private final String name;
  public final FakeLog log = new FakeLog();
  public final FakeConsumers consumers = new FakeConsumers(log);
  public final FakeNameServer nameServer;
  public final AtomicInteger openedStreams = new AtomicInteger();
  public final AtomicInteger openedReads = new AtomicInteger();

  /** What receipts ask of producers. */
  public volatile int preferredBatchBytes;

  /** Runs after the offsets of a consumer group were looked up, before the caller gets them. */
  public volatile Runnable afterOffsets = () -> {};

  /** Copies of batches that will be applied later. Guarded by itself. */
  final List<Runnable> lingering = new ArrayList<>();

  /** Offsets by "consumer group/queue". */
  final Map<String, Long> committed = new ConcurrentHashMap<>();

  private final Map<String, Spread> spreads = new ConcurrentHashMap<>();
  private final List<Server> servers = new ArrayList<>();
  private final List<FakeStreams> streams = new ArrayList<>();
  private final List<Silence> silences = new ArrayList<>();
  volatile boolean opensNothing;
  private volatile Fates fates = (replica, batch) -> Fate.STORED;
  private volatile int leader;
  private final AtomicLong term = new AtomicLong(1);
  private long topicsVersion = 1;

  public FakeGroup() throws IOException {
    this("g0", new FakeNameServer());
  }

  /**
   * @param nameServer can have other groups; the last one that is closed closes it
   */
  FakeGroup(String name, FakeNameServer nameServer) throws IOException {
    this.name = name;
    this.nameServer = nameServer;
    for (int replica = 0; replica < 3; replica++) {
      var service = new FakeStreams(this, replica);
      streams.add(service);
      var gate = new Silence();
      silences.add(gate);
      servers.add(
          NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
              .permitKeepAliveTime(1, TimeUnit.SECONDS)
              .maxInboundMessageSize(20 << 20)
              .addService(service)
              .addService(new FakeAdmin(this, "n" + replica))
              .addService(Silence.HEALTH)
              .intercept(gate)
              .build()
              .start());
    }
  }

  public FakeGroup withTopic(String topic, int queues) {
    log.createTopic(topic, queues);
    topicsVersion++;
    announce();
    return this;
  }

  /** Adds a queue to a topic that is whole in this group. */
  public void grow(String topic) {
    log.openQueue(topic, log.queues(topic));
    topicsVersion++;
    announce();
  }

  public FakeGroup withTopic(String topic, int queues, TopicType type) {
    log.types.put(topic, type);
    return withTopic(topic, queues);
  }

  /** Makes the group report a topic as spread, to the name server and to those who ask. */
  void spread(String topic, Spread spread) {
    spreads.put(topic, spread);
    topicsVersion++;
  }

  Optional<Spread> spread(String topic) {
    return Optional.ofNullable(spreads.get(topic));
  }

  /** Producers that answer checks of a topic, connected to any replica. */
  public int checked(String topic) {
    return streams.stream().mapToInt(each -> each.checked(topic)).sum();
  }

  /** Each replica sends the check to one of its producers, if it has any. */
  public void check(String heldId, int number) {
    TransactionCheck check = log.held.check(heldId, number);
    streams.forEach(each -> each.check(check));
  }

  /** Accepts streams of producers and never opens them, like frozen processes. */
  public void openNothing() {
    opensNothing = true;
  }

  public void fates(Fates decided) {
    fates = decided;
  }

  Fates fates() {
    return fates;
  }

  /** Makes another replica the leader, and notifies the name server. */
  public void lead(int replica) {
    leader = replica;
    term.incrementAndGet();
    announce();
  }

  public int leader() {
    return leader;
  }

  /** Breaks all streams of all replicas. */
  public void breakStreams() {
    streams.forEach(FakeStreams::breakAll);
    consumers.breakAll();
  }

  /** Makes a replica take no request and send no response, while its connections stay open. */
  public void silence(int replica) {
    silences.get(replica).begin();
  }

  /** Stops a replica permanently. */
  public void kill(int replica) {
    servers.get(replica).shutdownNow();
  }

  public void announce() {
    nameServer.say(route());
  }

  public BrokerGroupRoute route() {
    var route =
        BrokerGroupRoute.newBuilder()
            .setClusterId("fake")
            .setBrokerGroup(name)
            .setTerm(term.get())
            .setLeaderNode("n" + leader)
            .setTopicsVersion(topicsVersion);
    for (int i = 0; i < servers.size(); i++) {
      route.addReplicas(
          ReplicaRoute.newBuilder()
              .setNode("n" + i)
              .setRole(i == leader ? ReplicaRole.LEADER : ReplicaRole.FOLLOWER)
              .setClientAddress("127.0.0.1:" + servers.get(i).getPort())
              .setReady(true));
    }
    for (String topic : log.topics()) {
      var its =
          TopicRoute.newBuilder()
              .setTopic(topic)
              .setType(log.types.getOrDefault(topic, TopicType.NORMAL))
              .setQueues(log.queues(topic));
      spread(topic).ifPresent(its::setSpread);
      route.addTopics(its);
    }
    return route.build();
  }

  @Override
  public void close() {
    servers.forEach(Server::shutdownNow);
    nameServer.close();
  }
}
