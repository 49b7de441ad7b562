package io.keelmq.broker.state.topics;

import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import java.util.List;

/**
 * Which parts of retry topics have had retries of which topic. A link has a row at each of the two
 * topics, and stays until one of them is deleted. Stateless.
 */
final class RetryLinks {

  private static final char PART = 'p';
  private static final char SOURCE = 's';

  private RetryLinks() {}

  static void add(Tables tables, long sourceId, long partId) {
    byte[] key = key(sourceId, PART, partId);
    if (tables.get(Table.CATALOG, key).isEmpty() && Topics.find(tables, sourceId).isPresent()) {
      tables.put(Table.CATALOG, key, new byte[0]);
      tables.put(Table.CATALOG, key(partId, SOURCE, sourceId), new byte[0]);
    }
  }

  /** The ids of the parts that may have retries of a topic. */
  static List<Long> parts(TableReads tables, long sourceId) {
    return linked(tables, sourceId, PART, Topics.MOST).stream()
        .filter(partId -> Topics.find(tables, partId).isPresent())
        .toList();
  }

  /** Deletes links of a deleted topic. Returns their number, which is at most {@code limit}. */
  static int sweep(Tables tables, long topicId, int limit) {
    List<Long> parts = linked(tables, topicId, PART, limit);
    parts.forEach(partId -> remove(tables, topicId, partId));
    List<Long> sources = linked(tables, topicId, SOURCE, limit - parts.size());
    sources.forEach(sourceId -> remove(tables, sourceId, topicId));
    return parts.size() + sources.size();
  }

  private static void remove(Tables tables, long sourceId, long partId) {
    tables.delete(Table.CATALOG, key(sourceId, PART, partId));
    tables.delete(Table.CATALOG, key(partId, SOURCE, sourceId));
  }

  private static List<Long> linked(TableReads tables, long topicId, char kind, int limit) {
    byte[] prefix = Keys.ofRetries(topicId, kind).done();
    return limit < 1
        ? List.of()
        : tables.range(Table.CATALOG, prefix, Keys.after(prefix), limit).stream()
            .map(row -> new RowReader(row.key()).skip(prefix.length).int64())
            .toList();
  }

  private static byte[] key(long topicId, char kind, long otherId) {
    return Keys.ofRetries(topicId, kind).int64(otherId).done();
  }
}
