package io.keelmq.broker.serve.catalogue;

import static io.keelmq.broker.state.testing.Spreads.GROUPS;
import static io.keelmq.broker.state.testing.Spreads.place;
import static io.keelmq.broker.state.testing.Spreads.placed;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.serve.catalogue.SpreadChanges.Move;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.testing.Spreads;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.route.QueueChain;
import io.keelmq.route.QueueChains;
import io.keelmq.route.TopicLayout;
import io.keelmq.testing.Seeds;
import io.keelmq.v1.ListMessageIdsRequest;
import io.keelmq.v1.ListMessageIdsResponse;
import io.keelmq.v1.PrepareQueueRequest;
import io.keelmq.v1.TopicType;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/**
 * Goal: while queues of a topic move between broker groups, each message is stored once, and the
 * messages of a message group stay in order, whatever fails between two steps.
 *
 * <p>Method: three real state machines. At each step of a move, its leader may die, a group may not
 * answer, and clients send. The clients lose answers, repeat messages, and choose the queue by the
 * copy of the topic that any of the groups has.
 */
class HeadMoveTest {

  private static final String TOPIC = "orders";
  private static final int KEYS = 6;
  private static final int EARLIER_QUEUES = 20;

  /** What the planted fault breaks. */
  private enum Fault {
    NONE,
    /** The new group does not learn what the old one has stored. */
    FORGETS_IDS,
    /** The old group stores messages after its queue is closed. */
    TWO_OWNERS,
    /** The old group reports that its queue is empty. */
    WRONG_END
  }

  /** The messages of one message group, one after the other. */
  private static final class Sender {
    private final String key;
    private int sent;
    private boolean repeats;
    private int lastQueue = -1;
    private long lastOffset = -1;

    Sender(String key) {
      this.key = key;
    }
  }

  private static final class Run implements HeadMove.Cluster {
    private final Random random;
    private final Fault fault;
    private final String name;
    private final List<StateScript> groups =
        List.of(Spreads.group(0), Spreads.group(1), Spreads.group(2));
    private final List<Sender> senders = new ArrayList<>();
    private long stored;
    private int moved;
    private boolean faulty = true;

    Run(long seed, Fault fault) {
      this.random = new Random(seed);
      this.fault = fault;
      this.name = "seed " + seed;
      placed(groups.get(0).apply(place(TOPIC, Spreads.even(0, 0, 3), 0)));
      follow(1);
      follow(2);
      for (int i = 0; i < KEYS; i++) {
        senders.add(new Sender("key" + i));
      }
    }

    private Topic topic(int group) {
      return groups.get(group).view.topic(TOPIC).orElseThrow();
    }

    private Spread spread() {
      return topic(0).spread().orElseThrow();
    }

    private void follow(int group) {
      Spread now = spread();
      var copy =
          new Spread(now.version(), now.groups(), now.homes(), now.heads(), group, now.moves());
      placed(groups.get(group).apply(Spreads.copy(TOPIC, copy)));
    }

    /** Something happens between two steps. Returns false if the step gets no answer. */
    private boolean isReached() {
      for (int more = random.nextInt(4); more > 0; more--) {
        send(senders.get(random.nextInt(KEYS)));
      }
      return !faulty || random.nextInt(12) > 0;
    }

    private void send(Sender sender) {
      // A client may know any version.
      List<Integer> heads = topic(random.nextInt(3)).spread().orElseThrow().heads();
      int queue = heads.get(TopicLayout.headFor(sender.key, heads.size()));
      int owner = spread().groupOf(queue).map(GROUPS::indexOf).orElse(-1);
      if (owner < 0) {
        return;
      }
      String id = sender.key + "-" + sender.sent;
      Reply reply = groups.get(owner).apply(StateScript.byId("client", TOPIC, queue, id));
      if (!(reply instanceof Reply.Stored answer)) {
        return;
      }
      stored += answer.duplicate() ? 0 : 1;
      if (random.nextInt(3) == 0) {
        // The answer is lost, so the client sends the message again.
        sender.repeats = true;
        return;
      }
      assertTrue(!answer.duplicate() || sender.repeats, name + ": a new message is no repeat");
      check(sender, answer.queues().get(0), answer.firstOffsets().get(0));
      sender.sent++;
      sender.repeats = false;
    }

