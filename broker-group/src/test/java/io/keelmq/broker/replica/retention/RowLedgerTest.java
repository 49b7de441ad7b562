package io.keelmq.broker.replica.retention;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.keelmq.broker.state.store.RowObserver;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.testing.StateScript;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When the ledger trusts its tallies. */
class RowLedgerTest {

  @TempDir Path folder;

  private final StateScript script = new StateScript();
  private LedgerStore replica;
  private long sequence;

  /** Entries 2 to 31 have a message of 10 bytes each. */
  @BeforeEach
  void open() {
    replica = new LedgerStore(folder.resolve("store"), script);
    script.topic("t", 1);
    send(30);
    replica.catchUp();
  }

  @AfterEach
  void close() {
    replica.close();
  }

  private void send(int messages) {
    for (int i = 0; i < messages; i++) {
      script.apply(StateScript.batch("p", ++sequence, StateScript.run("t", 0, 1)));
    }
  }

  @Test
  void countsNoRowAfterACrashOrASnapshot() {
    replica.store.checkpoint(folder.resolve("snapshot"));
    send(5);
    replica.catchUp();

    replica.crash();
    assertEquals(Optional.of(2L), replica.ledger.neededFrom(0));
    replica.catchUp();
    assertEquals(Optional.of(350L), replica.ledger.queueBytes(1, 0));

    replica.restore(folder.resolve("snapshot"));
    assertEquals(Optional.of(300L), replica.ledger.queueBytes(1, 0));
  }

  @Test
  void countsAgainAfterAVersionWithoutALedgerAndContinuesAfterACrash() {
    replica.store.flushAndWait();
    send(5);
    replica.catchUpAsReleased();

    replica.ledger.countMore(30);
    assertEquals(Optional.empty(), replica.ledger.neededFrom(0));
    replica.store.flushAndWait();
    replica.crash();
    replica.ledger.countMore(6);

    assertEquals(Optional.of(350L), replica.ledger.queueBytes(1, 0));
  }

  @Test
  void noticesARowThatItHasMissed() {
    replica.store.observe(new RowObserver() {});
    send(1);
    replica.catchUp();
    replica.store.observe(replica.ledger);

    assertEquals(Optional.empty(), replica.ledger.neededFrom(0));
    replica.countAll();
    assertEquals(Optional.of(310L), replica.ledger.queueBytes(1, 0));
  }

  @Test
  void aCountDoesNotReachZeroWhileARowIsLeft() {
    List<BodyRow> rows = new RowPass().next(replica.store, 2);
    Tally first = rows.get(0).tally();
    Tally left = Tally.EMPTY.with(first, 1).with(rows.get(1).tally(), 1).with(first, -1);

    assertThrows(Miscount.class, () -> left.with(first, -1));
  }

  /** If this fails, raise the version of the ledger. */
  @Test
  void keepsItsFormat() throws IOException {
    replica.ledger.beforeFlush();

    var hex = HexFormat.of();
    String rows =
        replica.store.local().range(Keys.prefix('A'), Keys.prefix('Z'), 100).stream()
            .map(row -> hex.formatHex(row.key()) + " " + hex.formatHex(row.value()) + "\n")
            .collect(Collectors.joining());
    try (var golden = getClass().getResourceAsStream("/golden/ledger-1.txt")) {
      assertEquals(new String(golden.readAllBytes(), StandardCharsets.UTF_8), rows);
    }
  }
}
