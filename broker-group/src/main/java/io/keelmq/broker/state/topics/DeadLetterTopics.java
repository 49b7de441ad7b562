package io.keelmq.broker.state.topics;

import io.keelmq.broker.state.model.Capacity;
import io.keelmq.broker.state.model.DeadLetterSettings;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Names;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.model.StateRecords.BrokerGroups;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.rows.Capacities;
import io.keelmq.broker.state.rows.CatalogueRows;
import io.keelmq.broker.state.rows.Counters;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import java.util.List;
import java.util.Optional;

/**
 * This broker group's parts of the dead letter topics. Each group creates its part with its first
 * dead letter, without asking the others. The settings are stored apart from the topic, so that a
 * part that is created later gets them too.
 *
 * <p>Owned by the apply thread.
 */
public record DeadLetterTopics(Tables tables, Counters counters, Topics topics) {

  public static DeadLetterSettings settings(TableReads tables, String topic) {
    return tables
        .get(Table.CATALOG, Keys.deadLetterSettings(topic))
        .map(row -> read(topic, row))
        .orElseGet(() -> DeadLetterSettings.defaults(topic));
  }

  public static List<DeadLetterSettings> allSettings(TableReads tables) {
    byte[] all = Keys.prefix('R');
    return tables.range(Table.CATALOG, all, Keys.after(all), Limits.MAX_CONSUMER_GROUPS).stream()
        .map(row -> read(new RowReader(row.key()).skip(1).text(), row.value()))
        .toList();
  }

  private static DeadLetterSettings read(String topic, byte[] row) {
    var in = new RowReader(row);
    return new DeadLetterSettings(topic, in.int64(), in.int32());
  }

  /** The rejection if this group's part of the topic neither exists nor can be created. */
  public Optional<Outcome> checkCapacity(String name) {
    return Topics.find(tables, name).isPresent()
        ? Optional.empty()
        : topics.checkInternalCapacity();
  }

  /**
   * Returns this group's part of the topic, and creates it if it does not exist. A new part has one
   * queue, whose number follows from that of the group.
   *
   * @param effects the resulting effects are added to it
   */
  public Topic open(LogEntryInfo entry, String name, List<Effect> effects) {
    Optional<Topic> present = Topics.find(tables, name);
    if (present.isPresent()) {
      return present.get();
    }
    BrokerGroups groups = CatalogueRows.groups(tables);
    DeadLetterSettings settings = settings(tables, name);
    int queue = Math.min(settings.queueOf(groups.self()), Limits.MAX_QUEUES - 1);
    Optional<Spread> spread =
        queue == 0
            ? Optional.empty()
            : Optional.of(Spread.ofOneQueue(groups.names().get(groups.self()), queue));
    var part =
        new Topic(0, name, TopicType.NORMAL, queue + 1, settings.retentionMillis(), 0, spread);
    effects.addAll(topics.make(entry, part).effects());
    Topic created = Topics.find(tables, name).orElseThrow();
    AddedQueues.createdDeadLetterPart(tables, created);
    return created;
  }

  public Outcome put(LogEntryInfo entry, DeadLetterSettings wanted) {
    String name = wanted.topic();
    if (!name.startsWith(Names.DEAD_LETTERS)) {
      return Outcome.rejected(Rejection.INVALID, "topic " + name + " is not a dead letter topic");
    }
    Optional<Outcome> wrong =
        Topics.checkName(name)
            .or(() -> Topics.checkQueues(wanted.firstQueues()))
            .or(() -> Topics.checkRetention(name, wanted.retentionMillis(), 0));
    if (wrong.isPresent()) {
      return wrong.get();
    }
    byte[] key = Keys.deadLetterSettings(name);
    boolean isStored = tables.get(Table.CATALOG, key).isPresent();
    boolean isDefault = wanted.equals(DeadLetterSettings.defaults(name));
    long limit = Capacities.limitOfShared(tables, Capacity.CONSUMER_GROUPS);
    if (!isStored && !isDefault && counters.get(Counters.DEAD_LETTER_SETTINGS) >= limit) {
      return Capacities.reached(
          tables,
          Capacity.CONSUMER_GROUPS,
          limit + " dead letter topics have settings: delete one first");
    }
    if (isDefault) {
      tables.delete(Table.CATALOG, key);
    } else {
      tables.put(
          Table.CATALOG,
          key,
          new RowWriter(12).int64(wanted.retentionMillis()).int32(wanted.firstQueues()).done());
    }
    counters.add(Counters.DEAD_LETTER_SETTINGS, (isDefault ? 0 : 1) - (isStored ? 1 : 0));
    List<Effect> effects =
        Topics.find(tables, name)
            .filter(part -> part.retentionMillis() != wanted.retentionMillis())
            .map(part ->
                topics.change(entry, part, part.withRetentionMillis(wanted.retentionMillis())))
            .map(Outcome::effects)
            .orElse(List.of());
    return new Outcome(new Reply.Done(), effects);
  }
}
