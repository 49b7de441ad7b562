package io.keelmq.broker.state.topics;

import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.FilterText;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.model.StateRecords.GroupFilter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.GrantLeases;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The rows of a group's filters and of the messages that wait for them. */
class GroupFiltersRowsTest {

  private static final long KEEP_MILLIS = 10_000;

  private final StateScript script = new StateScript();

  private void prepare() {
    script.raised().topic("t", 1);
    script.apply(
        TestCommands.createConsumerGroup(
            "g",
            new ConsumerGroupSettings(
                ConsumptionKind.LEASE, false, 17, false, KEEP_MILLIS, List.of())));
    script.apply(TestCommands.subscribeGroup("g", "t"));
  }

  private static FilterText tag(String name) {
    return new FilterText(FilterText.Kind.TAG, name);
  }

  private Reply update(List<FilterText> joined, List<Integer> left, List<Integer> expired) {
    return script.apply(TestCommands.updateFilters("g", "t", joined, left, expired));
  }

  private List<GroupFilter> filters() {
    return script.view.filters(group(), topic());
  }

  private long group() {
    return script.view.consumerGroup("g").orElseThrow().id();
  }

  private long topic() {
    return script.view.topic("t").orElseThrow().id();
  }

  private StateRecords.Cursor cursor() {
    return script.view.cursor(group(), topic(), 0).orElseThrow();
  }

  private Reply grant(int judgedUpTo, GrantLeases.Grant grant) {
    return script.apply(
        TestCommands.grantLeases("g", "t", 0, 0, "c", "", 1_000, List.of(grant), judgedUpTo));
  }

  @Test
  void neverGivesANumberTwice() {
    prepare();
    update(List.of(tag("a"), tag("b")), List.of(), List.of());
    update(List.of(tag("a")), List.of(2), List.of());
    script.at(KEEP_MILLIS - 1);
    update(List.of(), List.of(), List.of(1, 2));
    assertEquals(2, filters().size(), "it is too early");

    script.at(KEEP_MILLIS);
    update(List.of(), List.of(), List.of(1, 2));
    assertEquals(List.of(new GroupFilter(1, tag("a"), 0)), filters());
    update(List.of(tag("b")), List.of(), List.of());

    assertEquals(3, filters().get(1).number());
    assertEquals(3, script.view.newestFilter(group(), topic()));
  }

  @Test
  void hasABound() {
    prepare();
    List<FilterText> most = IntStream.range(0, 64).mapToObj(i -> tag("t" + i)).toList();
    expect(Reply.Done.class, update(most, List.of(), List.of()));

    expectRejected(Rejection.TOO_MANY, update(List.of(tag("more")), List.of(), List.of()));
    expect(Reply.Done.class, update(List.of(tag("t9")), List.of(), List.of()));
  }

  @Test
  void isRefusedBelowItsLevel() {
    script.topic("t", 1);
    script.apply(TestCommands.subscribeGroup("g", "t"));

    expectRejected(Rejection.FEATURE_LEVEL, update(List.of(tag("a")), List.of(), List.of()));
  }

  @Test
  void skipsNothingThatWasNotComparedWithTheNewestFilter() {
    prepare();
    script.apply(StateScript.batch("p", 1, StateScript.run("t", 0, 10)));
    update(List.of(tag("a"), tag("b")), List.of(), List.of());

    grant(1, TestCommands.fromCursor(0, 10, List.of()));
    assertEquals(0, cursor().nextOffset());

    grant(2, TestCommands.fromCursor(0, 10, List.of()));
    assertEquals(10, cursor().nextOffset());
    assertEquals(10, cursor().unclaimed());
  }

  @Test
  void aMillionWaitingMessagesAreAThousandRows() {
    prepare();
    update(List.of(tag("a"), tag("b")), List.of(), List.of());
    int rows = script.tables.rows(Table.LEASES);
    for (int i = 0; i < 250; i++) {
      script.apply(StateScript.batch("p", i + 1, StateScript.run("t", 0, 4_000)));
      long from = i * 4_000L;
      grant(
          2,
          TestCommands.fromCursor(
              from,
              from + 4_000,
              List.of(),
              List.of(TestCommands.waits(0, OffsetSet.range(from, 4_000), List.of(2)))));
    }

    assertEquals(1_000_000, cursor().waiting());
    int more = script.tables.rows(Table.LEASES) - rows;
    assertTrue(more < 2_000, more + " rows");
    // An offset reset deletes them step by step.
    script.apply(TestCommands.seekOffsets("g", "t", List.of(TestCommands.queueOffset(0, 0))));
    for (int i = 0; i < 50; i++) {
      script.apply(TestCommands.advanceTime());
    }
    assertEquals(rows, script.tables.rows(Table.LEASES));
  }
}
