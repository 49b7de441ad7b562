package io.keelmq.broker.state.topics;

import static io.keelmq.broker.state.testing.Spreads.GROUPS;
import static io.keelmq.broker.state.testing.Spreads.copy;
import static io.keelmq.broker.state.testing.Spreads.even;
import static io.keelmq.broker.state.testing.Spreads.place;
import static io.keelmq.broker.state.testing.Spreads.placed;
import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords.BrokerGroups;
import io.keelmq.broker.state.model.StateRecords.CatalogueChanges;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.broker.state.model.StateRecords.Deletion;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.CatalogueRows;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.testing.Spreads;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.StateScript.FedCommand;
import io.keelmq.broker.state.testing.TestCommands;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CatalogueTest {

  private static final int LIMIT = 1_000;

  private final StateScript script = new StateScript().raised();

  private CatalogueChanges after(long version) {
    return script.view.catalogueChanges(version, LIMIT);
  }

  private static List<String> names(List<ConsumerGroup> groups) {
    return groups.stream().map(ConsumerGroup::name).toList();
  }

  private void consumerGroup(String name) {
    expect(
        Reply.Done.class,
        script.apply(TestCommands.createConsumerGroup(name, ConsumptionKind.LEASE)));
  }

  @Test
  void drainsBrokerGroupsButNotTheLastOne() {
    StateScript first = Spreads.group(0);
    long before = first.view.catalogueVersion();
    expect(Reply.Done.class, first.apply(TestCommands.drainBrokerGroup("g1", true)));
    assertTrue(first.view.catalogueVersion() > before);
    expect(Reply.Done.class, first.apply(TestCommands.drainBrokerGroup("g1", true)));
    expect(Reply.Done.class, first.apply(TestCommands.drainBrokerGroup("g0", true)));
    expectRejected(Rejection.INVALID, first.apply(TestCommands.drainBrokerGroup("g2", true)));
    expectRejected(Rejection.INVALID, first.apply(TestCommands.drainBrokerGroup("g7", true)));
    assertEquals(List.of("g2"), first.view.brokerGroups().open());

    first.apply(TestCommands.putBrokerGroups(List.of("g0", "g1", "g2", "g3"), 0));
    expect(Reply.Done.class, first.apply(TestCommands.drainBrokerGroup("g0", false)));

    assertEquals(List.of("g0", "g2", "g3"), first.view.brokerGroups().open());
    expectRejected(
        Rejection.INVALID, Spreads.group(1).apply(TestCommands.drainBrokerGroup("g1", true)));
  }

  @Test
  void groupsAreAddedAtTheEndOfTheList() {
    assertEquals(BrokerGroups.NONE, script.view.brokerGroups());

    expect(Reply.Done.class, script.apply(TestCommands.putBrokerGroups(List.of("g0", "g1"), 0)));
    expect(Reply.Done.class, script.apply(TestCommands.putBrokerGroups(GROUPS, 0)));
    long version = script.view.catalogueVersion();
    assertEquals(script.view.applied().index(), version);

    // An older list changes nothing.
    expect(Reply.Done.class, script.apply(TestCommands.putBrokerGroups(List.of("g0"), 0)));
    expectRejected(
        Rejection.INVALID, script.apply(TestCommands.putBrokerGroups(List.of("g0", "g2"), 0)));
    expectRejected(Rejection.INVALID, script.apply(TestCommands.putBrokerGroups(GROUPS, 1)));
    assertEquals(new BrokerGroups(GROUPS, 0, Map.of()), script.view.brokerGroups());
    assertEquals(version, script.view.catalogueVersion());
  }

  @Test
  void rejectsWhatIsNotAListOfGroups() {
    List<String> tooMany = IntStream.range(0, 257).mapToObj(i -> "x" + i).toList();
    for (var wrong :
        List.of(
            TestCommands.putBrokerGroups(List.of(), 0),
            TestCommands.putBrokerGroups(tooMany, 0),
            TestCommands.putBrokerGroups(GROUPS, 3),
            TestCommands.putBrokerGroups(GROUPS, -1),
            TestCommands.putBrokerGroups(List.of("g0", "g0"), 0),
            TestCommands.putBrokerGroups(List.of("g0", "%a"), 0),
            TestCommands.putBrokerGroups(List.of("g0", "x".repeat(64)), 0))) {
      expectRejected(Rejection.INVALID, script.apply(wrong));
    }
    script.apply(
        place(
            "t",
            new io.keelmq.broker.state.model.Spread(0, List.of("g0"), List.of(0), List.of(0), 0),
            0));
    expectRejected(Rejection.INVALID, script.apply(TestCommands.putBrokerGroups(GROUPS, 1)));
    assertEquals(BrokerGroups.NONE, script.view.brokerGroups());
  }

  @Test
  void otherGroupsFollowAndNeverGoBack() {
    var second = Spreads.group(1);

    expect(Reply.Done.class, second.apply(TestCommands.catalogueFollowed(9)));
    expect(Reply.Done.class, second.apply(TestCommands.catalogueFollowed(5)));

    assertEquals(9, second.view.catalogueVersion());
    assertEquals(9, second.view.catalogueChanges(9, LIMIT).version());
    expectRejected(Rejection.INVALID, script.apply(TestCommands.catalogueFollowed(9)));
    expectRejected(Rejection.INVALID, Spreads.group(0).apply(TestCommands.catalogueFollowed(9)));
  }

  @Test
  void aClusterWithOneGroupWritesNoneOfIt() {
    int before = script.tables.changes();
    consumerGroup("billing");

    // Name, id, next id and number of groups; then the index of the entry.
    assertEquals(5, script.tables.changes() - before);
    assertEquals(0, script.view.catalogueVersion());
    assertEquals(
        new CatalogueChanges(0, List.of(), List.of(), List.of(), List.of(), false, false),
        after(0));
  }

  @Test
  void listsEachObjectOnceInTheOrderOfTheLastChanges() {
    script.apply(TestCommands.putBrokerGroups(GROUPS, 0));
    script.topic("local", 1);
    Topic orders = placed(script.apply(place("orders", even(0, 0, 3), 0)));
    Topic bills = placed(script.apply(place("bills", even(0, 0, 3), 0)));
    long middle = script.view.catalogueVersion();
    consumerGroup("billing");
    consumerGroup("audit");
    expect(Reply.Done.class, script.apply(TestCommands.alterConsumerGroup("billing", 0)));
    Topic wider =
        placed(
            script.apply(place("orders", even(0, 0, 6), orders.spread().orElseThrow().version())));

    CatalogueChanges all = after(0);

    assertEquals(List.of(bills, wider), all.topics());
    assertEquals(List.of("audit", "billing"), names(all.groups()));
    assertTrue(all.brokerGroupsChanged());
    assertEquals(script.view.applied().index(), all.version());
    CatalogueChanges later = after(middle);
    assertEquals(List.of(wider), later.topics());
    assertFalse(later.brokerGroupsChanged());
    CatalogueChanges none = after(all.version());
    assertEquals(
        new CatalogueChanges(
            all.version(), List.of(), List.of(), List.of(), List.of(), false, false),
        none);
  }

  @Test
  void alsoListsGroupsThatTheirFirstConsumerCreates() {
    script.apply(TestCommands.putBrokerGroups(GROUPS, 0));
    placed(script.apply(place("orders", even(0, 0, 3), 0)));
    long before = script.view.catalogueVersion();

    script.apply(TestCommands.subscribeGroup("billing", "orders"));
    script.apply(
        TestCommands.commitOffsets("audit", "orders", 0, List.of(TestCommands.queueOffset(0, 0))));

    assertEquals(List.of("billing", "audit"), names(after(before).groups()));
  }

  @Test
  void listsConsumerGroupsFromBeforeTheFeatureInParts() {
    var old = new StateScript();
    for (int i = 0; i < 2_500; i++) {
      old.apply(TestCommands.createConsumerGroup("old" + i, ConsumptionKind.LEASE));
    }
    old.raised();
    old.apply(TestCommands.putBrokerGroups(GROUPS, 0));
    old.apply(TestCommands.alterConsumerGroup("old3", 0));
    old.apply(TestCommands.deleteConsumerGroup("old4"));
    old.apply(TestCommands.createConsumerGroup("new", ConsumptionKind.LEASE));

    var found = new ArrayList<String>();
    long version = 0;
    int answers = 0;
    while (version < old.view.catalogueVersion()) {
      CatalogueChanges part = old.view.catalogueChanges(version, LIMIT);
      assertTrue(part.groups().size() <= LIMIT);
      assertTrue(part.version() > version);
      found.addAll(names(part.groups()));
      version = part.version();
      answers++;
    }

    assertEquals(2_500, found.size());
    assertEquals(2_500, found.stream().distinct().count());
    assertEquals("new", found.get(2_499));
    assertEquals("old3", found.get(2_498));
    assertTrue(answers <= 4);
  }

  @Test
  void listsManyGroupsOfFewEntriesToo() {
    var old = new StateScript();
    old.entry(
        IntStream.range(0, 300)
            .mapToObj(i -> TestCommands.createConsumerGroup("old" + i, ConsumptionKind.LEASE))
            .map(create -> new FedCommand(Optional.empty(), create))
            .toList());
    old.raised().apply(TestCommands.putBrokerGroups(GROUPS, 0));

    CatalogueChanges all = old.view.catalogueChanges(0, 100);

    assertEquals(300, all.groups().size());
    assertEquals(old.view.catalogueVersion(), all.version());
  }

  @Test
  void answersAreLimitedToWholeVersions() {
    script.apply(TestCommands.putBrokerGroups(GROUPS, 0));
    long begun = script.view.catalogueVersion();
    for (int i = 0; i < 4; i++) {
      String one = "a" + i;
      String other = "b" + i;
      script.entry(
          List.of(
              new FedCommand(
                  Optional.empty(), TestCommands.createConsumerGroup(one, ConsumptionKind.LEASE)),
              new FedCommand(
                  Optional.empty(),
                  TestCommands.createConsumerGroup(other, ConsumptionKind.LEASE))));
    }

    CatalogueChanges part = script.view.catalogueChanges(begun, 3);

    assertEquals(List.of("a0", "b0", "a1", "b1"), names(part.groups()));
    assertEquals(begun + 2, part.version());
    assertEquals(
        List.of("a2", "b2", "a3", "b3"),
        names(script.view.catalogueChanges(part.version(), 99).groups()));
  }

  @Test
  void aDeletionAndItsSuccessorAreInDifferentAnswers() {
    script.apply(TestCommands.putBrokerGroups(GROUPS, 0));
    consumerGroup("billing");
    placed(script.apply(place("orders", even(0, 0, 3), 0)));
    long before = script.view.catalogueVersion();
    script.apply(TestCommands.deleteTopic("orders"));
    script.apply(TestCommands.deleteConsumerGroup("billing"));
    placed(script.apply(place("orders", even(0, 0, 1), 0)));
    consumerGroup("billing");

    CatalogueChanges deletions = after(before);
    CatalogueChanges successors = after(deletions.version());

    assertEquals(List.of(new Deletion("orders", before + 1)), deletions.deletedTopics());
    assertEquals(List.of(new Deletion("billing", before + 2)), deletions.deletedGroups());
    assertEquals(List.of(), deletions.topics());
    assertEquals(List.of(), deletions.groups());
    assertEquals(List.of(), successors.deletedTopics());
    assertEquals(1, successors.topics().size());
    assertEquals(List.of("billing"), names(successors.groups()));
    assertEquals(script.view.catalogueVersion(), successors.version());
  }

  @Test
  void remembersALimitedNumberOfDeletions() {
    script.apply(TestCommands.putBrokerGroups(GROUPS, 0));
    long begun = script.view.catalogueVersion();
    int limit = 20;
    var catalogue = new Catalogue(script.tables, limit);
    int rows = 0;
    for (int i = 0; i < limit + 5; i++) {
      if (i == limit) {
        rows = script.tables.rows(Table.CATALOG);
      }
      long index = begun + 2L * i;
      catalogue.changed(new LogEntryInfo(index + 1, 1, 0), CatalogueRows.Kind.CONSUMER_GROUP, i);
      catalogue.deleted(
          new LogEntryInfo(index + 2, 1, 0), CatalogueRows.Kind.CONSUMER_GROUP, i, "g");
    }

    assertEquals(rows, script.tables.rows(Table.CATALOG));
    assertTrue(after(begun).missesDeletions());
    assertTrue(after(begun + 9).missesDeletions());
    assertFalse(after(begun + 10).missesDeletions());
    assertFalse(after(0).missesDeletions(), "a group without a version has nothing to delete");
  }

  @Test
  void aCopiedDeletionDoesNotReachAConsumerGroupAgain() {
    var second = Spreads.group(1);
    second.apply(copy("orders", even(1, 3, 3)));
    var delete = TestCommands.deleteConsumerGroup("billing", OptionalLong.of(9));
    expect(Reply.Done.class, second.apply(delete));
    second.apply(TestCommands.subscribeGroup("billing", "orders"));
    expect(Reply.Done.class, second.apply(delete));
    assertEquals(Optional.empty(), second.view.consumerGroup("billing"));
    second.apply(TestCommands.catalogueFollowed(9));
    second.apply(TestCommands.subscribeGroup("billing", "orders"));

    expect(Reply.Done.class, second.apply(delete));

    assertTrue(second.view.consumerGroup("billing").isPresent());
    expectRejected(Rejection.INVALID, script.apply(delete));
  }
}
