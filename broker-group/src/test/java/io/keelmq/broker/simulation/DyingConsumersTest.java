package io.keelmq.broker.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.simulation.clients.Client;
import io.keelmq.broker.simulation.clients.DeadLetterTool;
import io.keelmq.broker.simulation.clients.DyingConsumer;
import io.keelmq.broker.simulation.clients.DyingConsumer.Protocol;
import io.keelmq.broker.simulation.clients.Operator;
import io.keelmq.broker.simulation.clients.Sender;
import io.keelmq.broker.simulation.cluster.Cluster;
import io.keelmq.broker.simulation.cluster.Tampering;
import io.keelmq.broker.simulation.oracle.Model;
import io.keelmq.broker.simulation.oracle.ModelTopic;
import io.keelmq.broker.simulation.oracle.Promise;
import io.keelmq.broker.simulation.oracle.Subscription;
import io.keelmq.broker.simulation.oracle.TrueDeadLetters;
import io.keelmq.broker.simulation.oracle.TrueDeadLetters.Fate;
import io.keelmq.broker.simulation.world.Host;
import io.keelmq.broker.simulation.world.World;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.testing.Seeds;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.SyncLiteNamesRequest;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.SettleLeases;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Goal: only a message that the application has failed becomes a dead letter, and a message that
 * kills its consumer becomes one too.
 *
 * <p>Method: consumers of each protocol prefetch a backlog, and then die or are slow. {@link
 * TrueDeadLetters} compares the dead letters with what their listeners did. All times are virtual.
 */
class DyingConsumersTest {
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration PATIENCE = Duration.ofMinutes(30);
  private static final int MESSAGE_GROUPS = 8;

  enum Kind {
    PLAIN,
    FIFO,
    LITE
  }

  private final List<DyingConsumer> consumers = new ArrayList<>();
  private final List<String> messageGroups = new ArrayList<>();
  private final Model model = new Model(EnumSet.noneOf(Promise.class));
  private Tampering tampering = Tampering.NONE;
  private Kind kind = Kind.PLAIN;
  private World world;
  private Cluster cluster;
  private Client client;
  private Operator operator;
  private Subscription group;
  private TrueDeadLetters check;

  static Stream<Arguments> runs() {
    return LongStream.of(Seeds.series(1, Seeds.rounds(2, 50)))
        .boxed()
        .flatMap(seed ->
            Stream.of(Protocol.values())
                .flatMap(protocol ->
                    Stream.of(Kind.values())
                        .filter(kind -> protocol != Protocol.POP || kind == Kind.PLAIN)
                        .map(kind -> Arguments.of(protocol, kind, seed))));
  }

  @ParameterizedTest
  @MethodSource("runs")
  void onlyKillersAndFailedMessagesBecomeDeadLetters(Protocol protocol, Kind kind, long seed) {
    this.kind = kind;

    playWithKillers(protocol, seed);

    assertEquals(Optional.empty(), finish());
  }

  @ParameterizedTest
  @EnumSource(Protocol.class)
  void aCrashLoopCostsNoMessageAndTheRestFlowsInParallel(Protocol protocol) {
    setUp(1, 17);
    send(1_000, number -> Fate.SUCCEEDS);
    start(1, protocol, 20, () -> SECOND, Duration.ofSeconds(3));

    for (int kill = 0; kill < 20; kill++) {
      passUntil(consumers.get(0)::isWorking);
      pass(SECOND.dividedBy(2));
      consumers.get(0).kill();
    }
    // One at a time, they would take 1,000 s.
    pass(Duration.ofMinutes(4));

    assertEquals(Optional.empty(), check.open(Fate.SUCCEEDS));
    assertEquals(Optional.empty(), finish());
  }

  @ParameterizedTest
  @CsvSource({"2000, 60, 150, 3", "500, 5, 100, 3", "1000, 5, 200, 17", "4000, 5, 30, 1"})
  void aSlowPopListenerGetsEveryMessage(
      long workMillis, int invisibleSeconds, int backlog, int maxAttempts) {
    setUp(1, maxAttempts);
    send(backlog, number -> Fate.SUCCEEDS);

    start(
        1,
        Protocol.POP,
        1,
        () -> Duration.ofMillis(workMillis),
        Duration.ofSeconds(invisibleSeconds));

    assertEquals(Optional.empty(), finish());
  }

