package io.keelmq.broker.state.machine;

import static io.keelmq.broker.state.testing.StateScript.batch;
import static io.keelmq.broker.state.testing.StateScript.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.leases.LeaseRowChecks;
import io.keelmq.broker.state.model.BodyAddress;
import io.keelmq.broker.state.model.CommandOrigin;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.FilterText;
import io.keelmq.broker.state.model.HeldId;
import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LockOwner;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.PlacedCommand;
import io.keelmq.broker.state.model.Placing;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Run;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.testing.LeaseScript;
import io.keelmq.broker.state.testing.MapTables;
import io.keelmq.broker.state.testing.Spreads;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.StateScript.FedCommand;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.testing.Seeds;
import io.keelmq.v1.log.Candidates;
import io.keelmq.v1.log.GrantLeases;
import io.keelmq.v1.log.ImportRetries;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.SettleLeases;
import io.keelmq.v1.log.Waits;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Random valid and invalid commands, sent once or several times. The state machine must never
 * throw. It must store each batch once, at consecutive offsets. Applying the same entries again
 * must give the same rows and digest, also with restarts in between.
 */
class StateModelTest {

  private static final String[] TOPICS = {"a", "b", "c", "%RETRY%g0"};

  private final long seed = Seeds.one(1);
  private final Random random = new Random(seed);
  private final List<LeaseId> leases = new ArrayList<>();

  @Test
  void storesEachBatchOnceWhateverIsRepeated() {
    // Goal: each batch is stored once per producer and sequence, at consecutive offsets. Method:
    // producers repeat any of their last batches at random, and the replies are compared with the
    // first ones.
    var script = new StateScript().raised();
    script.topic("a", 3);
    script.topic("b", 1);
    Map<String, Reply.Stored> first = new HashMap<>();
    Map<String, PlacedCommand> sent = new HashMap<>();
    long[] last = new long[4];
    long[] expectedEnds = new long[4];
    for (int step = 0; step < 5_000; step++) {
      int producer = random.nextInt(last.length);
      long back = random.nextInt(3) == 0 ? random.nextInt(Limits.PRODUCER_WINDOW) : 0;
      long sequence = Math.max(1, last[producer] + 1 - back);
      String id = producer + ":" + sequence;
      var command = sent.computeIfAbsent(id, key -> randomBatch("p" + producer, sequence));
      if (random.nextInt(50) == 0) {
        script.restart();
      }

      var stored = StateScript.expect(Reply.Stored.class, script.at(step).apply(command));

      if (first.containsKey(id)) {
        assertEquals(
            new Reply.Stored(first.get(id).queues(), first.get(id).firstOffsets(), true),
            stored,
            "seed " + seed);
      } else {
        assertTrue(!stored.duplicate(), "seed " + seed);
        for (int i = 0; i < command.runs().size(); i++) {
          var run = command.runs().get(i);
          int queue = run.topic().equals("a") ? run.queue() : 3;
          assertEquals(expectedEnds[queue], stored.firstOffsets().get(i), "seed " + seed);
          expectedEnds[queue] += run.count();
        }
        first.put(id, stored);
        last[producer] = sequence;
      }
    }
    assertRunsAreDense(script, "a", 3);
    assertRunsAreDense(script, "b", 1);
    assertTrue(first.size() > 2_000, "seed " + seed + " stored only " + first.size());
  }

