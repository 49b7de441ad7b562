package io.keelmq.broker.state.topics;

import static io.keelmq.broker.state.testing.Spreads.GROUPS;
import static io.keelmq.broker.state.testing.StateScript.expect;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.model.StateRecords.CatalogueChanges;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.broker.state.model.StateRecords.Deletion;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.testing.Spreads;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.testing.Seeds;
import io.keelmq.v1.log.LogCommand;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Goal: whatever happens between them, all groups end with the catalogue of the first one, and
 * never take a topic or consumer group for its deleted predecessor.
 *
 * <p>Method: the first group creates, changes and deletes objects with few names. The other groups
 * copy the changes as their leaders do, which die after any command, begin with an outdated
 * version, and repeat old commands.
 */
class CatalogueModelTest {

  private static final String[] TOPICS = {"a", "b", "c", "d"};

  private final long seed = Seeds.one(1);
  private final Random random = new Random(seed);
  private final StateScript first = Spreads.group(0);

  /** A group that copies the catalogue. */
  private final class Follower {
    private final int number;
    private final StateScript script;
    private final Map<Long, LogCommand> old = new TreeMap<>();
    private final Map<Long, Long> topicIds = new HashMap<>();
    private final Map<Long, Long> groupIds = new HashMap<>();

    /** What to check after a command of the current result. */
    private final Map<LogCommand, Runnable> checks = new HashMap<>();

    private long lastVersion;

    Follower(int number) {
      this.number = number;
      this.script = Spreads.group(number);
    }

    /** Copies one result, or the beginning of it. */
    void follow(boolean dies) {
      boolean isOutdated = dies && random.nextInt(3) == 0;
      long after = isOutdated ? lastVersion : script.view.catalogueVersion();
      CatalogueChanges changes = first.view.catalogueChanges(after, 1 + random.nextInt(6));
      List<LogCommand> commands = commands(changes);
      int most = dies ? random.nextInt(commands.size() + 1) : commands.size();
      for (LogCommand command : commands.subList(0, most)) {
        apply(command);
        if (random.nextInt(4) == 0) {
          apply(command);
        }
        checks.getOrDefault(command, () -> {}).run();
      }
      if (most == commands.size()) {
        lastVersion = script.view.catalogueVersion();
        apply(TestCommands.catalogueFollowed(changes.version()));
      }
    }

    private List<LogCommand> commands(CatalogueChanges changes) {
      checks.clear();
      var deletions = new ArrayList<LogCommand>();
      for (Deletion topic : changes.deletedTopics()) {
        var command = TestCommands.deleteTopic(topic.name(), OptionalLong.of(topic.version()));
        old.put(topic.version(), command);
        deletions.add(command);
      }
      for (Deletion group : changes.deletedGroups()) {
        var command =
            TestCommands.deleteConsumerGroup(group.name(), OptionalLong.of(group.version()));
        old.put(group.version(), command);
        deletions.add(command);
      }
      Collections.shuffle(deletions, random);
      var others = new ArrayList<LogCommand>();
      for (Topic topic : changes.topics()) {
        Spread spread = topic.spread().orElseThrow();
        var own =
            new Spread(
                spread.version(),
                spread.groups(),
                spread.homes(),
                spread.heads(),
                spread.groups().indexOf(GROUPS.get(number)));
        var command =
            TestCommands.placeTopic(
                topic.name(),
                topic.type(),
                topic.retentionMillis(),
                topic.retentionBytes(),
                own,
                OptionalLong.empty());
        old.put(spread.version(), command);
        checks.put(command, () -> check(topic));
        others.add(command);
      }
      for (ConsumerGroup group : changes.groups()) {
        var command = TestCommands.createConsumerGroup(group.name(), group.settings());
        checks.put(command, () -> check(group));
        others.add(command);
      }
      Collections.shuffle(others, random);
      deletions.addAll(others);
      return deletions;
    }

    /** A copy of a command that the group has followed arrives again. */
    void repeatOld() {
      old.entrySet().stream()
          .filter(command -> command.getKey() <= script.view.catalogueVersion())
          .skip(random.nextInt(old.size() + 1))
          .findFirst()
          .ifPresent(command -> apply(command.getValue()));
    }

