package io.keelmq.sdk;

import io.keelmq.client.KeelClient;
import io.keelmq.client.KeelException;
import io.keelmq.common.Json;
import io.keelmq.local.Waiting;
import io.keelmq.v1.BrokerGroup;
import io.keelmq.v1.Spread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * An operator who replaces one broker group after the other: adds a group, moves queues of all
 * topics to it, drains another group and removes it. Brokers die meanwhile, so a step that fails is
 * repeated. Owned by one thread.
 */
final class GroupChanges {

  /** A half message can delay a removal for minutes. The next groups are replaced meanwhile. */
  private static final int MAX_LEAVING = 3;

  private static final int REPLICAS = 3;
  private static final int MAX_PENDING = 1_000;
  private static final Duration POLL = Duration.ofSeconds(2);
  private static final Duration LATE = Duration.ofSeconds(15);
  private static final Duration REPLACE_EVERY = Duration.ofSeconds(30);

  private final KeelClient client;
  private final List<String> topics;
  private final StoredCopies stored;
  private final Random random;
  private final List<String> open = new ArrayList<>();

  /** The groups that are drained, and what each waits for. */
  private final Map<String, String> leaving = new TreeMap<>();

  private final Duration patience;
  private volatile OptionalLong addingSinceNanos = OptionalLong.empty();
  private int added;
  private int removed;

  /**
   * @param stored gets the messages of a group before it is removed
   * @param patience for each step
   */
  GroupChanges(
      KeelClient client,
      List<String> topics,
      StoredCopies stored,
      Random random,
      Duration patience) {
    this.client = client;
    this.topics = List.copyOf(topics);
    this.stored = stored;
    this.random = random;
    this.patience = patience;
  }

  /**
   * Replaces groups until the end, and then completes the removals that have begun.
   *
   * @param groups that the cluster has, named from g0 on
   */
  void run(int groups, long endNanos) {
    IntStream.range(0, groups).forEach(number -> open.add("g" + number));
    long nextNanos = System.nanoTime();
    while (System.nanoTime() - endNanos < 0 || !leaving.isEmpty()) {
      long now = System.nanoTime();
      if (now - endNanos > patience.toNanos()) {
        throw new IllegalStateException("groups were not removed: " + leaving);
      }
      if (now - endNanos < 0 && now - nextNanos >= 0 && leaving.size() < MAX_LEAVING) {
        replaceOne("g" + (groups + added));
        nextNanos = System.nanoTime() + REPLACE_EVERY.toNanos();
      }
      List.copyOf(leaving.keySet()).forEach(group -> repeat(() -> remove(group)));
      Waiting.pause(POLL);
    }
  }

  /**
   * Waits for an addition that has failed for some time. It needs all brokers at once, and on a
   * busy machine the next one dies as soon as the last one is back. For any thread.
   */
  void awaitLateAddition() {
    Waiting.until(
        REPLACE_EVERY,
        () ->
            addingSinceNanos.stream()
                .allMatch(since -> System.nanoTime() - since < LATE.toNanos()));
  }

  void report(Json to) {
    int replaced =
        topics.stream()
            .map(this::spread)
            .mapToInt(spread -> spread.getHomesCount() - spread.getHeadsCount())
            .sum();
    to.put("groups_added", added).put("groups_removed", removed).put("queues_replaced", replaced);
  }

  private void replaceOne(String coming) {
    addingSinceNanos = OptionalLong.of(System.nanoTime());
    repeat(() -> client.admin().addBrokerGroup(coming, List.of(), REPLICAS, REPLACE_EVERY));
    addingSinceNanos = OptionalLong.empty();
    added++;
    // The first group cannot be removed.
    String going = open.remove(1 + random.nextInt(open.size() - 1));
    open.add(coming);
    System.out.println(coming + " was added and replaces " + going);
    for (String topic : topics) {
      repeat(() ->
          client
              .admin()
              .alterTopic(
                  topic, OptionalInt.empty(), Optional.empty(), OptionalLong.empty(), open));
    }
    repeat(() -> client.admin().drainBrokerGroup(going, true));
    leaving.put(going, "queues that can get more messages");
  }

  private void remove(String group) {
    List<String> growing =
        topics.stream().filter(topic -> !isComplete(topic, group)).limit(1).toList();
    if (!growing.isEmpty()) {
      leaving.put(group, "an open queue or a pending message of " + growing.get(0));
      return;
    }
    topics.forEach(topic -> stored.read(client, topic));
    BrokerGroup answer = client.admin().removeBrokerGroup(group, false);
    if (answer.getRemoved()) {
      System.out.println(group + " was removed");
      leaving.remove(group);
      removed++;
    } else {
      leaving.put(group, String.join("; ", answer.getWaitsForList()));
    }
  }

  /** Whether the queues of a topic in a group get no further message. */
  private boolean isComplete(String topic, String group) {
    Spread spread = spread(topic);
    return spread.getHeadsList().stream()
            .noneMatch(queue -> queue < 0 || spread.getGroups(spread.getHomes(queue)).equals(group))
        && client.heldMessages().list(topic, MAX_PENDING, "").stream()
            .noneMatch(pending -> pending.heldId().endsWith("@" + group));
  }

  private Spread spread(String topic) {
    return client.admin().describeTopic(topic).getTopic().getSpread();
  }

  private void repeat(Runnable step) {
    long endNanos = System.nanoTime() + patience.toNanos();
    while (true) {
      try {
        step.run();
        return;
      } catch (KeelException e) {
        if (System.nanoTime() - endNanos > 0) {
          throw e;
        }
        System.out.println("the operator repeats a step: " + e);
        Waiting.pause(POLL);
      }
    }
  }
}