  @Test
  void neverThrowsAndReplaysToTheSameRows() {
    // Goal: the state machine accepts any command and is deterministic. Method: 6,000 random
    // entries, replayed with restarts.
    var script = new StateScript().raised();
    Set<Rejection> seen = new HashSet<>();
    for (int step = 0; step < 6_000; step++) {
      script.at(step * 10L - random.nextInt(2_000));
      var commands = new ArrayList<FedCommand>();
      for (int i = random.nextInt(4); i >= 0; i--) {
        Optional<CommandOrigin> origin =
            random.nextBoolean()
                ? Optional.empty()
                : Optional.of(new CommandOrigin(1 + random.nextInt(3), random.nextInt(2_000)));
        commands.add(new FedCommand(origin, randomCommand()));
      }
      List<Outcome> outcomes = script.entry(commands);
      LeaseRowChecks.check(script.tables);
      for (var outcome : outcomes) {
        if (outcome.reply() instanceof Reply.Rejected rejected) {
          seen.add(rejected.reason());
        } else if (outcome.reply() instanceof Reply.Leased leased) {
          leased.leases().forEach(lease -> leases.add(lease.id()));
        }
      }
    }
    assertTrue(seen.size() >= 12, "seed " + seed + " met only " + seen);

    var tables = new MapTables();
    var state = new BrokerState(tables);
    for (var fed : script.log) {
      if (random.nextInt(100) == 0) {
        state = new BrokerState(tables);
      }
      for (var command : fed.commands()) {
        state.apply(fed.entry(), command.origin(), command.command());
      }
      state.finish(fed.entry());
    }

    assertEquals(script.state().applied(), state.applied(), "seed " + seed);
    assertEquals(script.tables.dump(), tables.dump(), "seed " + seed);
    assertEquals(5, new StateView(tables).digests().size(), "6,000 entries, one in 1,024");
  }

  @Test
  void holdsItsRowsTogetherWhateverPlannersAndConsumersSay() {
    // Goal: invalid grants and settlements corrupt no row. Method: random message groups, offsets
    // and leases in a FIFO group and another group, with all rows compared after each command.
    var script = new StateScript().raised();
    script.topic("a", 1, 60_000);
    script.apply(
        TestCommands.createConsumerGroup(
            "g0", new ConsumerGroupSettings(ConsumptionKind.LEASE, true, 3, false)));
    script.apply(
        TestCommands.createConsumerGroup(
            "g1", new ConsumerGroupSettings(ConsumptionKind.LEASE, false, 3, false)));
    script.apply(TestCommands.subscribeGroup("g0", "a"));
    script.apply(TestCommands.subscribeGroup("g1", "a"));
    int steps = Seeds.rounds(1_600, 4_000);
    for (int step = 0; step < steps; step++) {
      script.at(step * 50L);
      String group = "g" + random.nextInt(2);
      PlacedCommand command =
          switch (random.nextInt(11)) {
            case 0 -> plain(TestCommands.advanceTime());
            case 10 -> plain(randomFilters(group, "a"));
            case 1 -> batch("p" + step, 1, run("a", 0, 1 + random.nextInt(4)));
            case 2, 3, 4, 5 -> plain(randomGrant(script, group));
            default -> plain(randomSettlements(group, "a"));
          };
      if (step % 10 == 0) {
        long end = script.view.bounds(script.view.topic("a").orElseThrow().id(), 0).endOffset();
        script.apply(randomRetries(group, "a", 0, end - random.nextInt(40)));
      }
      Reply reply = script.apply(command);
      if (reply instanceof Reply.Leased leased) {
        leased.leases().forEach(lease -> leases.add(lease.id()));
      }
      LeaseRowChecks.check(script.tables);
    }
    assertTrue(leases.size() > steps / 8, "seed " + seed + " leased only " + leases.size());
  }

  private LogCommand randomGrant(StateScript script, String group) {
    long topicId = script.view.topic("a").orElseThrow().id();
    long groupId = script.view.consumerGroup(group).orElseThrow().id();
    long next = script.view.cursor(groupId, topicId, 0).orElseThrow().nextOffset();
    long end = script.view.bounds(topicId, 0).endOffset();
    var candidates = new ArrayList<Candidates>();
    for (int i = random.nextInt(4); i >= 0; i--) {
      candidates.add(
          Commands.candidates(
              random.nextInt(4) - 1,
              OffsetSet.range(next + random.nextInt(9), 1 + random.nextInt(4))));
    }
    var ready = new ArrayList<>(script.view.ready(groupId, topicId, 0, 0, 20));
    for (var waiting : script.view.waiting(groupId, topicId, 0)) {
      ready.addAll(script.view.waitingFor(groupId, topicId, 0, waiting.wanted(), 0, 3));
    }
    GrantLeases.Grant grant =
        ready.isEmpty() || random.nextBoolean()
            ? TestCommands.fromCursor(
                next, Math.min(end, next + random.nextInt(9)), candidates, randomWaits(next))
            : randomFromReady(ready.get(random.nextInt(ready.size())));
    int judgedUpTo =
        random.nextInt(4) == 0 ? random.nextInt(4) - 1 : script.view.newestFilter(groupId, topicId);
    return TestCommands.grantLeases(
        group, "a", 0, 0, "c", "", 1_000, List.of(grant, grant), judgedUpTo);
  }

