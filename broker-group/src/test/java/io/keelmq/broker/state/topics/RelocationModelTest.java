package io.keelmq.broker.state.topics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.machine.BrokerState;
import io.keelmq.broker.state.model.BodyAddress;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.broker.state.testing.MapTables;
import io.keelmq.broker.state.testing.PassingTables;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.testing.Seeds;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Each offset keeps its message, whatever is relocated, trimmed, recalled and repeated. */
class RelocationModelTest {

  private static final int STEPS = Seeds.rounds(1_000, 3_000);

  /** With some seeds, some events occur late. */
  private static final int MOST_STEPS = 60_000;

  private final long seed = Seeds.one(1);

  @Test
  void eachOffsetKeepsItsMessage() {
    var play = new RelocationPlay(new StateScript().raised(), seed);

    play.begin();
    for (int step = 0; step < STEPS || (step < MOST_STEPS && !hasMetAll(play)); step++) {
      play.step();
      play.check();
    }

    assertTrue(
        hasMetAll(play),
        "seed %d: relocated %d, came too late %d, buried %d, freed %d"
            .formatted(seed, play.relocated(), play.moot(), play.deadLetters(), play.freed()));
    replaysToTheSameRows(play.script());
  }

  private static boolean hasMetAll(RelocationPlay play) {
    return play.relocated() > 100
        && play.moot() > 10
        && play.deadLetters() > 10
        && play.freed() > 5;
  }

  /** Replays the log from the first entry and from a snapshot in the middle, with restarts. */
  private void replaysToTheSameRows(StateScript script) {
    var restarts = new Random(seed);
    var whole = new MapTables();
    script.replay(whole, 0, () -> restarts.nextInt(100) == 0);
    assertEquals(script.tables.dump(), whole.dump(), "seed " + seed);

    int middle = script.log.size() / 2;
    var first = new MapTables();
    replay(script, first, 0, middle);
    MapTables snapshot = first.copy();
    script.replay(snapshot, middle, () -> restarts.nextInt(100) == 0);
    assertEquals(script.tables.dump(), snapshot.dump(), "seed " + seed);
  }

  private static void replay(StateScript script, MapTables to, int from, int end) {
    var state = new BrokerState(to);
    for (var fed : script.log.subList(from, end)) {
      fed.commands()
          .forEach(command -> state.apply(fed.entry(), command.origin(), command.command()));
      state.finish(fed.entry());
    }
  }

  /** Changes existing rows to a wrong position in the entry. */
  @Test
  void aWrongAddressIsFound() {
    var play = new RelocationPlay(new StateScript(tables -> new Spoiled(tables)).raised(), seed);
    play.begin();

    assertThrows(
        AssertionError.class,
        () -> {
          for (int step = 0; step < STEPS; step++) {
            play.step();
            play.check();
          }
        });
  }

  /** Sometimes moves a body to the address of another one. */
  private static final class Spoiled implements PassingTables {
    private final Tables tables;
    private int moves;

    Spoiled(Tables tables) {
      this.tables = tables;
    }

    @Override
    public Tables tables() {
      return tables;
    }

    @Override
    public void put(Table table, byte[] key, byte[] value) {
      Optional<byte[]> before = tables.get(table, key);
      if (table == Table.RUNS && before.isPresent() && ++moves % 20 == 0) {
        StoredRun run = Rows.run(0, value);
        tables.put(
            table,
            key,
            Rows.run(run.movedTo(new BodyAddress(run.logIndex(), run.position() + 10))));
      } else {
        tables.put(table, key, value);
      }
    }
  }
}
