package io.keelmq.broker.state.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.testing.MapTables;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ChangedRowsTest {

  @Test
  void aReaderGetsAChangeUntilItHasReadItsCommit() {
    var changes = new ChangedRows();
    changes.observe(new MapTables()).delete(Table.CATALOG, Keys.topic("a"));
    long beforeCommit = changes.position();
    changes.committed();

    assertEquals(Optional.of(List.of("a")), changes.topicsAfter(beforeCommit));
    assertEquals(Optional.of(List.of()), changes.topicsAfter(changes.position()));
    changes.everythingChanges();
    assertEquals(Optional.empty(), changes.topicsAfter(changes.position()));
  }

  @Test
  void aReaderThatIsTooFarBehindReadsEverything() {
    var log = new ChangeLog<String>(2);
    log.add("a", 1);
    log.add("b", 2);
    log.add("a", 3);
    assertEquals(Optional.of(List.of("b", "a")), log.after(0));

    log.add("c", 4);

    assertEquals(Optional.empty(), log.after(1));
    assertEquals(Optional.of(List.of("a", "c")), log.after(2));
  }

  @Test
  void aSelectionJudgesOnlyTopicsThatChanged() {
    var script = new StateScript();
    var judged = new ArrayList<String>();
    var wide = new TopicSelection(topic -> judged.add(topic.name()) && topic.queues() > 1);
    script.topic("a", 2);
    script.topic("b", 1);
    assertEquals(1, wide.in(script.view).size());

    script.apply(TestCommands.deleteTopic("a"));
    script.topic("c", 2);

    assertEquals(script.view.topic("c").stream().toList(), wide.in(script.view));
    assertEquals(List.of("a", "b", "c"), judged);
  }
}