  @ParameterizedTest
  @CsvSource({"55, 3", "600, 1"})
  void popListenersThatWaitForADatabaseGetEveryMessage(int outageSeconds, int maxAttempts) {
    setUp(1, maxAttempts);
    send(100, number -> Fate.SUCCEEDS);
    long backNanos = world.nowNanos() + Duration.ofSeconds(outageSeconds).toNanos();

    start(
        3,
        Protocol.POP,
        20,
        () -> Duration.ofNanos(Math.max(1_000_000, backNanos - world.nowNanos())),
        Duration.ofSeconds(10));

    assertEquals(Optional.empty(), finish());
  }

  @Test
  void popMessagesThatOverrunTheirLeasesEndAndLetOthersPass() {
    setUp(1, 3);
    send(10, number -> Fate.OVERRUNS);
    start(1, Protocol.POP, 20, () -> Duration.ofMillis(10), Duration.ofSeconds(5));

    for (int round = 0; round < 100 && check.open(Fate.OVERRUNS).isPresent(); round++) {
      send(1, number -> Fate.SUCCEEDS);
      pass(Duration.ofSeconds(12));
      assertEquals(Optional.empty(), check.open(Fate.SUCCEEDS));
      new DeadLetterTool(client, group).list(check::deadLetter);
    }

    assertEquals(Optional.empty(), finish());
  }

  @ParameterizedTest
  @EnumSource(Protocol.class)
  void findsALetterThatNoListenerHasFailed(Protocol protocol) {
    tampering = planted(false, SettleLeases.Kind.NACK);

    playWithKillers(protocol, 1);

    String found = finish().orElseThrow();
    assertTrue(found.contains("and is a dead letter"), found);
  }

  @Test
  void findsAKillerThatNeverEnds() {
    tampering = planted(true, SettleLeases.Kind.ABANDON);

    playWithKillers(Protocol.STREAM, 1);

    String found = finish().orElseThrow();
    assertTrue(found.contains("neither done nor a dead letter"), found);
  }

  /** All grants are the same, and so is the end of the leases of all consumers that are gone. */
  private static Tampering planted(boolean prefetched, SettleLeases.Kind forGone) {
    return new Tampering() {
      @Override
      public LogCommand command(LogCommand proposed) {
        if (proposed.hasGrantLeases()) {
          return TestCommands.grantLeases(
              proposed.getGrantLeases().getConsumerGroup(),
              proposed.getGrantLeases().getTopic(),
              proposed.getGrantLeases().getQueue(),
              proposed.getGrantLeases().getGeneration(),
              proposed.getGrantLeases().getClientId(),
              proposed.getGrantLeases().getAttemptId(),
              proposed.getGrantLeases().getInvisibleMillis(),
              proposed.getGrantLeases().getGrantsList(),
              proposed.getGrantLeases().getJudgedUpTo(),
              prefetched);
        }
        if (proposed.hasSettleLeases()) {
          return TestCommands.settleLeases(
              proposed.getSettleLeases().getConsumerGroup(),
              proposed.getSettleLeases().getTopic(),
              proposed.getSettleLeases().getQueue(),
              proposed.getSettleLeases().getGeneration(),
              proposed.getSettleLeases().getSettlementsList().stream()
                  .map(one ->
                      Commands.isForGoneConsumer(one.getKind())
                          ? TestCommands.settlement(
                              forGone,
                              LeaseId.of(one.getLease()),
                              OffsetSet.of(one.getOffsets()),
                              0)
                          : one)
                  .toList());
        }
        return proposed;
      }
    };
  }

