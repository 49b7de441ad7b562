package io.keelmq.broker.state.topics;

import static io.keelmq.broker.state.testing.StateScript.time;

import io.keelmq.broker.state.model.BodyAddress;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.HeldId;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.PlacedCommand;
import io.keelmq.broker.state.model.Placing;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Run;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.HeldKey;
import io.keelmq.v1.log.RunKey;
import io.keelmq.v1.log.SettleLeases;
import io.keelmq.v1.log.Trim;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;

/**
 * A log whose records are numbers, the rows that refer to them, and a leader that relocates and
 * trims at random, including late and repeated commands. The old log is deleted as soon as no row
 * refers to it, so a stale address points to nothing.
 */
public final class RelocationPlay {

  private static final int RECORD_BYTES = 10;
  private static final String[] TOPICS = {"kept", "short", "later", "deals"};

  /** The position of a message in a queue. */
  private record Place(long topicId, int queue, long offset) {}

  private final StateScript script;
  private final Random random;
  private final String seed;

  /** The record at each position of each entry. */
  private final TreeMap<Long, Map<Integer, Integer>> log = new TreeMap<>();

  private final Map<Place, Integer> messages = new HashMap<>();
  private final Map<HeldId, List<Integer>> waiting = new HashMap<>();
  private final List<PlacedCommand> earlier = new ArrayList<>();
  private final Map<PlacedCommand, List<List<Integer>>> copies = new HashMap<>();
  private int nextMessage;
  private long nowMillis;
  private long sequence;
  private int relocated;
  private int moot;
  private int freed;

  public RelocationPlay(StateScript script, long seed) {
    this.script = script;
    this.random = new Random(seed);
    this.seed = "seed " + seed;
  }

  StateScript script() {
    return script;
  }

  int relocated() {
    return relocated;
  }

  /** The number of rows that a command named but that had another address by then. */
  int moot() {
    return moot;
  }

  /** The number of deleted log entries, to which no row referred. */
  int freed() {
    return freed;
  }

  long deadLetters() {
    return script
        .view
        .topic("%DLQ%g")
        .map(topic -> script.view.bounds(topic.id(), 0).endOffset())
        .orElse(0L);
  }

  public void begin() {
    script.topic("kept", 2);
    script.topic("short", 1, 60_000);
    script.topic("later", 1, TopicType.DELAY);
    script.topic("deals", 1, TopicType.TRANSACTION);
    script.apply(
        TestCommands.createConsumerGroup(
            "g", new ConsumerGroupSettings(ConsumptionKind.LEASE, false, 3, false)));
    script.apply(TestCommands.subscribeGroup("g", "short"));
  }

  public void step() {
    nowMillis += random.nextInt(20) == 0 ? random.nextInt(20_000) : random.nextInt(200);
    script.at(nowMillis);
    if (random.nextInt(60) == 0) {
      script.restart();
    }
    switch (random.nextInt(12)) {
      case 0, 1, 2 -> send();
      case 3 -> decide();
      case 4 -> giveUp();
      case 5 -> trim();
      case 6, 7 -> script.apply(TestCommands.advanceTime());
      case 8 -> again();
      default -> relocate();
    }
  }

  private void send() {
    String topic = TOPICS[random.nextInt(TOPICS.length)];
    Placing placing =
        switch (topic) {
          case "later" -> Placing.at(time(nowMillis + random.nextInt(40_000) - 5_000));
          case "deals" -> Placing.onCommit(0);
          default -> Placing.AT_ONCE;
        };
    var runs = new ArrayList<Run>();
    var records = new ArrayList<List<Integer>>();
    int position = 50;
    for (int i = 1 + random.nextInt(2); i > 0; i--) {
      int count = 1 + random.nextInt(3);
      var its = new ArrayList<Integer>();
      for (int j = 0; j < count; j++) {
        its.add(nextMessage++);
      }
      records.add(its);
      int queue = topic.equals("kept") ? random.nextInt(2) : 0;
      runs.add(
          TestCommands.run(
              topic, queue, count, position, count * RECORD_BYTES, List.of(), placing));
      position += count * RECORD_BYTES;
    }
    var reply =
        StateScript.expect(
            Reply.Stored.class,
            script.apply(StateScript.batch("p", ++sequence, runs.toArray(Run[]::new))));
    for (int i = 0; i < runs.size(); i++) {
      put(runs.get(i).position(), records.get(i));
      if (reply.firstOffsets().get(i) == Reply.Stored.HELD) {
        waiting.put(reply.held().get(i).orElseThrow(), records.get(i));
      }
    }
  }

