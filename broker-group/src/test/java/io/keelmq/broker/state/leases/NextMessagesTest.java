package io.keelmq.broker.state.leases;

import static io.keelmq.broker.state.testing.LeaseScript.GROUP;
import static io.keelmq.broker.state.testing.LeaseScript.INVISIBLE_MILLIS;
import static io.keelmq.broker.state.testing.LeaseScript.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.testing.LeaseScript;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.LogCommand;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Grants that name no offsets, because they are proposed before their messages are stored. */
class NextMessagesTest {
  private LeaseScript story = new LeaseScript(new StateScript().raised(), false, 3);

  @Test
  void leasesFromTheCursorAndNotBeyondTheEnd() {
    story.sendPlain(4);
    story.grantTo(1);

    assertEquals(List.of(OffsetSet.of(1, 2)), next(2));
    assertEquals(List.of(OffsetSet.of(3)), next(2));
    assertEquals(List.of(), next(2));
    assertEquals(4, story.cursor().nextOffset());
    assertEquals(List.of(1, 1, 1), story.leased().stream().map(one -> one.attempt()).toList());
  }

  @Test
  void aGrantThatNamesTheSameMessagesGetsOnlyTheRest() {
    story.sendPlain(3);
    next(2);

    assertEquals(OffsetSet.of(2), story.grantFrom(0, 3).get(0).offsets());
  }

  @Test
  void leasesNothingInAFifoGroup() {
    story = new LeaseScript(new StateScript().raised(), true, 3);
    story.send(7, 0);

    assertNothingIsGranted();
  }

  @Test
  void leasesNothingInAPausedGroup() {
    story.sendPlain(2);
    story.apply(TestCommands.pauseConsumerGroup(GROUP, true));

    assertNothingIsGranted();
  }

  @Test
  void leavesDeletedMessagesToAPlannerThatReportsThem() {
    story.sendPlain(1);
    story.sendPlain(1);
    story.apply(
        TestCommands.trimQueues(
            List.of(TestCommands.trim(story.topicId(), 0, 1, TestCommands.byDisk(0)))));

    assertEquals(1, story.script.view.bounds(story.topicId(), 0).firstOffset());
    assertNothingIsGranted();
  }

  @Test
  void leasesNothingAfterAReset() {
    story.sendPlain(2);
    LogCommand planned = command(1);
    story.seek(0);

    assertEquals(new Reply.Leased(List.of()), story.apply(planned));
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, Limits.MAX_GRANT_MESSAGES + 1, Integer.MAX_VALUE})
  void refusesNumbersOutsideTheLimits(int messages) {
    story.sendPlain(1);

    assertInstanceOf(Reply.Rejected.class, story.apply(command(messages)));
  }

  @Test
  void theLevelBeforeRefusesIt() {
    story = new LeaseScript(new StateScript().raisedTo(Feature.EARLY_GRANTS.level() - 1), false, 3);
    story.sendPlain(1);

    assertInstanceOf(Reply.Rejected.class, story.apply(command(1)));
  }

  private void assertNothingIsGranted() {
    assertEquals(List.of(), next(2));
    assertEquals(0, story.cursor().nextOffset());
  }

  private List<OffsetSet> next(int messages) {
    return story.grant(TestCommands.nextMessages(messages)).stream()
        .map(Reply.Lease::offsets)
        .toList();
  }

  private LogCommand command(int messages) {
    return TestCommands.grantLeases(
        GROUP,
        TOPIC,
        0,
        story.cursor().generation(),
        "client",
        "",
        INVISIBLE_MILLIS,
        List.of(TestCommands.nextMessages(messages)));
  }
}