  private List<Waits> randomWaits(long next) {
    var waits = new ArrayList<Waits>();
    for (int i = random.nextInt(4); i > 0; i--) {
      waits.add(
          TestCommands.waits(
              random.nextInt(4) - 1,
              OffsetSet.range(next + random.nextInt(9), 1 + random.nextInt(4)),
              random.nextBoolean() ? List.of(1) : List.of(random.nextInt(3), 3)));
    }
    return waits;
  }

  private LogCommand randomFilters(String group, String topic) {
    var text =
        new FilterText(
            random.nextBoolean() ? FilterText.Kind.TAG : FilterText.Kind.SQL,
            "f" + random.nextInt(70));
    return TestCommands.updateFilters(
        group,
        topic,
        random.nextBoolean() ? List.of(text, text) : List.of(),
        List.of(random.nextInt(9)),
        List.of(random.nextInt(9)));
  }

  private GrantLeases.Grant randomFromReady(StateRecords.Batch batch) {
    long first = batch.offsets().first();
    return TestCommands.fromReady(
        batch.id(),
        List.of(
            Commands.candidates(
                random.nextInt(4) - 1, OffsetSet.range(first + random.nextInt(2), 3)),
            Commands.candidates(batch.messageGroupHash(), OffsetSet.range(first, 1))),
        OffsetSet.of(first + random.nextInt(5)),
        random.nextBoolean()
            ? randomWaits(first)
            : List.of(TestCommands.waits(0, OffsetSet.range(first, 2), List.of())));
  }

  @Test
  void oneOtherCommandGivesAnotherDigest() {
    var one = new StateScript().raised();
    one.topic("a", 1);
    one.apply(batch("p", 1, run("a", 0, 1)));
    var other = new StateScript().raised();
    other.topic("a", 1);
    other.apply(batch("p", 1, run("a", 0, 2)));

    assertNotEquals(one.state().applied().digest(), other.state().applied().digest());
  }

  @Test
  void keepsOnlyTheLastDigests() {
    var script = new StateScript().raised();
    for (int i = 0; i < 40_000; i++) {
      script.apply(TestCommands.advanceTime());
    }

    var digests = script.view.digests();

    assertEquals(16, digests.size());
    assertEquals(40_000 / 1_024 * 1_024, digests.get(15).index());
    assertEquals((40_000 / 1_024 - 15) * 1_024, digests.get(0).index());
  }

  private void assertRunsAreDense(StateScript script, String name, int queues) {
    long id = script.view.topic(name).orElseThrow().id();
    for (int queue = 0; queue < queues; queue++) {
      long next = 0;
      for (var run : script.view.runs(id, queue, 0, Integer.MAX_VALUE)) {
        assertEquals(next, run.firstOffset(), "seed " + seed);
        next += run.count();
      }
      assertEquals(script.view.bounds(id, queue).endOffset(), next, "seed " + seed);
    }
  }

  private PlacedCommand randomBatch(String producer, long sequence) {
    var runs = new Run[1 + random.nextInt(4)];
    for (int i = 0; i < runs.length; i++) {
      int count = 1 + random.nextInt(5);
      runs[i] =
          random.nextInt(4) == 0
              ? run("b", 0, count, i * 1_000)
              : run("a", random.nextInt(3), count, i * 1_000);
    }
    return batch(producer, sequence, runs);
  }