  /** Adds a body to the last applied entry. */
  private void put(int position, List<Integer> records) {
    Map<Integer, Integer> entry =
        log.computeIfAbsent(script.state().applied().index(), index -> new HashMap<>());
    for (int i = 0; i < records.size(); i++) {
      entry.put(position + i * RECORD_BYTES, records.get(i));
    }
  }

  private void decide() {
    long deals = id("deals");
    script.view.held(deals, Optional.empty(), 10).stream()
        .skip(random.nextInt(3))
        .findFirst()
        .ifPresent(half ->
            script.apply(TestCommands.endTransaction("deals", half.id(), random.nextBoolean())));
    script.view.held(id("later"), Optional.empty(), 10).stream()
        .skip(random.nextInt(8))
        .findFirst()
        .ifPresent(delayed -> script.apply(TestCommands.recallMessage("later", delayed.id())));
  }

  /** Turns some messages of the short-lived topic into dead letters, which outlive it. */
  private void giveUp() {
    long topic = id("short");
    long group = script.view.consumerGroup("g").orElseThrow().id();
    long next = script.view.cursor(group, topic, 0).orElseThrow().nextOffset();
    long end = script.view.bounds(topic, 0).endOffset();
    if (next >= end) {
      return;
    }
    long to = Math.min(end, next + 1 + random.nextInt(4));
    var all = OffsetSet.range(next, (int) (to - next));
    var reply =
        script.apply(
            TestCommands.grantLeases(
                "g",
                "short",
                0,
                0,
                "c",
                "",
                10_000,
                List.of(TestCommands.fromCursor(next, to, List.of(Commands.candidates(0, all))))));
    for (var lease : StateScript.expect(Reply.Leased.class, reply).leases()) {
      var kind = random.nextBoolean() ? SettleLeases.Kind.DEAD_LETTER : SettleLeases.Kind.ACK;
      script.apply(
          TestCommands.settleLeases(
              "g",
              "short",
              0,
              0,
              List.of(
                  TestCommands.settlement(
                      kind, lease.id(), OffsetSet.of(lease.offsets().first()), 0),
                  TestCommands.settlement(SettleLeases.Kind.ACK, lease.id(), OffsetSet.EMPTY, 0))));
    }
  }

  private void trim() {
    Topic topic = script.view.topic("kept").orElseThrow();
    int queue = random.nextInt(2);
    var bounds = script.view.bounds(topic.id(), queue);
    long to = bounds.firstOffset() + random.nextInt(6);
    if (random.nextInt(10) == 0) {
      script.apply(
          TestCommands.alterTopic(
              "kept",
              OptionalInt.empty(),
              OptionalLong.empty(),
              OptionalLong.of(random.nextInt(2) * 100L)));
    }
    Trim reason =
        random.nextBoolean()
            ? TestCommands.byDisk(random.nextInt(30_000))
            : TestCommands.bySize(topic.retentionBytes());
    script.apply(
        TestCommands.trimQueues(List.of(TestCommands.trim(topic.id(), queue, to, reason))));
  }

  /** Relocates some bodies of the oldest entries. */
  private void relocate() {
    if (log.isEmpty()) {
      return;
    }
    long below = log.firstKey() + random.nextInt(60);
    var runs = new TreeMap<Long, Map<Integer, List<RunKey>>>();
    var held = new TreeMap<Long, Map<Integer, List<HeldKey>>>();
    var sizes = new HashMap<BodyAddress, Integer>();
    eachRun((key, run) -> {
      if (run.logIndex() < below && random.nextInt(4) > 0) {
        runs.computeIfAbsent(run.logIndex(), index -> new TreeMap<>())
            .computeIfAbsent(run.position(), position -> new ArrayList<>())
            .add(key);
        sizes.put(run.address(), run.bytes());
      }
    });
    for (String topic : List.of("later", "deals")) {
      for (var one : script.view.held(id(topic), Optional.empty(), 1_000)) {
        if (one.run().logIndex() < below && random.nextInt(4) > 0) {
          held.computeIfAbsent(one.run().logIndex(), index -> new TreeMap<>())
              .computeIfAbsent(one.run().position(), position -> new ArrayList<>())
              .add(TestCommands.heldKey(id(topic), one.id()));
          sizes.put(one.run().address(), one.run().bytes());
        }
      }
    }
    var bodies = new ArrayList<TestCommands.Copy>();
    var records = new ArrayList<List<Integer>>();
    int position = 40;
    for (var body : sizes.entrySet()) {
      BodyAddress from = body.getKey();
      List<RunKey> itsRuns =
          runs.getOrDefault(from.logIndex(), Map.of()).getOrDefault(from.position(), List.of());
      List<HeldKey> itsHeld =
          held.getOrDefault(from.logIndex(), Map.of()).getOrDefault(from.position(), List.of());
      if (bodies.size() < 40) {
        bodies.add(TestCommands.copy(from, position, body.getValue(), itsRuns, itsHeld));
        records.add(records(from, body.getValue(), "a relocation"));
        position += body.getValue();
      }
    }
    var command = TestCommands.placedRelocation(bodies);
    earlier.add(command);
    copies.put(command, records);
    if (random.nextInt(4) > 0) {
      apply(command);
    }
  }

