package io.keelmq.broker.serve.consume;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.keelmq.broker.serve.api.testing.ApiCluster;
import io.keelmq.broker.serve.read.RecordHead;
import io.keelmq.broker.serve.read.RecordSource;
import io.keelmq.broker.serve.read.TagFilter;
import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.Command.SettlementKind;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.FilterText;
import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.model.StateRecords.GroupFilter;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.v1.Message;
import io.keelmq.v1.OpenConsumer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * Runs consumers of one group with random filters on one queue. Uses the real planner and state
 * machine. Grants arrive late, get lost, or are planned by a leader that does not know the newest
 * filter. This class decides independently which messages may be skipped, from the messages sent
 * and the filters that the group had.
 */
final class FilterPlay {

  private static final String[] FILTERS = {"a", "b", "c", "a||b", "b||c||d", "*", "nobody"};
  private static final String[] TAGS = {"a", "b", "c", "d", ""};
  private static final long KEEP_MILLIS = 5_000;

  private record Sent(String tag, String messageGroup) {}

  private record Flying(GrantPlan plan, String filter) {}

  /**
   * @param filter the filter of the lease's consumer
   */
  private record Leased(LeaseId lease, OffsetSet offsets, String filter) {}

  final StateScript script;
  private final Random random;
  private final boolean fifo;
  private final Map<Long, ByteBuffer> entries = new HashMap<>();
  private final List<Sent> sent = new ArrayList<>();
  private final Set<Long> acked = new HashSet<>();
  private final Set<Long> skipped = new HashSet<>();
  private final List<Flying> flying = new ArrayList<>();
  private final List<Leased> leased = new ArrayList<>();

  /** Filters that have a consumer, with its attachment. */
  private final Map<String, Attachment> consumers = new TreeMap<>();

  private PlannedQueue queue = new PlannedQueue(0);
  private LiveFilters known = LiveFilters.NONE;
  private long millis;
  private int batches;
  private boolean draining;

  /** Whether planners falsely claim to know the newest filter. */
  boolean lies;

  /** How often each kind of event occurred. */
  final Map<String, Integer> happened = new HashMap<>();

  FilterPlay(long seed, boolean fifo, UnaryOperator<Tables> between) {
    this.random = new Random(seed);
    this.fifo = fifo;
    this.script = new StateScript(between).raised();
    script.topic("t", 1);
    script.apply(
        new Command.CreateConsumerGroup(
            "g",
            new ConsumerGroupSettings(ConsumptionKind.LEASE, fifo, 1_000, false, KEEP_MILLIS)));
    script.apply(new Command.SubscribeGroup("g", "t"));
  }

  void play(int steps) {
    for (int step = 0; step < steps; step++) {
      millis += random.nextInt(100);
      script.at(millis);
      int dice = random.nextInt(100);
      if (dice < 15) {
        send();
      } else if (dice < 22) {
        join(FILTERS[random.nextInt(FILTERS.length)]);
      } else if (dice < 26) {
        leave();
      } else if (dice < 55) {
        plan();
      } else if (dice < 75) {
        land();
      } else if (dice < 93) {
        settle();
      } else if (dice < 96) {
        expire();
      } else if (dice < 98) {
        newLeader();
      } else {
        millis += 20_000;
        script.at(millis);
        script.apply(new Command.AdvanceTime());
        leased.clear();
        queue.searchReady(0);
      }
      check();
    }
  }

  private void count(String what) {
    happened.merge(what, 1, Integer::sum);
  }

  private void send() {
    var messages = new ArrayList<Message>();
    for (int i = random.nextInt(12); i >= 0; i--) {
      var one =
          new Sent(
              TAGS[random.nextInt(TAGS.length)],
              random.nextInt(4) == 0 ? "" : "m" + random.nextInt(5));
      sent.add(one);
      messages.add(
          Message.newBuilder().setTag(one.tag()).setMessageGroup(one.messageGroup()).build());
    }
    ByteString all = ApiCluster.records(messages);
    script.apply(
        StateScript.batch(
            "p", ++batches, new Command.Run("t", 0, messages.size(), 0, all.size(), List.of())));
    entries.put(script.view.applied().index(), all.asReadOnlyByteBuffer());
  }

  private void update(List<FilterText> joined, List<Integer> left, List<Integer> expired) {
    StateScript.expect(
        Reply.Done.class, script.apply(new Command.UpdateFilters("g", "t", joined, left, expired)));
  }

  private void join(String filter) {
    if (consumers.size() >= 4 && !consumers.containsKey(filter)) {
      return;
    }
    consumers.computeIfAbsent(
        filter,
        same ->
            Attachment.stream(
                null,
                new ConsumerChanges(),
                OpenConsumer.newBuilder()
                    .setClientId("c-" + same)
                    .setConsumerGroup("g")
                    .setTopic("t")
                    .setTags(same)
                    .build()));
    update(List.of(text(filter)), List.of(), List.of());
    // Sometimes the planner learns of the filter later.
    if (random.nextInt(4) > 0) {
      read();
    }
    count("join");
  }