  private PlacedCommand randomCommand() {
    String topic = random.nextInt(20) == 0 ? "?" : TOPICS[random.nextInt(TOPICS.length)];
    String group = random.nextInt(20) == 0 ? "?" : "g" + random.nextInt(3);
    var offsets = List.of(TestCommands.queueOffset(random.nextInt(4) - 1, random.nextInt(40) - 2));
    return switch (random.nextInt(38)) {
      case 35 ->
          plain(
              TestCommands.importOffsets(group, topic, random.nextBoolean() ? offsets : List.of()));
      case 36 -> plain(randomRetries(group, topic, random.nextInt(3) - 1, random.nextInt(9)));
      case 37 ->
          plain(
              random.nextBoolean()
                  ? TestCommands.endSubscription(group, topic)
                  : TestCommands.startOffsets(group, topic, random.nextInt(3) - 1));
      case 33, 34 -> plain(randomHousekeeping(group));
      case 30, 31, 32 -> plain(randomOfOffsetGroup(group, topic));
      case 26, 27 -> plain(randomPlacement(topic));
      // Always the first group: any other one refuses most commands for topics.
      case 28 ->
          plain(TestCommands.putBrokerGroups(Spreads.GROUPS.subList(0, random.nextInt(4)), 0));
      case 29 ->
          plain(
              switch (random.nextInt(4)) {
                case 0, 1 -> TestCommands.catalogueFollowed(random.nextInt(6_000));
                case 2 -> TestCommands.deleteTopic(topic, OptionalLong.of(random.nextInt(6_000)));
                default ->
                    TestCommands.adoptMessageIds(
                        topic,
                        List.of(
                            TestCommands.storedId(
                                "c",
                                "m" + random.nextInt(9),
                                random.nextInt(2_000_000),
                                1,
                                random.nextInt(9),
                                Optional.empty())));
              });
      case 0 ->
          plain(
              TestCommands.createTopic(
                  topic,
                  TopicType.ofCode(1 + random.nextInt(5)),
                  random.nextInt(4),
                  random.nextInt(2) * 5_000L));
      case 1 ->
          plain(
              TestCommands.alterTopic(
                  topic,
                  OptionalInt.of(random.nextInt(5)),
                  OptionalLong.of(random.nextInt(9_000) - 1)));
      case 2 ->
          plain(
              random.nextInt(4) == 0
                  ? TestCommands.deleteTopic(topic)
                  : TestCommands.alterTopic(topic, OptionalInt.empty(), OptionalLong.empty()));
      case 3 ->
          plain(
              TestCommands.createConsumerGroup(
                  group,
                  random.nextBoolean()
                      ? ConsumerGroupSettings.of(ConsumptionKind.OFFSET)
                      : new ConsumerGroupSettings(
                          ConsumptionKind.LEASE, random.nextBoolean(), 2, false)));
      case 4 -> plain(TestCommands.deleteConsumerGroup(group));
      case 5 -> plain(TestCommands.seekOffsets(group, topic, offsets));
      case 6, 7 -> plain(TestCommands.commitOffsets(group, topic, random.nextInt(3), offsets));
      case 8, 9 -> plain(TestCommands.advanceTime());
      case 14 -> plain(TestCommands.subscribeGroup(group, topic));
      case 15, 16 -> plain(randomGrant(group, topic));
      case 17, 18 -> plain(randomSettlements(group, topic));
      case 10, 11 ->
          StateScript.byId(
              "c" + random.nextInt(2), topic, random.nextInt(4) - 1, "m" + random.nextInt(500));
      case 19 -> plain(TestCommands.recallMessage(topic, randomHeld()));
      case 20 -> plain(TestCommands.endTransaction(topic, randomHeld(), random.nextBoolean()));
      case 21 ->
          TestCommands.placedSend(
              TestCommands.clientMessageIds("c"),
              List.of(
                  TestCommands.run(
                      topic,
                      random.nextInt(3),
                      1,
                      random.nextInt(3) * 100,
                      10,
                      List.of("h" + random.nextInt(500)),
                      randomPlacing())));
      case 22 -> randomRelocation();
      case 24 -> plain(randomFilters(group, topic));
      case 25 -> plain(TestCommands.alterConsumerGroup(group, random.nextInt(9_000) - 1_000));
      case 23 ->
          plain(
              TestCommands.trimQueues(
                  List.of(
                      TestCommands.trim(
                          random.nextInt(6) - 1,
                          random.nextInt(4) - 1,
                          random.nextInt(60) - 1,
                          random.nextBoolean()
                              ? TestCommands.bySize(random.nextInt(3) - 1)
                              : TestCommands.byDisk(random.nextInt(9_000) - 1_000)))));
      default ->
          batch(
              "p" + random.nextInt(3),
              random.nextInt(2),
              random.nextInt(300),
              run(topic, random.nextInt(4) - 1, random.nextInt(4)));
    };
  }