  /** Applies an earlier relocation, either again or late. */
  private void again() {
    if (!earlier.isEmpty()) {
      apply(earlier.get(Math.max(0, earlier.size() - 1 - random.nextInt(20))));
    }
  }

  private void apply(PlacedCommand command) {
    script.apply(command);
    List<List<Integer>> records = copies.get(command);
    for (int i = 0; i < records.size(); i++) {
      put(command.bodyPositions().get(i), records.get(i));
    }
    long index = script.state().applied().index();
    for (int i = 0; i < records.size(); i++) {
      int position = command.bodyPositions().get(i);
      for (RunKey key : command.command().getRelocateBodies().getBodies(i).getRunsList()) {
        boolean moved =
            script.view.runs(key.getTopicId(), key.getQueue(), key.getFirstOffset(), 1).stream()
                .anyMatch(run ->
                    run.firstOffset() == key.getFirstOffset()
                        && run.address().equals(new BodyAddress(index, position)));
        relocated += moved ? 1 : 0;
        moot += moved ? 0 : 1;
      }
    }
  }

  /** Every row must refer to existing records, and to those of its offsets. */
  public void check() {
    var oldest = new long[] {Long.MAX_VALUE};
    eachRun((key, run) -> {
      oldest[0] = Math.min(oldest[0], run.logIndex());
      List<Integer> records = records(run.address(), run.bytes(), key.toString());
      for (int i = 0; i < run.count(); i++) {
        check(new Place(key.getTopicId(), key.getQueue(), run.firstOffset() + i), run, i, records);
      }
    });
    for (String topic : List.of("later", "deals")) {
      for (var one : script.view.held(id(topic), Optional.empty(), 1_000)) {
        oldest[0] = Math.min(oldest[0], one.run().logIndex());
        List<Integer> records =
            records(one.run().address(), one.run().bytes(), one.id().toString());
        if (!records.equals(waiting.get(one.id()))) {
          throw new AssertionError(seed + ": " + one + " names " + records);
        }
      }
    }
    for (Topic topic : script.view.topics()) {
      if (script.view.isRetryTopic(topic)) {
        script
            .view
            .held(topic.id(), Optional.empty(), 1_000)
            .forEach(retry -> oldest[0] = Math.min(oldest[0], retry.run().logIndex()));
      }
    }
    // Deletes entries without a reference immediately, because retention may delete them at any
    // time.
    var gone = log.headMap(oldest[0]);
    freed += gone.size();
    gone.clear();
  }

  private void check(Place place, StoredRun run, int i, List<Integer> records) {
    if (run.skip() + i >= records.size()) {
      throw new AssertionError(seed + ": " + run + " goes beyond " + records);
    }
    Integer found = records.get(run.skip() + i);
    Integer before = messages.putIfAbsent(place, found);
    if (before != null && !before.equals(found)) {
      throw new AssertionError(seed + ": " + place + " was " + before + ", is " + found);
    }
    run.source()
        .map(from -> messages.get(new Place(from.topicId(), from.queue(), from.offset() + i)))
        .filter(original -> !original.equals(found))
        .ifPresent(original -> {
          throw new AssertionError(seed + ": dead letter " + place + " is not " + original);
        });
  }

  private List<Integer> records(BodyAddress address, int bytes, String who) {
    Map<Integer, Integer> entry = log.getOrDefault(address.logIndex(), Map.of());
    var records = new ArrayList<Integer>();
    for (int at = address.position(); at < address.position() + bytes; at += RECORD_BYTES) {
      Integer record = entry.get(at);
      if (record == null) {
        throw new AssertionError(seed + ": " + who + " names " + address + ", where nothing lies");
      }
      records.add(record);
    }
    return records;
  }

  private interface RunVisitor {
    void visit(RunKey key, StoredRun run);
  }

  private void eachRun(RunVisitor visitor) {
    for (Topic topic : script.view.topics()) {
      for (int queue = 0; queue < topic.queues(); queue++) {
        long first = script.view.bounds(topic.id(), queue).firstOffset();
        for (StoredRun run : script.view.runs(topic.id(), queue, first, Integer.MAX_VALUE)) {
          visitor.visit(TestCommands.runKey(topic.id(), queue, run.firstOffset()), run);
        }
      }
    }
  }

  private long id(String topic) {
    return script.view.topic(topic).orElseThrow().id();
  }
}
