package io.keelmq.broker.state.rows;

import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.v1.log.StoreRecord;

/**
 * The row with what a group knows about the store of its archive. The leader decides its content,
 * and no decision of the state machine reads it. Stateless.
 */
public final class StoreRow {

  private StoreRow() {}

  /** The default instance if there is no row. */
  public static StoreRecord read(TableReads tables) {
    return tables
        .get(Table.META, Keys.store())
        .map(StoreRow::decode)
        .orElse(StoreRecord.getDefaultInstance());
  }

  public static Outcome replace(Tables tables, StoreRecord next) {
    long revision = read(tables).getRevision();
    if (next.getRevision() != revision + 1) {
      return Outcome.rejected(
          Rejection.INVALID,
          "the record of the store has revision %s, so %s cannot follow"
              .formatted(revision, next.getRevision()));
    }
    if (!ArchiveRows.isName(next.getFolder()) || next.getTokensCount() > Limits.MAX_OWNER_TOKENS) {
      return Outcome.rejected(
          Rejection.INVALID,
          "expected a folder, and at most " + Limits.MAX_OWNER_TOKENS + " tokens");
    }
    tables.put(Table.META, Keys.store(), encode(next));
    return Outcome.of(new Reply.Done());
  }

  private static byte[] encode(StoreRecord store) {
    var out =
        new RowWriter(128)
            .int64(store.getRevision())
            .text(store.getFolder())
            .int64(store.getMarker())
            .int64(store.getConfirmedIndex())
            .int64(store.getConfirmedVersion())
            .int64(store.getTokenMillis())
            .int8(store.getContested() ? 1 : 0);
    store.getTokensList().forEach(token -> out.int64(token.getWriter()).int64(token.getSequence()));
    return out.done();
  }

  private static StoreRecord decode(byte[] row) {
    var in = new RowReader(row);
    var store =
        StoreRecord.newBuilder()
            .setRevision(in.int64())
            .setFolder(in.text())
            .setMarker(in.int64())
            .setConfirmedIndex(in.int64())
            .setConfirmedVersion(in.int64())
            .setTokenMillis(in.int64())
            .setContested(in.int8() == 1);
    while (in.hasMore()) {
      store.addTokensBuilder().setWriter(in.int64()).setSequence(in.int64());
    }
    return store.build();
  }
}