  private LogCommand randomRetries(String group, String topic, int queue, long toOffset) {
    var retries = new ArrayList<ImportRetries.Retry>();
    for (int i = random.nextInt(4); i > 0; i--) {
      retries.add(
          TestCommands.importedRetry(
              toOffset - random.nextInt(4),
              random.nextInt(9),
              StateScript.time(random.nextInt(20_000)),
              random.nextInt(4) - 1));
    }
    return TestCommands.importRetries(group, topic, queue, retries);
  }

  private LogCommand randomHousekeeping(String group) {
    int queue = random.nextInt(3) - 1;
    return switch (random.nextInt(4)) {
      case 0 -> TestCommands.pauseConsumerGroup(group, random.nextInt(4) == 0);
      case 1 ->
          TestCommands.trimQueues(
              List.of(
                  TestCommands.trim(
                      random.nextInt(6) - 1,
                      queue,
                      random.nextInt(60) - 1,
                      TestCommands.byPurge())));
      default ->
          TestCommands.finishDeadLetters(
              group,
              queue,
              List.of(
                  Commands.candidates(
                      random.nextInt(3),
                      OffsetSet.range(random.nextInt(9), 1 + random.nextInt(4)))),
              random.nextBoolean());
    };
  }

  private LogCommand randomOfOffsetGroup(String group, String topic) {
    int queue = random.nextInt(4) - 1;
    long offset = random.nextInt(9) - 1L;
    var owner = new LockOwner("c".repeat(random.nextInt(3)), "h");
    return switch (random.nextInt(7)) {
      case 0 ->
          TestCommands.setOffsets(
              group, topic, List.of(TestCommands.commit(queue, offset, random.nextInt(3) - 1L)));
      case 1 -> TestCommands.lockQueues(group, topic, owner, List.of(queue, 0, queue));
      case 2 -> TestCommands.unlockQueues(group, topic, owner, List.of(queue, 0, queue));
      case 3 -> TestCommands.openGroupTopic(group, random.nextBoolean());
      case 4 ->
          TestCommands.convertConsumerGroup(
              group,
              ConsumerGroupSettings.of(ConsumptionKind.ofCode(1 + random.nextInt(2))),
              List.of(topic, topic));
      default ->
          TestCommands.sendBack(
              group,
              topic,
              queue,
              offset,
              random.nextInt(4) - 1,
              random.nextInt(4) == 0
                  ? OptionalLong.empty()
                  : OptionalLong.of(random.nextInt(900) - 9L));
    };
  }

  private LogCommand randomPlacement(String topic) {
    List<String> groups = Spreads.GROUPS.subList(0, random.nextInt(4));
    var homes = new ArrayList<Integer>();
    var heads = new ArrayList<Integer>();
    for (int queue = random.nextInt(4); queue >= 0; queue--) {
      homes.add(random.nextInt(20) == 0 ? -1 : random.nextInt(Math.max(1, groups.size())));
      heads.add(random.nextInt(20) == 0 ? 9 : random.nextInt(3) - 1);
    }
    return TestCommands.placeTopic(
        topic,
        TopicType.ofCode(1 + random.nextInt(5)),
        random.nextInt(2) * 5_000L,
        0,
        new Spread(
            random.nextInt(6_000),
            groups,
            homes,
            heads,
            random.nextInt(9) / 8,
            random.nextInt(3) > 0
                ? Spread.Moves.NONE
                : new Spread.Moves(
                    homes.stream().map(home -> random.nextInt(3) - 1).toList(),
                    List.of(random.nextInt(3)),
                    random.nextInt(4) - 1,
                    random.nextBoolean())),
        random.nextInt(4) == 0 ? OptionalLong.empty() : OptionalLong.of(random.nextInt(2) - 1));
  }