    private void check(Sender sender, int queue, long offset) {
      boolean isLater =
          queue == sender.lastQueue
              ? offset > sender.lastOffset
              : sender.lastQueue < 0 || spread().before(queue).contains(sender.lastQueue);
      assertTrue(isLater, name + ": " + sender.key + " is out of order in queue " + queue);
      sender.lastQueue = queue;
      sender.lastOffset = offset;
    }

    private void move() {
      Spread now = spread();
      int opening = now.moves().opening();
      if (opening >= 0) {
        // As the next leader does.
        HeadMove.cancelInterrupted(this, TOPIC, now, () -> {});
        return;
      }
      int head = random.nextInt(now.heads().size());
      int queue = now.heads().get(head);
      var move =
          new Move(head, queue, now.groupOf(queue).orElseThrow(), GROUPS.get(random.nextInt(3)));
      // The first moves are those of a cluster below feature level 6.
      new HeadMove(
              this,
              TOPIC,
              now.homes().size() < EARLIER_QUEUES ? move : move.continuing(),
              ended -> moved += ended ? 1 : 0)
          .start(now.version());
    }

    void play() {
      while (spread().homes().size() < 60) {
        move();
      }
      faulty = false;
      while (spread().moves().opening() >= 0) {
        move();
      }
      follow(1);
      follow(2);
      for (Sender sender : senders) {
        for (int target = sender.sent + 3; sender.sent < target; ) {
          send(sender);
        }
      }
      assertEquals(senders.stream().mapToLong(sender -> sender.sent).sum(), stored, name);
      assertTrue(moved > 5, name + ": only " + moved + " moves");
      checkChains();
    }

    /** Each queue starts where the one before it ends, and the later moves have added no id. */
    private void checkChains() {
      QueueChains chains =
          TopicLayout.ofSpread(TOPIC, TopicType.NORMAL, spread().toProto()).chains();
      assertEquals(EARLIER_QUEUES, chains.size(), name);
      for (int id = 0; id < chains.size(); id++) {
        assertEquals(id, chains.get(id).links().get(0).queue(), name);
        long next = 0;
        for (QueueChain.Link link : chains.get(id).links()) {
          assertEquals(next, link.start(), name + ": start of queue " + link.queue());
          int home = spread().homes().get(link.queue());
          next += groups.get(home).view.bounds(topic(home).id(), link.queue()).endOffset();
        }
      }
    }

    @Override
    public void change(
        String topic, Function<Spread, Optional<Spread>> change, Consumer<Optional<Spread>> done) {
      if (!isReached()) {
        if (random.nextBoolean()) {
          done.accept(Optional.empty());
        }
        return;
      }
      Optional<Spread> next = change.apply(spread());
      if (next.isEmpty()) {
        done.accept(next);
        return;
      }
      Topic placed = placed(groups.get(0).apply(place(topic, next.get(), spread().version())));
      // Otherwise the leader of the first group dies here, and the next one finds the change.
      if (isReached()) {
        done.accept(placed.spread());
      }
    }

    @Override
    public void follow(long version, Collection<String> names, Consumer<Boolean> done) {
      boolean all = true;
      for (String group : names) {
        int number = GROUPS.indexOf(group);
        boolean opens = spread().moves().opening() >= 0;
        if (number > 0 && fault == Fault.TWO_OWNERS && opens) {
          continue;
        }
        if (number > 0 && isReached()) {
          follow(number);
        } else {
          all &= number == 0;
        }
      }
      done.accept(all);
    }

    @Override
    public void messageIds(
        String group,
        ListMessageIdsRequest request,
        Consumer<Optional<ListMessageIdsResponse>> done) {
      if (!isReached()) {
        done.accept(Optional.empty());
        return;
      }
      int number = GROUPS.indexOf(group);
      if (number > 0
          && request.getCatalogueVersion() > 0
          && (fault != Fault.TWO_OWNERS || spread().isSealed(request.getSealedQueue()))) {
        follow(number);
      }
      ListMessageIdsResponse page =
          QueueTransfers.messageIds(
              groups.get(number).view, request, (1 + random.nextInt(4)) * (10 + (int) stored / 4));
      done.accept(
          Optional.of(fault == Fault.WRONG_END ? page.toBuilder().setSealedEnd(0).build() : page));
    }