  private static FilterText text(String filter) {
    return TagFilter.of(filter).text().orElseThrow();
  }

  private void read() {
    known = LiveFilters.read(script.view, group(), topic());
    consumers.forEach((filter, consumer) -> consumer.use().number = number(filter, known.rows()));
  }

  private static int number(String filter, List<GroupFilter> rows) {
    return rows.stream()
        .filter(row -> row.text().equals(text(filter)))
        .mapToInt(GroupFilter::number)
        .findFirst()
        .orElse(0);
  }

  private void leave() {
    if (consumers.isEmpty()) {
      return;
    }
    String filter = List.copyOf(consumers.keySet()).get(random.nextInt(consumers.size()));
    consumers.remove(filter);
    int number = number(filter, filters());
    if (number != 0) {
      update(List.of(), List.of(number), List.of());
    }
    count("leave");
  }

  private List<GroupFilter> filters() {
    return script.view.filters(group(), topic());
  }

  private void expire() {
    List<GroupFilter> before = filters();
    update(List.of(), List.of(), before.stream().map(GroupFilter::number).toList());
    for (GroupFilter filter : before) {
      boolean due =
          filter.leftMillis() != 0 && script.nowMillis() - filter.leftMillis() >= KEEP_MILLIS;
      assertEquals(!due, filters().contains(filter), "only those go that are due");
      if (due) {
        count("expired");
      }
    }
    if (random.nextInt(4) > 0) {
      read();
    }
  }

  private void newLeader() {
    flying.clear();
    queue = new PlannedQueue(0);
    read();
    count("leader");
  }

  private GrantDraft draft(int messages) {
    return queue.draft(planning(), messages, 1 << 20, times -> messages);
  }

  private Planning planning() {
    return new Planning(
        script.view,
        group(),
        topic(),
        fifo,
        new RecordSource(index -> Optional.ofNullable(entries.get(index))),
        new RecordHead(),
        known,
        head -> Optional.empty(),
        false);
  }

  private void plan() {
    // A consumer is served only after the rows contain its filter.
    List<String> served =
        consumers.entrySet().stream()
            .filter(one -> one.getValue().use().number != 0)
            .map(Map.Entry::getKey)
            .toList();
    if (served.isEmpty() || flying.size() > 4) {
      return;
    }
    String filter = served.get(random.nextInt(served.size()));
    queue
        .plan(planning(), consumers.get(filter), draft(1 + random.nextInt(8)))
        .ifPresent(plan -> flying.add(new Flying(plan, filter)));
  }

  /** Applies a grant in flight, mostly the oldest, or loses it. */
  private void land() {
    if (flying.isEmpty()) {
      return;
    }
    Flying next = flying.remove(random.nextInt(4) > 0 ? 0 : random.nextInt(flying.size()));
    GrantPlan plan = next.plan();
    if (!draining && random.nextInt(12) == 0) {
      queue.ended(plan, 0, false);
      count("lost");
      return;
    }
    var reply =
        StateScript.expect(
            Reply.Leased.class,
            script.apply(
                new Command.GrantLeases(
                    "g",
                    "t",
                    0,
                    plan.generation(),
                    plan.consumer().clientId(),
                    "",
                    10_000,
                    plan.grants(),
                    lies ? script.view.newestFilter(group(), topic()) : plan.judgedUpTo())));
    int messages = 0;
    for (Reply.Lease lease : reply.leases()) {
      messages += lease.offsets().size();
      lease
          .offsets()
          .forEach(
              offset -> {
                assertTrue(wants(next.filter(), offset), next.filter() + " got " + offset);
                assertTrue(!acked.contains(offset), offset + " is delivered after it was done");
                assertTrue(
                    !skipped.contains(offset), offset + " is delivered after it was skipped");
                assertInOrder(offset, lease.offsets());
              });
      leased.add(new Leased(lease.id(), lease.offsets(), next.filter()));
      count("leased");
    }
    queue.ended(plan, messages, true);
    queue.searchReady(0);
  }

  /** All earlier messages of the message group must be done or in the same lease. */
  private void assertInOrder(long offset, OffsetSet together) {
    String messageGroup = sent.get((int) offset).messageGroup();
    if (!fifo || messageGroup.isEmpty()) {
      return;
    }
    for (long earlier = 0; earlier < offset; earlier++) {
      assertTrue(
          !sent.get((int) earlier).messageGroup().equals(messageGroup)
              || acked.contains(earlier)
              || skipped.contains(earlier)
              || together.contains(earlier)
              || !isOutstanding(earlier),
          offset + " is delivered before " + earlier);
    }
  }