  /** A relocation of rows that may exist, with addresses that they may have. */
  private PlacedCommand randomRelocation() {
    var from = new BodyAddress(random.nextInt(6_000), random.nextInt(3) * 100);
    var run = TestCommands.runKey(random.nextInt(6), random.nextInt(3), random.nextInt(60) - 1);
    var held = TestCommands.heldKey(random.nextInt(6), randomHeld());
    int bytes = random.nextInt(5) * 10;
    return TestCommands.placedRelocation(
        List.of(
            TestCommands.copy(from, random.nextInt(900), bytes, List.of(run, run), List.of(held))));
  }

  private Placing randomPlacing() {
    return new Placing(
        random.nextInt(3) == 0 ? 0 : StateScript.time(random.nextInt(120_000)),
        random.nextInt(3) == 0,
        random.nextInt(4) == 0 ? random.nextInt(3_000) - 100 : 0);
  }

  private HeldId randomHeld() {
    return new HeldId(random.nextInt(6_000), random.nextInt(3) * 100);
  }

  /** A random grant, also with random message groups for a FIFO group. */
  private LogCommand randomGrant(String group, String topic) {
    var grants = new ArrayList<GrantLeases.Grant>();
    for (int i = random.nextInt(3); i >= 0; i--) {
      var candidates = new ArrayList<Candidates>();
      for (int j = random.nextInt(3); j >= 0; j--) {
        candidates.add(Commands.candidates(random.nextInt(3) - 1, randomOffsets()));
      }
      long from = random.nextInt(60) - 1L;
      grants.add(
          random.nextInt(3) > 0
              ? TestCommands.fromCursor(
                  from, from + random.nextInt(30) - 1, candidates, randomWaits(Math.max(0, from)))
              : TestCommands.fromReady(
                  randomLease(), candidates, randomOffsets(), randomWaits(random.nextInt(60))));
    }
    return TestCommands.grantLeases(
        group,
        topic,
        random.nextInt(4) - 1,
        random.nextInt(2),
        "c",
        "",
        random.nextInt(3_000) + 900,
        grants,
        random.nextInt(4));
  }

  private LogCommand randomSettlements(String group, String topic) {
    var kinds = LeaseScript.FIRST_SETTLEMENTS.toArray(SettleLeases.Kind[]::new);
    var settlements = new ArrayList<SettleLeases.Settlement>();
    for (int i = random.nextInt(5); i >= 0; i--) {
      settlements.add(
          TestCommands.settlement(
              kinds[random.nextInt(kinds.length)],
              randomLease(),
              random.nextBoolean() ? OffsetSet.EMPTY : randomOffsets(),
              1_000 + random.nextInt(1_000) - (random.nextInt(20) == 0 ? 2_000 : 0)));
    }
    return TestCommands.settleLeases(
        group, topic, Math.max(0, random.nextInt(4) - 2), random.nextInt(4) / 3, settlements);
  }

  /** A lease that may exist. Entries are numbered from 1. */
  private LeaseId randomLease() {
    return leases.isEmpty() || random.nextInt(10) == 0
        ? new LeaseId(random.nextInt(6_000) - 1, random.nextInt(3))
        : leases.get(leases.size() - 1 - random.nextInt(Math.min(30, leases.size())));
  }

  private OffsetSet randomOffsets() {
    var offsets = new OffsetSet.Builder();
    long next = random.nextInt(60);
    for (int i = random.nextInt(3); i >= 0; i--) {
      long end = next + 1 + random.nextInt(6);
      offsets.add(next, end);
      next = end + random.nextInt(3);
    }
    return offsets.build();
  }

  private static PlacedCommand plain(LogCommand command) {
    return new PlacedCommand(command);
  }
}
