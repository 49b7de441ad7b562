package io.keelmq.broker.serve.consume;

import io.keelmq.broker.serve.filter.FilterSyntaxException;
import io.keelmq.broker.serve.read.MessageFilter;
import io.keelmq.broker.serve.read.RecordHead;
import io.keelmq.broker.serve.read.SqlMessageFilter;
import io.keelmq.broker.serve.read.TagFilter;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.FilterText;
import io.keelmq.broker.state.model.StateRecords.GroupFilter;
import io.keelmq.broker.state.model.WantedBy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The filters of a consumer group on a topic, as read from their rows. A message that one of them
 * matches is not skipped, even if no client is connected.
 *
 * <p>In a group with canaries, each filter that selects messages is a <i>canary</i> until its row
 * says that its last client has left. Consumers without a filter get the rest. Owned by the
 * planner's pass.
 */
final class LiveFilters {

  /** For a group whose filters are not replicated. */
  static final LiveFilters NONE = new LiveFilters(0, List.of(), false);

  /**
   * Limit for distinct sets of filters that match the same message. For further sets only the first
   * filter is stored: its consumers get the message, and it is examined again if the filter
   * expires.
   */
  private static final int MAX_SETS = 256;

  private static final Logger LOG = LoggerFactory.getLogger(LiveFilters.class);

  private final int newest;
  private final List<GroupFilter> rows;
  private final List<MessageFilter> filters = new ArrayList<>();

  /** Filter numbers by the set of matching filters, one bit each. */
  private final Map<Long, List<Integer>> numbers = new HashMap<>();

  // Sets of filters, one bit each.
  private final long unfiltered;
  private final long canaries;

  /** Matches what no canary does. */
  private final MessageFilter rest =
      new MessageFilter() {
        @Override
        public boolean takesAll() {
          return false;
        }

        @Override
        public boolean takes(RecordHead record) {
          return matching(record, canaries) == 0;
        }
      };

  private LiveFilters(int newest, List<GroupFilter> rows, boolean allowsCanaries) {
    this.newest = newest;
    this.rows = rows;
    rows.forEach(row -> filters.add(compiled(row.text())));
    this.unfiltered = bits(i -> filters.get(i).takesAll());
    this.canaries = allowsCanaries ? bits(i -> rows.get(i).leftMillis() == 0) & ~unfiltered : 0;
  }

  static LiveFilters read(StateView state, long groupId, long topicId, boolean allowsCanaries) {
    // The number is read first: if a filter is added in between, the state machine notices.
    int newest = state.newestFilter(groupId, topicId);
    return new LiveFilters(newest, state.filters(groupId, topicId), allowsCanaries);
  }

  private static MessageFilter compiled(FilterText text) {
    if (text.kind() == FilterText.Kind.TAG) {
      return TagFilter.of(text.expression());
    }
    try {
      return SqlMessageFilter.compile(text.expression());
    } catch (FilterSyntaxException e) {
      // The filter comes from a later version. What it matches is unknown, so nothing is skipped.
      LOG.warn("a stored filter cannot be read, so no message is skipped for it", e);
      return MessageFilter.ALL;
    }
  }

  /** The number of the newest filter that the group has ever had. */
  int newest() {
    return newest;
  }

  List<GroupFilter> rows() {
    return rows;
  }

  boolean hasCanary() {
    return canaries != 0;
  }

  /** What the consumers with a filter get at present. */
  MessageFilter servedTo(MessageFilter filter) {
    return canaries != 0 && filter.takesAll() ? rest : filter;
  }

  /** Returns the filters whose consumers may get the record, one bit each; 0 if there is none. */
  long wanting(RecordHead record) {
    long wanting = matching(record, -1);
    return (wanting & canaries) == 0 ? wanting : wanting & ~unfiltered;
  }

  /** Whether a canary is known to match a message. */
  boolean isForCanary(WantedBy wanted) {
    return canaries != 0 && (bits(i -> wanted.has(rows.get(i).number())) & canaries) != 0;
  }

  /** Returns the filter numbers for a result of {@link #wanting}. */
  List<Integer> numbers(long wanting) {
    boolean fits = numbers.size() < MAX_SETS || numbers.containsKey(wanting);
    return numbers.computeIfAbsent(
        fits
            ? wanting
            : Long.lowestOneBit((wanting & canaries) == 0 ? wanting : wanting & canaries),
        bits -> {
          var found = new ArrayList<Integer>();
          for (int i = 0; i < rows.size(); i++) {
            if ((bits & 1L << i) != 0) {
              found.add(rows.get(i).number());
            }
          }
          return List.copyOf(found);
        });
  }

  /** Whether all filters that were known to match a message are gone. */
  boolean areGone(WantedBy wanted) {
    return rows.stream().noneMatch(row -> wanted.has(row.number()));
  }

  private long matching(RecordHead record, long among) {
    long matching = 0;
    for (int i = 0; i < filters.size(); i++) {
      if ((among & 1L << i) != 0 && record.isTakenBy(filters.get(i))) {
        matching |= 1L << i;
      }
    }
    return matching;
  }

  private long bits(IntPredicate ofRow) {
    return IntStream.range(0, rows.size()).filter(ofRow).mapToLong(i -> 1L << i).sum();
  }
}
