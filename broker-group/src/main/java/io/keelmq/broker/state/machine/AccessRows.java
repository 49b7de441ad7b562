package io.keelmq.broker.state.machine;

import static io.keelmq.broker.state.model.Outcome.failedCheck;
import static io.keelmq.broker.state.model.Outcome.invalid;

import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.Names;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.rows.Counters;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.broker.state.topics.Catalogue;
import io.keelmq.v1.log.PutAccess;
import java.util.List;
import java.util.Optional;

/**
 * The rows of users and quotas. They have one version together, so that a server can tell which of
 * two copies is newer.
 *
 * <p>Owned by the apply thread.
 */
record AccessRows(Tables tables, Counters counters, Catalogue catalogue) {

  Outcome put(PutAccess command) {
    Optional<Outcome> wrong = catalogue.checkIsFirst().or(() -> check(command));
    if (wrong.isPresent()) {
      return wrong.get();
    }
    byte[] value = command.getValue().toByteArray();
    byte[] key = Keys.access(command.getName());
    int growth = value.length - tables.get(Table.CATALOG, key).map(old -> old.length).orElse(0);
    if (counters.get(Counters.ACCESS_BYTES) + growth > Limits.MAX_ACCESS_BYTES) {
      return Outcome.rejected(
          Rejection.INVALID,
          "users, rules and quotas would exceed "
              + Limits.MAX_ACCESS_BYTES
              + " bytes: delete some, or use rules with prefixes");
    }
    if (value.length == 0) {
      tables.delete(Table.CATALOG, key);
    } else {
      tables.put(Table.CATALOG, key, value);
    }
    counters.add(Counters.ACCESS_BYTES, growth);
    counters.add(Counters.ACCESS_VERSION, 1);
    return Outcome.of(new Reply.Done(), new Effect.AccessChanged());
  }

  private Optional<Outcome> check(PutAccess command) {
    if (!Names.isPrintable(command.getName(), Limits.MAX_ACCESS_NAME)) {
      return invalid("name: expected 1 to " + Limits.MAX_ACCESS_NAME + " printable characters");
    }
    return command.getReadVersion() == version(tables)
        ? Optional.empty()
        : failedCheck(Rejection.ACCESS_CHANGED, "users or quotas are being changed: try again");
  }

  static long version(TableReads tables) {
    return Rows.int64(tables.get(Table.META, Keys.counter(Counters.ACCESS_VERSION)), 0);
  }

  static List<byte[]> all(TableReads tables) {
    byte[] prefix = Keys.prefix('U');
    return tables.range(Table.CATALOG, prefix, Keys.after(prefix), Limits.MAX_ACCESS_BYTES).stream()
        .map(TableReads.Row::value)
        .toList();
  }
}
