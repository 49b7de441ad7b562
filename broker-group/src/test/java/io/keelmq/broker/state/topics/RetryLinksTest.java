package io.keelmq.broker.state.topics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.broker.state.testing.PassingTables;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class RetryLinksTest {

  private int searches;
  private final StateScript script = new StateScript(this::counting).raised();

  private Tables counting(Tables tables) {
    return new PassingTables() {
      @Override
      public Tables tables() {
        return tables;
      }

      @Override
      public List<Row> range(Table table, byte[] fromKey, byte[] toKey, int limit) {
        searches++;
        return tables.range(table, fromKey, toKey, limit);
      }
    };
  }

  private void retried(String topic, int groups) {
    script.topic(topic, 1);
    script.apply(StateScript.batch(topic, 1, StateScript.run(topic, 0, 1)));
    for (int i = 0; i < groups; i++) {
      StateScript.expect(
          Reply.Done.class,
          script.apply(TestCommands.sendBack("g" + i, topic, 0, 0, 1, OptionalLong.of(60_000))));
    }
  }

  private long id(String topic) {
    return script.view.topic(topic).orElseThrow().id();
  }

  private int links(String topic, char kind) {
    byte[] prefix = Keys.ofRetries(id(topic), kind).done();
    return script.tables.range(Table.CATALOG, prefix, Keys.after(prefix), 10).size();
  }

  @Test
  void aPurgeAndADeletionSearchOnlyTheRetriesOfTheirTopic() {
    retried("other", 50);
    retried("t", 2);
    searches = 0;

    script.apply(
        TestCommands.trimQueues(List.of(TestCommands.trim(id("t"), 0, 1, TestCommands.byPurge()))));
    script.apply(TestCommands.deleteTopic("t"));

    assertTrue(searches < 20, searches + " searches");
    script.apply(TestCommands.advanceTime());
    assertEquals(50, script.view.heldCounts().waiting());
  }

  @Test
  void aLinkIsDeletedWithEitherTopic() {
    retried("t", 2);
    assertEquals(2, links("t", 'p'));

    script.apply(TestCommands.deleteConsumerGroup("g0"));
    script.apply(TestCommands.advanceTime());
    assertEquals(1, links("t", 'p'));
    assertEquals(1, links("%RETRY%g1", 's'));

    script.apply(TestCommands.deleteTopic("t"));
    script.apply(TestCommands.advanceTime());
    assertEquals(0, links("%RETRY%g1", 's'));
  }
}