    @Override
    public void prepare(String group, PrepareQueueRequest request, Consumer<Boolean> done) {
      boolean reached = isReached();
      StateScript script = groups.get(GROUPS.indexOf(group));
      if (fault != Fault.FORGETS_IDS && (reached || random.nextBoolean())) {
        QueueTransfers.commands(script.view, request)
            .forEach(command -> StateScript.expect(Reply.Done.class, script.apply(command)));
      }
      done.accept(reached);
    }
  }

  @Test
  void storesEachMessageOnceAndInOrder() {
    for (long seed : Seeds.series(1, Seeds.rounds(12, 200))) {
      new Run(seed, Fault.NONE).play();
    }
  }

  @Test
  void noticesWhenTheRecordOfMessagesDoesNotMove() {
    assertThrows(AssertionError.class, () -> playAll(Fault.FORGETS_IDS));
  }

  @Test
  void noticesTwoOwners() {
    assertThrows(AssertionError.class, () -> playAll(Fault.TWO_OWNERS));
  }

  @Test
  void noticesOffsetsThatDoNotContinue() {
    assertThrows(AssertionError.class, () -> playAll(Fault.WRONG_END));
  }

  private void playAll(Fault fault) {
    for (long seed = 1; seed <= 20; seed++) {
      new Run(seed, fault).play();
    }
  }

  /** Goal: consumers that begin at the end do not miss what comes to a queue after its move. */
  @Test
  void consumerGroupsBeginAtTheStartOfTheNewQueue() {
    var run = new Run(7, Fault.NONE);
    run.faulty = false;
    run.groups.forEach(group ->
        group.apply(
            TestCommands.createConsumerGroup(
                "billing",
                new io.keelmq.broker.state.model.ConsumerGroupSettings(
                    io.keelmq.broker.state.model.ConsumptionKind.LEASE, false, 3, true))));
    Spread now = run.spread();
    StateScript from = run.groups.get(GROUPS.indexOf(now.groupOf(1).orElseThrow()));
    StateScript.expect(Reply.Done.class, from.apply(TestCommands.subscribeGroup("billing", TOPIC)));

    var move = new Move(1, 1, now.groupOf(1).orElseThrow(), "g2");
    new HeadMove(run, TOPIC, move, moved -> assertTrue(moved)).start(now.version());

    StateScript to = run.groups.get(2);
    Topic topic = run.topic(2);
    long group = to.view.consumerGroup("billing").orElseThrow().id();
    int queue = run.spread().heads().get(1);
    assertTrue(to.view.isSubscribed(group, topic.id()));
    assertEquals(0, to.view.cursor(group, topic.id(), queue).orElseThrow().nextOffset());
    assertEquals(List.of(1), run.spread().before(queue));
  }

  /** Goal: a topic from before there were several groups is spread without losing its place. */
  @Test
  void spreadsATopicThatWasWhole() {
    StateScript first = Spreads.group(0);
    first.topic("old", 4);
    long id = first.view.topic("old").orElseThrow().id();
    StateScript.offsets(first.apply(StateScript.byId("client", "old", 2, "m")));

    Spread whole = Spread.ofWhole("g0", 4);
    Spread aimed = SpreadChanges.aimedAt(whole, GROUPS, "g0");
    Topic spread = placed(first.apply(place("old", aimed, Commands.WHOLE)));

    assertEquals(id, spread.id());
    assertEquals(List.of(0, 1, 2, 3), spread.ownQueues());
    assertTrue(spread.isInCatalogue());
    assertTrue(
        StateScript.expect(
                Reply.Stored.class, first.apply(StateScript.byId("client", "old", 2, "m")))
            .duplicate());
    StateScript.expectRejected(
        io.keelmq.broker.state.model.Rejection.TOPIC_CHANGED,
        first.apply(
            TestCommands.placeTopic(
                "old",
                spread.type(),
                0,
                0,
                SpreadChanges.grown(aimed, 5, aimed.groups()),
                OptionalLong.of(Commands.WHOLE))));
  }
}
