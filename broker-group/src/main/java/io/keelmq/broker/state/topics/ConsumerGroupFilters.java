package io.keelmq.broker.state.topics;

import static io.keelmq.broker.state.model.Outcome.invalid;

import io.keelmq.broker.state.model.FilterText;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.broker.state.model.StateRecords.GroupFilter;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.LeaseKeys;
import io.keelmq.broker.state.rows.LeaseRows;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.v1.log.UpdateFilters;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The filters with which the members of a consumer group consume a topic. While a filter is stored
 * here, no message that matches it is skipped. Filter numbers rise and are never reused, so that a
 * message that waits for a removed filter is not mistaken for one that waits for another filter.
 *
 * <p>Owned by the apply thread.
 */
public record ConsumerGroupFilters(Tables tables) {

  /** The number of the newest filter that a group ever had at a topic; 0 if it had none. */
  public static int newest(TableReads tables, long topicId, long groupId) {
    return tables
        .get(Table.LEASES, LeaseKeys.newestFilter(topicId, groupId))
        .map(row -> new RowReader(row).int32())
        .orElse(0);
  }

  /** Whether a group has a filter with a higher number. */
  public static boolean hasNewer(TableReads tables, long topicId, long groupId, int number) {
    byte[] end = Keys.after(LeaseKeys.filters(topicId, groupId));
    return number < Integer.MAX_VALUE
        && !tables
            .range(Table.LEASES, LeaseKeys.filter(topicId, groupId, number + 1), end, 1)
            .isEmpty();
  }

  /** All filters of a group at a topic, ordered by number. */
  public static List<GroupFilter> all(TableReads tables, long topicId, long groupId) {
    var filters = new ArrayList<GroupFilter>();
    byte[] all = LeaseKeys.filters(topicId, groupId);
    for (var row : tables.range(Table.LEASES, all, Keys.after(all), Limits.MAX_FILTERS_PER_GROUP)) {
      filters.add(LeaseRows.filter(LeaseKeys.filterNumber(row.key()), row.value()));
    }
    return filters;
  }

  public Outcome update(LogEntryInfo entry, UpdateFilters command) {
    List<FilterText> joined = FilterText.allOf(command.getJoinedList());
    Optional<Topic> topic = Topics.find(tables, command.getTopic());
    if (topic.isEmpty()) {
      return Topics.notFound(command.getTopic());
    }
    Optional<ConsumerGroup> group = ConsumerGroups.findNamed(tables, command.getConsumerGroup());
    Optional<Outcome> wrong =
        ConsumerGroups.checkLeases(command.getConsumerGroup(), group).or(() -> check(command));
    if (wrong.isPresent()) {
      return wrong.get();
    }
    long topicId = topic.get().id();
    long groupId = group.get().id();
    var known = new HashMap<FilterText, GroupFilter>();
    var byNumber = new HashMap<Integer, GroupFilter>();
    for (GroupFilter filter : all(tables, topicId, groupId)) {
      known.put(filter.text(), filter);
      byNumber.put(filter.number(), filter);
    }
    long added = joined.stream().filter(text -> !known.containsKey(text)).count();
    if (known.size() + added > Limits.MAX_FILTERS_PER_GROUP) {
      return tooMany(command, known.size());
    }
    join(joined, known, topicId, groupId);
    for (int number : command.getLeftList()) {
      GroupFilter filter = byNumber.get(number);
      if (filter != null) {
        put(topicId, groupId, filter.leftAt(entry.timeMillis()));
      }
    }
    long keepMillis = group.get().settings().filterKeepMillis();
    for (int number : command.getExpiredList()) {
      GroupFilter filter = byNumber.get(number);
      // Since the leader checked, a client may have returned, or the setting may have changed.
      if (filter != null
          && filter.leftMillis() != 0
          && entry.timeMillis() - filter.leftMillis() >= keepMillis) {
        tables.delete(Table.LEASES, LeaseKeys.filter(topicId, groupId, number));
      }
    }
    return Outcome.of(new Reply.Done());
  }

  private void join(
      List<FilterText> joined, Map<FilterText, GroupFilter> known, long topicId, long groupId) {
    for (FilterText text : joined) {
      GroupFilter filter = known.get(text);
      if (filter == null) {
        int number = newest(tables, topicId, groupId) + 1;
        tables.put(
            Table.LEASES,
            LeaseKeys.newestFilter(topicId, groupId),
            new RowWriter(4).int32(number).done());
        filter = new GroupFilter(number, text, 0);
        known.put(text, filter);
        put(topicId, groupId, filter);
      } else if (filter.leftMillis() != 0) {
        put(topicId, groupId, filter.leftAt(0));
      }
    }
  }

  private void put(long topicId, long groupId, GroupFilter filter) {
    tables.put(
        Table.LEASES,
        LeaseKeys.filter(topicId, groupId, filter.number()),
        LeaseRows.filter(filter));
  }

  private static Optional<Outcome> check(UpdateFilters command) {
    int changes = command.getJoinedCount() + command.getLeftCount() + command.getExpiredCount();
    if (changes > Limits.MAX_FILTER_CHANGES) {
      return invalid(
          changes + " changes of filters: expected at most " + Limits.MAX_FILTER_CHANGES);
    }
    for (FilterText text : FilterText.allOf(command.getJoinedList())) {
      if (text.expression().length() > Limits.MAX_FILTER_EXPRESSION) {
        return invalid(
            "a filter of %s characters: expected at most %s"
                .formatted(text.expression().length(), Limits.MAX_FILTER_EXPRESSION));
      }
    }
    return Optional.empty();
  }

  private static Outcome tooMany(UpdateFilters command, int known) {
    return Outcome.rejected(
        Rejection.TOO_MANY,
        ("consumer group %s has %s different filters at topic %s, at most %s are allowed: use"
                + " another consumer group, or wait until filters without clients expire")
            .formatted(
                command.getConsumerGroup(),
                known,
                command.getTopic(),
                Limits.MAX_FILTERS_PER_GROUP));
  }
}
