package io.keelmq.broker.state.sends;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class IdIndexTest {

  private final IdIndex index = new IdIndex();

  @Test
  void findsEachIdInFewBytesAndNamesFewWrongEntries() {
    int ids = 1 << 18;
    for (int i = 0; i < ids; i++) {
      index.add(1, "client", "C0A8000100002A9F" + i, i / 10);
    }

    int wrong = 0;
    for (int i = 0; i < ids; i += 7) {
      assertTrue(entriesOf("C0A8000100002A9F" + i).contains(i / 10L));
      wrong += entriesOf("C0A8000100002A9F" + (ids + i)).size();
    }

    assertTrue(wrong < ids / 7 / 300, "wrong entries: " + wrong);
    assertTrue(index.bytes() <= 9L * ids, "bytes: " + index.bytes());
  }

  @Test
  void findsIdsWhoseEntriesAreFarApart() {
    index.add(1, "client", "early", 5);
    index.add(1, "client", "late", 1L << 40);

    assertEquals(List.of(5L), entriesOf("early"));
    assertEquals(List.of(1L << 40), entriesOf("late"));
  }

  @Test
  void freesATableWithItsLastEntry() {
    index.add(1, "client", "a", 5);
    index.add(1, "client", "b", 6);

    index.forgetUpTo(5);
    assertEquals(List.of(6L), entriesOf("b"));
    index.forgetUpTo(6);

    assertEquals(0, index.bytes());
  }

  private List<Long> entriesOf(String id) {
    var entries = new ArrayList<Long>();
    index.find(
        1,
        "client",
        id,
        entry -> {
          entries.add(entry);
          return Optional.empty();
        });
    return entries;
  }
}
