package io.keelmq.broker.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.keelmq.broker.state.model.RemovalStage;
import io.keelmq.broker.state.model.StateRecords.BrokerGroups;
import io.keelmq.common.DamagedBackupException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SavedCatalogueTest {

  private static final List<String> NAMES = List.of("main", "g1", "g2");
  private static final SavedCatalogue FIRST =
      new SavedCatalogue(
          "main",
          new BrokerGroups(
              NAMES, 0, Map.of("g1", RemovalStage.DRAINED, "g2", RemovalStage.REMOVED)),
          10);

  private static SavedCatalogue other(int number) {
    return new SavedCatalogue(NAMES.get(number), new BrokerGroups(NAMES, number, Map.of()), 7);
  }

  private static List<String> toRestore(SavedCatalogue... saved) throws DamagedBackupException {
    return SavedCatalogue.toRestore(List.of(saved), Set.of());
  }

  @Test
  void needsADrainedGroupAndSkipsARemovedOne() throws Exception {
    assertEquals(List.of("main", "g1"), toRestore(other(1), FIRST));
    assertEquals(List.of("main", "g1"), toRestore(other(1), other(2), FIRST));
    assertThrows(DamagedBackupException.class, () -> toRestore(other(2), FIRST));
  }

  @Test
  void acceptsAGroupWithoutACatalogueOnlyIfTheFirstOneListsIt() throws Exception {
    var listed = new SavedCatalogue("g1", BrokerGroups.NONE, 0);
    var unknown = new SavedCatalogue("g9", BrokerGroups.NONE, 0);

    assertEquals(List.of("main", "g1"), toRestore(listed, FIRST));
    assertThrows(DamagedBackupException.class, () -> toRestore(listed, unknown, FIRST));
  }
}
