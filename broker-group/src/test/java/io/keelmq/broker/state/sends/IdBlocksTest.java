package io.keelmq.broker.state.sends;

import static io.keelmq.broker.state.testing.StateScript.byId;
import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.Capacity;
import io.keelmq.broker.state.model.HeldId;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.Names;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.PlacedCommand;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords.MessageIdPage;
import io.keelmq.broker.state.model.StateRecords.MessageIdPosition;
import io.keelmq.broker.state.rows.Counters;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.StateScript.FedCommand;
import io.keelmq.broker.state.testing.TestCommands;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class IdBlocksTest {

  private final StateScript script = new StateScript().raisedTo(4);

  @BeforeEach
  void createTopic() {
    script.topic("t", 1);
  }

  @Test
  void recognizesIdsOfBothFormatsAfterARestart() {
    send("row");
    script.raised();
    send("block");

    script.restart();

    assertEquals(List.of("0 again", "1 again", "2"), send("row", "block", "new"));
  }

  @Test
  void recognizesARepeatInTheSameEntry() {
    script.raised();

    assertEquals(List.of("0", "1", "0 again"), send("a", "b", "a"));
  }

  @Test
  void distinguishesClientsAndTopics() {
    script.raised().topic("other", 1);
    send("a");

    assertFalse(expect(Reply.Stored.class, script.apply(byId("c2", "t", 0, "a"))).duplicate());
    assertFalse(expect(Reply.Stored.class, script.apply(byId("c", "other", 0, "a"))).duplicate());
  }

  /** A run and the queue for each message; the ids, their counter and the applied index once. */
  @Test
  void anEntryWritesTwoRowsForEachMessageAndThreeMore() {
    script.raised();
    int before = script.tables.changes();

    send(IntStream.range(0, 100).mapToObj(i -> "m" + i).toArray(String[]::new));

    assertEquals(2 * 100 + 3, script.tables.changes() - before);
    assertEquals(1, script.tables.rows(Table.DEDUP));
  }

  @Test
  void keepsIdsForTenMinutesAndThenFreesThemWithoutNewOnes() {
    send("row");
    script.raised();
    send("block");

    script.at(Limits.MESSAGE_ID_MILLIS - 1).apply(TestCommands.advanceTime());
    assertEquals(List.of("0 again", "1 again"), send("row", "block"));
    script.at(Limits.MESSAGE_ID_MILLIS).apply(TestCommands.advanceTime());

    assertEquals(0, script.tables.rows(Table.DEDUP));
    assertEquals(0, new Counters(script.tables).get(Counters.MESSAGE_IDS));
    assertEquals(List.of("2", "3"), send("row", "block"));
  }

  @Test
  void aContentIdOfLevelFourDropsNoSendAfterItsTimeInAnIdleGroup() {
    var send = byId(Names.CONTENT_ID + "1", "t", 0, "row");
    script.apply(send);
    script.raised();

    script.at(Limits.MESSAGE_ID_MILLIS + 1);

    assertFalse(expect(Reply.Stored.class, script.apply(send)).duplicate());
  }

  @Test
  void aFullTableKeepsEachIdForAMinute() {
    script.raised();
    send("a", "b");
    new Counters(script.tables).add(Counters.MESSAGE_IDS, Capacity.MESSAGE_IDS.fixed() - 2);
    script.restart();

    script.at(Limits.DEDUP_MIN_MILLIS - 1);
    expectRejected(Rejection.TOO_MANY, script.apply(byId("c", "t", 0, "c")));
    script.at(Limits.DEDUP_MIN_MILLIS);

    assertEquals(List.of("2", "3"), send("c", "a"));
  }

  /**
   * A topic that moves back brings its ids again. To decode a block for each of them takes minutes.
   */
  @Test
  void readsABlockOnceForAllOfItsIds() {
    script.raised();
    var adoption =
        TestCommands.adoptMessageIds(
            "t",
            IntStream.range(0, 500)
                .mapToObj(i ->
                    TestCommands.storedId("c", "m" + i, script.nowMillis(), 0, i, Optional.empty()))
                .toList());
    expect(Reply.Done.class, script.apply(adoption));
    int before = script.tables.reads();

    expect(Reply.Done.class, script.apply(adoption));

    assertTrue(script.tables.reads() - before < 50, "reads: " + (script.tables.reads() - before));
    assertEquals(1, script.tables.rows(Table.DEDUP));
  }

  @Test
  void listsAdoptedIdsAsTheyCame() {
    script.raised();
    var pending = Optional.of(new HeldId(7, 40));
    var ids =
        List.of(
            TestCommands.storedId("c", "stored", script.nowMillis() - 5, 3, 9, Optional.empty()),
            TestCommands.storedId("c", "größe", script.nowMillis(), 0, Reply.Stored.HELD, pending));

    expect(Reply.Done.class, script.apply(TestCommands.adoptMessageIds("t", ids)));

    assertEquals(ids, page(Optional.empty(), 9).ids());
  }

  @Test
  void aHalfFullTableAdoptsOnlyTheIdsOfTheLastMinute() {
    script.raised();
    new Counters(script.tables).add(Counters.MESSAGE_IDS, Capacity.MESSAGE_IDS.fixed() / 2);
    long oldMillis = script.restart().nowMillis() - Limits.DEDUP_MIN_MILLIS;
    var old = TestCommands.storedId("c", "old", oldMillis, 0, 1, Optional.empty());
    var young = TestCommands.storedId("c", "young", oldMillis + 1, 0, 2, Optional.empty());

    script.apply(TestCommands.adoptMessageIds("t", List.of(old, young)));

    assertEquals(List.of(young), page(Optional.empty(), 9).ids());
  }

  @Test
  void pagesListEachIdOnceAcrossAnEntryThatRaisesTheLevel() {
    send("a", "b");
    script.entry(
        Stream.of(
                byId("c", "t", 0, "c"),
                new PlacedCommand(TestCommands.raiseLevel(5, "x")),
                byId("c", "t", 0, "d"))
            .map(command -> new FedCommand(Optional.empty(), command))
            .toList());
    script.at(1);
    send("e", "f", "g");

    for (int limit = 1; limit <= 8; limit++) {
      var listed = new ArrayList<String>();
      MessageIdPage page = new MessageIdPage(List.of(), Optional.empty(), false);
      while (!page.complete()) {
        page = page(page.last(), limit);
        page.ids().forEach(id -> listed.add(id.getMessageId()));
      }
      assertEquals(List.of("a", "b", "c", "d", "e", "f", "g"), listed);
    }
  }

  @Test
  void restartsChangeNoRow() {
    var random = new Random(1);
    long millis = 0;
    int repeats = 0;
    for (int entry = 0; entry < 600; entry++) {
      if (entry == 50) {
        script.raised();
      }
      millis += random.nextInt(10_000);
      script.at(millis);
      String[] ids = random.ints(3, 0, 900).mapToObj(Integer::toString).toArray(String[]::new);
      repeats += send(ids).toString().contains("again") ? 1 : 0;
    }
    var other = new StateScript().tables;

    script.replay(other, 0, () -> random.nextInt(10) == 0);

    assertTrue(repeats > 100);
    assertEquals(script.tables.dump(), other.dump());
  }

  private MessageIdPage page(Optional<MessageIdPosition> after, int limit) {
    return script.view.messageIds(script.view.topic("t").orElseThrow().id(), after, limit);
  }

  /** Sends the messages in one entry, and returns their offsets. */
  private List<String> send(String... ids) {
    return script
        .entry(
            Stream.of(ids)
                .map(id -> new FedCommand(Optional.empty(), byId("c", "t", 0, id)))
                .toList())
        .stream()
        .map(Outcome::reply)
        .map(reply -> expect(Reply.Stored.class, reply))
        .map(stored -> stored.firstOffsets().get(0) + (stored.duplicate() ? " again" : ""))
        .toList();
  }
}