  /** Two messages kill and some fail, while leaders change and a consumer is killed besides. */
  private void playWithKillers(Protocol protocol, long seed) {
    setUp(seed, 3);
    List<Integer> killers = List.of(world.between(0, 39), world.between(40, 119));
    // After a failure, the real FIFO clients drop or retry on their own, which these do not model.
    send(
        120,
        number ->
            killers.contains(number)
                ? Fate.KILLS
                : kind == Kind.PLAIN && number % 29 == 0 ? Fate.FAILS : Fate.SUCCEEDS);
    start(
        world.between(1, 3),
        protocol,
        world.pick(List.of(1, 20)),
        () -> Duration.ofNanos(world.upToMillis(300)),
        Duration.ofSeconds(10));
    for (int i = 0; i < 4; i++) {
      pass(Duration.ofNanos(world.upToMillis(10_000)));
      if (i == 2) {
        world.pick(consumers).kill();
      } else {
        cluster.changeLeader();
      }
    }
  }

  private void setUp(long seed, int maxAttempts) {
    ModelTopic topic = model.addTopic("jobs");
    group =
        model.subscribe(
            "workers",
            topic,
            new Subscription.Settings(ConsumerGroupKind.LEASE, kind != Kind.PLAIN, false));
    check = new TrueDeadLetters(maxAttempts);
    world = new World(seed);
    cluster = new Cluster(world, 3, 1, model, tampering);
    client = new Client(new Host(world, "app"), cluster, model);
    operator = new Operator(client);
    complete(() -> cluster.start(LevelRange.NEWEST));
    complete(
        kind == Kind.LITE
            ? () -> operator.createLiteTopic(topic)
            : () -> operator.createTopic(topic, 4, List.of()));
    complete(() -> operator.createConsumerGroup(group));
    complete(() -> new DeadLetterTool(client, group).allowAttempts(maxAttempts));
    for (int i = 0; i < MESSAGE_GROUPS; i++) {
      messageGroups.add(kind == Kind.PLAIN ? "" : "order-" + i);
    }
    if (kind == Kind.LITE) {
      complete(() -> operator.bind(group, false, false));
      complete(() -> subscribe("first"));
    }
  }

  private void subscribe(String clientId) {
    if (kind == Kind.LITE) {
      operator.syncNames(group, clientId, SyncLiteNamesRequest.Action.REPLACE, messageGroups);
    }
  }

  private void send(int messages, Function<Integer, Fate> fates) {
    List<Sender> senders =
        messageGroups.stream()
            .map(
                name -> new Sender(client, "shop" + name, group.topic(), OptionalInt.empty(), name))
            .toList();
    for (int number = 0; number < messages; number++) {
      check.sent(senders.get(number % MESSAGE_GROUPS).sendOne(), fates.apply(number));
    }
    pass(Duration.ofSeconds(3));
  }

  private void start(
      int count, Protocol protocol, int threads, Supplier<Duration> work, Duration invisible) {
    var application =
        new DyingConsumer.Application(protocol, threads, work, invisible, this::subscribe);
    for (int i = 0; i < count; i++) {
      consumers.add(new DyingConsumer(world, cluster, model, group, application, check, i + 1));
      consumers.get(i).start();
    }
  }

  /** Lets all messages come to their end, and returns what is wrong then. */
  private Optional<String> finish() {
    long endNanos = world.nowNanos() + PATIENCE.toNanos();
    do {
      new DeadLetterTool(client, group).list(check::deadLetter);
      pass(Duration.ofSeconds(10));
    } while (check.wrongLetter().isEmpty()
        && check.open(Fate.values()).isPresent()
        && world.nowNanos() < endNanos);
    new DeadLetterTool(client, group).list(check::deadLetter);
    pass(SECOND);

    return check.wrongLetter().or(() -> check.open(Fate.values()));
  }

  private void passUntil(Supplier<Boolean> condition) {
    for (int step = 0; !condition.get(); step++) {
      assertTrue(step < 1_000, "the consumer gets no message");
      pass(Duration.ofMillis(100));
    }
  }

  private void complete(Runnable change) {
    change.run();
    pass(Duration.ofSeconds(3));
    assertFalse(operator.isBusy());
  }

  private void pass(Duration span) {
    world.pass(span, 3_000_000);
  }
}
