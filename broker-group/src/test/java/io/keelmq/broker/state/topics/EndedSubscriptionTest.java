package io.keelmq.broker.state.topics;

import static io.keelmq.broker.state.testing.LeaseScript.GROUP;
import static io.keelmq.broker.state.testing.LeaseScript.TOPIC;
import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.FilterText;
import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.rows.LeaseKeys;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.testing.LeaseScript;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.LogCommand;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A consumer group gives up one topic. */
class EndedSubscriptionTest {
  private static final LogCommand END = TestCommands.endSubscription(GROUP, TOPIC);

  private final LeaseScript story = new LeaseScript(new StateScript().raised(), true, 3);
  private final StateScript script = story.script;

  private void done(LogCommand command) {
    expect(Reply.Done.class, script.apply(command));
  }

  private List<TableReads.Row> rows(Table table, byte[] prefix) {
    return script.tables.range(table, prefix, Keys.after(prefix), 100);
  }

  @Test
  void keepsTheOtherTopics() {
    script.topic("other", 1);
    done(TestCommands.subscribeGroup(GROUP, "other"));

    done(END);
    done(END);

    long other = script.view.topic("other").orElseThrow().id();
    assertEquals(List.of(new StateRecords.Progress(other, 0, 0, 0)), script.view.progress(GROUP));
    assertEquals(List.of(), script.view.consumersOf(story.topicId()));
  }

  @Test
  void aLaterSubscriptionMeetsNoneOfTheOldLeases() {
    story.send(7, 7, 8);
    LeaseId old = story.grantTo(3).get(0).id();
    int generation = story.cursor().generation();

    done(END);
    done(TestCommands.subscribeGroup(GROUP, TOPIC));
    List<Reply.Lease> again = story.grantTo(3);
    story.advanceTime();

    assertEquals(2, again.size(), "no message group is locked");
    assertTrue(story.cursor().generation() > generation);
    assertEquals(0, story.ack(old));
    assertEquals(2, story.ack(again.get(0).id()), "the sweep leaves the new leases");
  }

  @Test
  void aLaterSubscriptionHasNoneOfTheOldFilters() {
    var filter = new FilterText(FilterText.Kind.TAG, "paid");
    done(TestCommands.updateFilters(GROUP, TOPIC, List.of(filter), List.of(), List.of()));
    long groupId = script.view.consumerGroup(GROUP).orElseThrow().id();
    assertEquals(1, script.view.filters(groupId, story.topicId()).size());

    done(END);
    done(TestCommands.subscribeGroup(GROUP, TOPIC));

    assertEquals(List.of(), script.view.filters(groupId, story.topicId()));
  }

  @Test
  void fencesAReaderThatCommitsLate() {
    story.sendPlain(3);
    var offsets = List.of(TestCommands.queueOffset(0, 2));
    done(TestCommands.commitOffsets("reader", TOPIC, 0, offsets));

    done(TestCommands.endSubscription("reader", TOPIC));

    expectRejected(
        Rejection.EPOCH_FENCED,
        script.apply(TestCommands.commitOffsets("reader", TOPIC, 0, offsets)));
    assertEquals(List.of(), script.view.progress("reader"));
    done(TestCommands.commitOffsets("reader", TOPIC, 1, List.of(TestCommands.queueOffset(0, 1))));
    assertEquals(
        List.of(new StateRecords.Progress(story.topicId(), 0, 1, 1)),
        script.view.progress("reader"));
  }

  @Test
  void leavesNoRowsWhenTheGroupIsDeleted() {
    leavesNoRowsAfter(TestCommands.deleteConsumerGroup(GROUP));
  }

  @Test
  void leavesNoRowsWhenTheTopicIsDeleted() {
    leavesNoRowsAfter(TestCommands.deleteTopic(TOPIC));
  }

  private void leavesNoRowsAfter(LogCommand deletion) {
    story.send(7, 7, 8);
    story.grantTo(3);
    byte[] leases = LeaseKeys.ofTopic(story.topicId());
    done(END);

    done(deletion);
    story.advanceTime();

    assertEquals(List.of(), rows(Table.LEASES, leases));
    assertEquals(List.of(), rows(Table.CATALOG, Keys.prefix('E')));
  }
}
