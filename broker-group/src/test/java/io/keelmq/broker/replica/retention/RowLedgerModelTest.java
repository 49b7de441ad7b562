package io.keelmq.broker.replica.retention;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.BodyAddress;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.broker.state.topics.RelocationPlay;
import io.keelmq.testing.Seeds;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The kept figures equal those of a full scan, after random commands, crashes, snapshots, and
 * spells under a version without a ledger.
 */
class RowLedgerModelTest {

  private static final int STEPS = Seeds.rounds(600, 5_000);

  private final long seed = Seeds.one(1);
  private final Random random = new Random(seed);

  @TempDir Path folder;

  @Test
  void agreesWithAFullScan() {
    var script = new StateScript().raised();
    var play = new RelocationPlay(script, seed);
    play.begin();
    int compared = 0;
    try (var replica = new LedgerStore(folder.resolve("store"), script)) {
      Path snapshot = folder.resolve("first");
      replica.store.checkpoint(snapshot);
      for (int step = 0; step < STEPS; step++) {
        play.step();
        play.check();
        sendBackOrPurge(script);
        replica.unwrittenEntries = random.nextInt(4);
        switch (random.nextInt(150)) {
          case 0 -> replica.crash();
          case 1 -> replica.store.flushAndWait();
          case 2 -> replica.catchUpAsReleased();
          case 3 -> replica.restore(snapshot);
          case 4 -> {
            snapshot = folder.resolve("at" + step);
            replica.store.checkpoint(snapshot);
          }
          case 5, 6 -> replica.segmentEntries = 1 + random.nextInt(30);
          default -> {}
        }
        replica.ledger.countMore(1 + random.nextInt(10));
        boolean wasComplete = replica.ledger.isComplete();
        if (random.nextBoolean()) {
          replica.catchUp();
        }
        assertEquals(wasComplete, replica.ledger.isComplete(), "seed " + seed);
        if (wasComplete && random.nextInt(4) == 0) {
          compare(replica);
          compared++;
        }
      }
      assertTrue(script.view.topic("%RETRY%o").isPresent(), "seed " + seed);
      replica.countAll();
      script.view.topics().forEach(topic -> script.apply(TestCommands.deleteTopic(topic.name())));
      while (script.tables.rows(Table.RUNS) + script.tables.rows(Table.HELD) > 0) {
        script.apply(TestCommands.advanceTime());
        replica.catchUp();
        compare(replica);
      }
      assertEquals(List.of(), replica.store.local().range(Keys.prefix('B'), Keys.prefix('Z'), 1));
    }
    assertTrue(compared > STEPS / 20, "seed " + seed);
  }

  private void sendBackOrPurge(StateScript script) {
    long kept = script.view.topic("kept").orElseThrow().id();
    long offset = script.view.bounds(kept, 0).firstOffset() + random.nextInt(3);
    switch (random.nextInt(30)) {
      case 0 ->
          script.apply(
              TestCommands.trimQueues(
                  List.of(TestCommands.trim(kept, 0, offset, TestCommands.byPurge()))));
      case 1, 2, 3 ->
          script.apply(TestCommands.sendBack("o", "kept", 0, offset, 1, OptionalLong.of(5_000)));
      default -> {}
    }
  }

  private void compare(LedgerStore replica) {
    List<BodyRow> rows = new RowPass().next(replica.store, Integer.MAX_VALUE);
    long needed = replica.ledger.neededFrom(0).orElseThrow();
    assertTrue(rows.stream().allMatch(row -> row.address().logIndex() >= needed), "seed " + seed);

    replica.unwrittenEntries = 0;
    var shared = new HashSet<BodyAddress>();
    var bytesOfEntries = new TreeMap<Long, Long>();
    rows.stream()
        .filter(row -> !row.isShared() || shared.add(row.address()))
        .forEach(
            row -> bytesOfEntries.merge(row.address().logIndex(), (long) row.bytes(), Long::sum));
    for (Tally segment : replica.ledger.bodies().orElseThrow()) {
      var its = bytesOfEntries.subMap(segment.low(), segment.high() + 1);
      assertEquals(
          its.values().stream().mapToLong(Long::longValue).sum(), segment.bytes(), "seed " + seed);
      its.clear();
    }
    assertEquals(Map.of(), bytesOfEntries, "seed " + seed);

    rows.stream()
        .filter(row -> row.queue() != BodyRow.PENDING)
        .collect(
            Collectors.groupingBy(
                row -> Map.entry(row.topicId(), row.queue()),
                Collectors.summingLong(BodyRow::bytes)))
        .forEach((queue, bytes) ->
            assertEquals(
                Optional.of(bytes),
                replica.ledger.queue(queue.getKey(), queue.getValue()).map(Tally::bytes),
                "seed " + seed));

    var found = new ArrayList<BodyRow>();
    var old = new OldRows(replica.ledger, replica.store.committed());
    old.searchUpTo(replica.script.log.size());
    while (old.isSearching()) {
      old.step((table, row) -> found.add(BodyRow.of(table, row.key(), row.value())));
    }
    assertEquals(rows.size(), found.size(), "seed " + seed);
    assertEquals(Set.copyOf(rows), Set.copyOf(found), "seed " + seed);
  }
}