    private void apply(LogCommand command) {
      Reply reply = script.apply(command);
      assertTrue(!(reply instanceof Reply.Rejected), () -> "seed " + seed + ": " + reply);
    }

    void followToTheEnd() {
      while (script.view.catalogueVersion() < first.view.catalogueVersion()) {
        follow(false);
      }
      assertEquals(topics(first), topics(script), "seed " + seed);
      assertEquals(groups(first), groups(script), "seed " + seed);
      first.view.topics().forEach(this::check);
      first.view.consumerGroups().forEach(this::check);
    }

    private void check(Topic topic) {
      same(topicIds, topic.id(), script.view.topic(topic.name()).orElseThrow().id());
    }

    private void check(ConsumerGroup group) {
      same(groupIds, group.id(), script.view.consumerGroup(group.name()).orElseThrow().id());
    }

    /** A copy keeps its id for as long as the original does, and no longer. */
    private void same(Map<Long, Long> ids, long original, long copy) {
      Long known = ids.putIfAbsent(original, copy);
      assertTrue(known == null || known == copy, "seed " + seed);
      assertEquals(1, Collections.frequency(ids.values(), copy), "seed " + seed);
    }
  }

  private static List<String> topics(StateScript script) {
    return script.view.topics().stream()
        .map(topic ->
            "%s %s %d %s %s"
                .formatted(
                    topic.name(),
                    topic.type(),
                    topic.retentionMillis(),
                    topic.spread().map(Spread::version),
                    topic.spread().map(Spread::homes)))
        .toList();
  }

  private static List<String> groups(StateScript script) {
    return script.view.consumerGroups().stream()
        .map(group -> group.name() + " " + group.settings())
        .toList();
  }

  @Test
  void allGroupsEndWithTheSameCatalogue() {
    var followers = List.of(new Follower(1), new Follower(2));
    for (int step = 0; step < 5_000; step++) {
      change();
      for (Follower follower : followers) {
        switch (random.nextInt(12)) {
          case 0, 1, 2 -> follower.follow(true);
          case 3, 4 -> follower.follow(false);
          case 5 -> follower.repeatOld();
          case 6 -> follower.script.restart();
          case 7 -> {
            if (random.nextInt(5) == 0) {
              follower.followToTheEnd();
            }
          }
          default -> {}
        }
      }
    }
    followers.forEach(Follower::followToTheEnd);
  }

  private void change() {
    String topic = TOPICS[random.nextInt(TOPICS.length)];
    String group = "g" + random.nextInt(3);
    switch (random.nextInt(8)) {
      case 0 -> first.apply(TestCommands.deleteTopic(topic));
      case 1 -> first.apply(TestCommands.deleteConsumerGroup(group));
      case 2, 3 ->
          first.apply(
              TestCommands.createConsumerGroup(
                  group,
                  new ConsumerGroupSettings(
                      ConsumptionKind.LEASE, random.nextBoolean(), 3, false)));
      default -> place(topic);
    }
  }

  private void place(String name) {
    Optional<Topic> present = first.view.topic(name);
    var homes =
        new ArrayList<>(present.flatMap(Topic::spread).map(Spread::homes).orElse(List.of()));
    for (int more = homes.isEmpty() ? 1 : random.nextInt(2); more > 0; more--) {
      homes.add(random.nextInt(3));
    }
    long version = present.flatMap(Topic::spread).map(Spread::version).orElse(0L);
    // A closed queue does not open again.
    int head = present.flatMap(Topic::spread).map(before -> before.heads().get(0)).orElse(0);
    if (homes.size() > present.map(Topic::queues).orElse(0) && random.nextBoolean()) {
      head = homes.size() - 1;
    }
    var spread = new Spread(0, GROUPS, homes, List.of(head), 0);
    TopicType type = present.map(Topic::type).orElse(TopicType.ofCode(1 + random.nextInt(5)));
    expect(
        Reply.TopicSettings.class,
        first.apply(
            TestCommands.placeTopic(
                name, type, random.nextInt(3), 0, spread, OptionalLong.of(version))));
  }
}
