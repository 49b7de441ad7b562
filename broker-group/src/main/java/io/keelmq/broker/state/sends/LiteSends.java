package io.keelmq.broker.state.sends;

import static io.keelmq.broker.state.model.Outcome.failedCheck;
import static io.keelmq.broker.state.model.Outcome.invalid;

import io.keelmq.broker.state.model.Capacity;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Names;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Run;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.Capacities;
import io.keelmq.broker.state.rows.Counters;
import io.keelmq.broker.state.rows.Deadlines;
import io.keelmq.broker.state.rows.Deadlines.Deadline;
import io.keelmq.broker.state.rows.LiteIndex;
import io.keelmq.broker.state.rows.LiteKeys;
import io.keelmq.broker.state.rows.LiteRows.EntryRow;
import io.keelmq.broker.state.rows.LiteRows.IndexRow;
import io.keelmq.broker.state.rows.LiteRows.NameRow;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.broker.state.topics.HoleIndex;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Enters the messages of lite topics into the {@link LiteIndex}. A send changes the same rows
 * however many names, consumer groups and subscribers there are.
 *
 * <p>Owned by the apply thread.
 */
public record LiteSends(Tables tables, Counters counters, Deadlines deadlines) {

  /**
   * Checks the runs of a command that go to lite topics.
   *
   * @param topics those of all runs, by name
   */
  Optional<Outcome> check(List<Run> runs, Map<String, Topic> topics) {
    var created = new HashSet<List<String>>();
    for (Run run : runs) {
      Topic topic = topics.get(run.topic());
      if (!topic.isLite()) {
        continue;
      }
      Optional<Outcome> wrong = check(run);
      if (wrong.isPresent()) {
        return wrong;
      }
      var index = new LiteIndex(tables, topic.id());
      run.header().getLiteNamesList().stream()
          .distinct()
          .filter(name -> index.name(name).isEmpty())
          .forEach(name -> created.add(List.of(topic.name(), name)));
    }
    return created.isEmpty()
            || counters.get(Counters.LITE_NAMES) + created.size()
                <= Capacities.limit(tables, Capacity.LITE_NAMES)
        ? Optional.empty()
        : Optional.of(Capacities.reached(tables, Capacity.LITE_NAMES, "let unused names expire"));
  }

  private static Optional<Outcome> check(Run run) {
    if (run.placing().half()
        || run.placing().deliverAtMillis() != 0
        || run.header().getLiteNamesList().contains("")) {
      return failedCheck(
          Rejection.MESSAGE_TYPE_CONFLICT,
          "topic "
              + run.topic()
              + " is of type LITE: expected messages that have a name as their message group, and are neither delayed nor half");
    }
    if (run.count() > Limits.MAX_MESSAGES) {
      return invalid(
          run.count()
              + " messages for a topic of type LITE: expected at most "
              + Limits.MAX_MESSAGES);
    }
    if (run.header().getLiteNamesCount() != run.count()) {
      // The leader proposed the run before it knew the topic's type.
      return failedCheck(
          Rejection.TOPIC_CHANGED,
          "topic " + run.topic() + " has just been created: send it again");
    }
    return Names.checkLiteNames(run.header().getLiteNamesList())
        .flatMap(why -> failedCheck(Rejection.ILLEGAL_LITE_NAME, why));
  }

  /**
   * @param names of the messages that have just got the offsets from {@code firstOffset} on
   * @param effects the resulting effects are added to it
   */
  void append(
      LogEntryInfo entry, Topic topic, long firstOffset, List<String> names, List<Effect> effects) {
    var index = new LiteIndex(tables, topic.id());
    var grown = new LinkedHashMap<String, NameRow>();
    int created = 0;
    for (int i = 0; i < names.size(); i++) {
      long offset = firstOffset + i;
      NameRow name =
          grown.computeIfAbsent(
              names.get(i), text -> index.name(text).orElse(new NameRow(offset + 1, text, 0, 0)));
      if (name.end() == 0) {
        tables.put(Table.LEASES, LiteKeys.nameId(topic.id(), name.name()), Rows.int64(name.id()));
        created++;
      } else if (name.isEmpty()) {
        LiteIndex.forgetLastMessage(tables, topic.id(), name);
      }
      tables.put(
          Table.LEASES, LiteKeys.offset(topic.id(), name.id(), name.end()), Rows.int64(offset));
      tables.put(
          Table.LEASES,
          LiteKeys.entry(topic.id(), offset),
          new EntryRow(name.id(), name.end(), entry.timeMillis()).encode());
      grown.put(name.name(), name.between(name.first(), name.end() + 1));
    }
    for (NameRow name : grown.values()) {
      tables.put(Table.LEASES, LiteKeys.name(topic.id(), name.id()), name.encode());
      effects.add(new Effect.LiteNameGrew(topic.id(), name.name()));
    }
    IndexRow totals = index.totals();
    tables.put(
        Table.LEASES, LiteKeys.index(topic.id()), totals.plus(created, names.size()).encode());
    counters.add(Counters.LITE_NAMES, created);
    // Otherwise an older message has a deadline, which leads to that of the next one.
    if (topic.liteExpiryMillis() > 0
        && HoleIndex.of(tables, topic.id(), Topic.LITE_QUEUE).skipGap(totals.agedOffset())
            == firstOffset) {
      effects.add(
          deadlines.add(
              Deadline.ofLiteSweep(entry.timeMillis() + topic.liteExpiryMillis(), topic.id())));
    }
  }
}
