package io.keelmq.broker.state.model;

import io.keelmq.v1.log.PlaceTopic;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * How a topic is spread over broker groups, as one of these groups knows it. Immutable.
 *
 * @param version rises with each change; 0 if the group created its part of the topic by itself and
 *     knows only its own queue
 * @param groups the broker groups that have queues
 * @param homes for each queue, the position of its group in {@code groups}; -1 if the group is not
 *     known, or was removed
 * @param heads the queues that take new messages, in the order in which a message's key selects one
 *     of them; -1 while such a queue moves to another group
 * @param self the position in {@code groups} of the group that this state belongs to; -1 if it has
 *     no queue
 * @param moves how queues have moved between groups
 */
public record Spread(
    long version,
    List<String> groups,
    List<Integer> homes,
    List<Integer> heads,
    int self,
    Moves moves) {

  /** In {@code heads}: this queue moves to another group. */
  public static final int MOVING = -1;

  /**
   * How heads of a topic have moved between broker groups, and where they are to be. A queue never
   * moves. Another one replaces it and takes the new messages, and the old one is closed for ever.
   *
   * @param follows for each queue, the one that it replaced; -1 if it replaced none. Empty while
   *     the topic has only the queues that it was created with
   * @param targets positions of the groups that are to have the heads; empty: all groups
   * @param opening the queue that replaces the head that is moving; -1 if none is
   * @param wasWhole whether the topic was in one group before, so that brokers still choose heads
   *     by the rule for such topics
   * @param starts for each queue that continues the one that it replaced, the offset that Remoting
   *     clients see at its first message. Otherwise {@link #SEPARATE}. Empty if no queue continues
   *     another one
   */
  public record Moves(
      List<Integer> follows,
      List<Integer> targets,
      int opening,
      boolean wasWhole,
      List<Long> starts) {

    /** In {@code starts}: Remoting clients see the queue under an id of its own. */
    public static final long SEPARATE = -1;

    /** In {@code starts}: the queue is opening, and the end of the earlier one is not known yet. */
    public static final long UNDECIDED = -2;

    public static final Moves NONE = new Moves(List.of(), List.of(), -1, false);

    public Moves {
      follows = List.copyOf(follows);
      targets = List.copyOf(targets);
      starts = List.copyOf(starts);
    }

    /** No queue continues another one. */
    public Moves(List<Integer> follows, List<Integer> targets, int opening, boolean wasWhole) {
      this(follows, targets, opening, wasWhole, List.of());
    }

    public Moves withTargets(List<Integer> others) {
      return new Moves(follows, others, opening, wasWhole, starts);
    }

    public Moves withStarts(List<Long> others) {
      return new Moves(follows, targets, opening, wasWhole, others);
    }

    /** The entry of a queue in {@code starts}, which may end before the last queue. */
    public long start(int queue) {
      return queue >= 0 && queue < starts.size() ? starts.get(queue) : SEPARATE;
    }

    /** Whether the topic got a queue after it was created, by growth or by a move. */
    public boolean hasAddedQueues() {
      return !follows.isEmpty();
    }

    /** The queue that a queue replaced; -1 if it replaced none. */
    public int before(int queue) {
      return queue >= 0 && queue < follows.size() ? follows.get(queue) : -1;
    }
  }

  public Spread {
    groups = List.copyOf(groups);
    homes = List.copyOf(homes);
    heads = List.copyOf(heads);
  }

  /** A topic of which no queue has moved. */
  public Spread(
      long version, List<String> groups, List<Integer> homes, List<Integer> heads, int self) {
    this(version, groups, homes, heads, self, Moves.NONE);
  }

  /**
   * A topic that one group has whole, in the form of a spread.
   *
   * @param group the group, to which this state belongs
   */
  public static Spread ofWhole(String group, int queues) {
    List<Integer> all = IntStream.range(0, queues).boxed().toList();
    return new Spread(
        0,
        List.of(group),
        Collections.nCopies(queues, 0),
        all,
        0,
        new Moves(List.of(), List.of(), -1, true));
  }

  /** The part of a topic that a group creates by itself: one queue, which takes new messages. */
  public static Spread ofOneQueue(String group, int queue) {
    List<Integer> homes =
        IntStream.rangeClosed(0, queue).map(other -> other == queue ? 0 : -1).boxed().toList();
    return new Spread(0, List.of(group), homes, List.of(queue), 0);
  }

  /**
   * @param brokerGroup name of the broker group that gets the copy
   */
  public static Spread of(io.keelmq.v1.Spread spread, String brokerGroup) {
    return of(spread, spread.getGroupsList().indexOf(brokerGroup));
  }

  public static Spread of(PlaceTopic place) {
    return of(place.getSpread(), place.getSelf());
  }

  private static Spread of(io.keelmq.v1.Spread spread, int self) {
    return new Spread(
        spread.getVersion(),
        spread.getGroupsList(),
        spread.getHomesList(),
        spread.getHeadsList(),
        self,
        new Moves(
            spread.getFollowsList(),
            spread.getTargetsList(),
            spread.hasOpening() ? spread.getOpening() : -1,
            spread.getWasWhole(),
            spread.getStartsList()));
  }

  /** Begins the command that places a topic with this spread. */
  public PlaceTopic.Builder newPlacement() {
    return PlaceTopic.newBuilder().setSpread(toProto()).setSelf(self);
  }

  /** The message does not contain {@link #self}. */
  public io.keelmq.v1.Spread toProto() {
    var spread =
        io.keelmq.v1.Spread.newBuilder()
            .setVersion(version)
            .addAllGroups(groups)
            .addAllHomes(homes)
            .addAllHeads(heads)
            .addAllFollows(moves.follows())
            .addAllTargets(moves.targets())
            .addAllStarts(moves.starts())
            .setWasWhole(moves.wasWhole());
    if (moves.opening() >= 0) {
      spread.setOpening(moves.opening());
    }
    return spread.build();
  }

  /** Whether this group has the queue. */
  public boolean has(int queue) {
    return self >= 0 && queue >= 0 && queue < homes.size() && homes.get(queue) == self;
  }

  /** Whether this group has the queue, and the queue takes new messages. */
  public boolean takes(int queue) {
    return has(queue) && heads.contains(queue);
  }

  /** Whether another queue continues the offsets of this one, whose end therefore never changes. */
  public boolean isSealed(int queue) {
    return queue >= 0
        && !moves.starts().isEmpty()
        && moves.start(moves.follows().indexOf(queue)) != Moves.SEPARATE;
  }

  /** Whether a group has a queue that takes new messages, or takes part in the current move. */
  public boolean hasHeadIn(String group) {
    return Stream.concat(heads.stream(), Stream.of(moves.opening(), moves.before(moves.opening())))
        .anyMatch(queue -> groupOf(queue).filter(group::equals).isPresent());
  }

  /** The queues of this group, ascending. */
  public List<Integer> own() {
    return IntStream.range(0, homes.size()).filter(this::has).boxed().toList();
  }

  /** The group that has the queue; empty if that is not known. */
  public Optional<String> groupOf(int queue) {
    int home = queue >= 0 && queue < homes.size() ? homes.get(queue) : -1;
    return home >= 0 && home < groups.size() ? Optional.of(groups.get(home)) : Optional.empty();
  }

  /**
   * The queues whose messages come before those of a queue within a message group, newest first.
   */
  public List<Integer> before(int queue) {
    var all = new ArrayList<Integer>();
    // Each queue follows one with a lower number, so this ends.
    for (int next = moves.before(queue); next >= 0; next = moves.before(next)) {
      all.add(next);
    }
    return all;
  }

  /** All queues by priority, the highest first. Within one priority, the oldest queue is first. */
  public List<Integer> byPriority() {
    var all = new ArrayList<Integer>();
    for (int head : heads) {
      int queue = head == MOVING ? moves.opening() : head;
      if (queue >= 0) {
        all.add(queue);
        all.addAll(before(queue));
      }
    }
    Collections.reverse(all);
    return all;
  }

  public Spread withMoves(Moves others) {
    return new Spread(version, groups, homes, heads, self, others);
  }

  public Spread withVersion(long other) {
    return new Spread(other, groups, homes, heads, self, moves);
  }
}
