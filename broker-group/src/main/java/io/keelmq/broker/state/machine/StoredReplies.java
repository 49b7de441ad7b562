package io.keelmq.broker.state.machine;

import io.keelmq.broker.state.model.Capacity;
import io.keelmq.broker.state.model.CommandOrigin;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.rows.Capacities;
import io.keelmq.broker.state.rows.Counters;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.OldestRows;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import java.util.Optional;

/**
 * Recent replies, by the origin of the command. A command that is repeated because its outcome is
 * unknown changes nothing and gets its first reply. Rejections are kept too. Otherwise a late copy
 * of a rejected command could take effect after its caller received the rejection.
 *
 * <p>Owned by the apply thread.
 */
final class StoredReplies {

  private final Tables tables;
  private final Counters counters;
  private final OldestRows byAge;

  StoredReplies(Tables tables, Counters counters) {
    this.tables = tables;
    this.counters = counters;
    this.byAge = new OldestRows(tables, Table.DEDUP, Keys.prefix('r'));
  }

  Optional<Reply> find(CommandOrigin origin) {
    return tables.get(Table.DEDUP, Keys.reply(origin)).map(Rows::reply);
  }

  boolean hasCapacity(LogEntryInfo entry) {
    if (counters.get(Counters.REPLIES) < Capacities.limit(tables, Capacity.RECENT_CHANGES)) {
      return true;
    }
    return byAge.first(1).stream().anyMatch(oldest -> isOld(entry, oldest));
  }

  void remember(LogEntryInfo entry, CommandOrigin origin, Reply reply) {
    int forgotten = 0;
    for (var row : byAge.first(Limits.FORGET_PER_INSERT)) {
      if (!isOld(entry, row)) {
        break;
      }
      var in = new RowReader(row.key()).skip(9);
      tables.delete(Table.DEDUP, Keys.reply(new CommandOrigin(in.int64(), in.int64())));
      tables.delete(Table.DEDUP, row.key());
      forgotten++;
    }
    tables.put(Table.DEDUP, Keys.reply(origin), Rows.reply(reply));
    byte[] age = Keys.replyByAge(entry.timeMillis(), origin);
    tables.put(Table.DEDUP, age, new byte[0]);
    byAge.added(age);
    counters.add(Counters.REPLIES, 1 - forgotten);
  }

  private static boolean isOld(LogEntryInfo entry, TableReads.Row byAge) {
    long given = new RowReader(byAge.key()).skip(1).int64();
    return entry.timeMillis() - given > Limits.REPLY_MILLIS;
  }
}