  private boolean wants(String filter, long offset) {
    return wants(text(filter), offset);
  }

  private boolean wants(FilterText filter, long offset) {
    String tag = sent.get((int) offset).tag();
    return filter.expression().equals("*")
        || (!tag.isEmpty() && List.of(filter.expression().split("\\|\\|")).contains(tag));
  }

  private void settle() {
    if (leased.isEmpty()) {
      return;
    }
    Leased lease = leased.remove(random.nextInt(leased.size()));
    SettlementKind kind =
        draining || random.nextInt(3) > 0
            ? SettlementKind.ACK
            : random.nextBoolean() ? SettlementKind.NACK : SettlementKind.RELEASE;
    var reply =
        StateScript.expect(
            Reply.Settled.class,
            script.apply(
                new Command.SettleLeases(
                    "g",
                    "t",
                    0,
                    0,
                    List.of(new Command.Settlement(kind, lease.lease(), OffsetSet.EMPTY, 0)))));
    if (kind == SettlementKind.ACK) {
      assertEquals(lease.offsets().size(), reply.parts().get(0).messages());
      lease.offsets().forEach(acked::add);
    }
    queue.searchReady(0);
    count(kind.name());
  }

  private boolean isOutstanding(long offset) {
    return !script.view.outstanding(group(), topic(), 0, 0, OffsetSet.of(offset)).isEmpty();
  }

  /**
   * Every message that is gone without an acknowledgement must match no filter that the group had
   * at that time.
   */
  private void check() {
    if (sent.isEmpty()) {
      return;
    }
    OffsetSet all = OffsetSet.range(0, sent.size());
    OffsetSet out = script.view.outstanding(group(), topic(), 0, 0, all);
    all.minus(out)
        .forEach(
            offset -> {
              if (!acked.contains(offset) && skipped.add(offset)) {
                for (GroupFilter filter : filters()) {
                  assertTrue(
                      !wants(filter.text(), offset),
                      "offset %d (%s) is lost, and %s wants it"
                          .formatted(offset, sent.get((int) offset), filter));
                }
                count("skipped");
              }
            });
    StateRecords.Cursor cursor = script.view.cursor(group(), topic(), 0).orElseThrow();
    long waiting =
        script.view.waiting(group(), topic(), 0).stream()
            .mapToLong(StateRecords.Waiting::messages)
            .sum();
    assertEquals(cursor.waiting() + cursor.unclaimed(), waiting, "counts by filter");
    happened.merge("waiting", (int) waiting, Math::max);
  }

  /** Lets all remaining consumers consume until nothing is left for them. */
  void drain() {
    draining = true;
    script.at(millis += 20_000);
    script.apply(new Command.AdvanceTime());
    leased.clear();
    newLeader();
    consumers.keySet().forEach(filter -> update(List.of(text(filter)), List.of(), List.of()));
    read();
    int idle = 0;
    while (idle < 3) {
      int before = acked.size();
      long cursor = script.view.cursor(group(), topic(), 0).orElseThrow().nextOffset();
      for (String filter : consumers.keySet()) {
        queue.searchReady(0);
        queue
            .plan(planning(), consumers.get(filter), draft(64))
            .ifPresent(plan -> flying.add(new Flying(plan, filter)));
        while (!flying.isEmpty()) {
          land();
        }
        while (!leased.isEmpty()) {
          settle();
        }
        check();
      }
      boolean moved =
          acked.size() > before
              || script.view.cursor(group(), topic(), 0).orElseThrow().nextOffset() > cursor;
      idle = moved ? 0 : idle + 1;
    }
    for (long offset = 0; offset < sent.size(); offset++) {
      for (String filter : consumers.keySet()) {
        assertTrue(
            !wants(filter, offset)
                || acked.contains(offset)
                || skipped.contains(offset)
                || waitsBehindAnother(offset),
            "offset %d (%s) does not reach %s".formatted(offset, sent.get((int) offset), filter));
      }
    }
  }

  /**
   * In a FIFO group, an earlier message of the same message group may wait for a consumer that has
   * left.
   */
  private boolean waitsBehindAnother(long offset) {
    String messageGroup = sent.get((int) offset).messageGroup();
    if (!fifo || messageGroup.isEmpty()) {
      return false;
    }
    for (long earlier = 0; earlier < offset; earlier++) {
      long at = earlier;
      if (sent.get((int) earlier).messageGroup().equals(messageGroup)
          && isOutstanding(earlier)
          && consumers.keySet().stream().noneMatch(filter -> wants(filter, at))) {
        return true;
      }
    }
    return false;
  }

  private long group() {
    return script.view.consumerGroup("g").orElseThrow().id();
  }

  private long topic() {
    return script.view.topic("t").orElseThrow().id();
  }
}
