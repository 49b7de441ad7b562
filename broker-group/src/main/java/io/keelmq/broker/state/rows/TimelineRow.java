package io.keelmq.broker.state.rows;

import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Timeline;
import io.keelmq.broker.state.model.Timeline.Shift;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.v1.log.FollowClocks;
import java.util.ArrayList;
import java.util.OptionalLong;

/** The row with the group's {@link Timeline}. Stateless. */
public final class TimelineRow {

  private TimelineRow() {}

  public static Timeline read(TableReads tables) {
    return tables.get(Table.META, Keys.timeline()).map(TimelineRow::read).orElse(Timeline.PLAIN);
  }

  public static Outcome follow(Tables tables, LogEntryInfo entry, FollowClocks command) {
    Timeline timeline = read(tables);
    long clockMillis = timeline.clockMillis(entry.timeMillis());
    if (command.getMillis() < -clockMillis
        || command.getMillis() > Timeline.MAX_MILLIS / 2 - entry.timeMillis()) {
      return Outcome.rejected(
          Rejection.INVALID,
          "the clocks cannot move by " + command.getMillis() + " ms: expected a time after 1970");
    }
    if (command.getVersion() == timeline.version()) {
      OptionalLong downSince =
          command.hasDownSinceMillis()
              ? OptionalLong.of(command.getDownSinceMillis())
              : OptionalLong.empty();
      write(tables, timeline.moved(command.getMillis(), downSince, entry.timeMillis()));
    }
    return Outcome.of(new Reply.Done());
  }

  public static Outcome confirm(Tables tables, LogEntryInfo entry) {
    write(tables, read(tables).confirmed(entry.timeMillis()));
    return Outcome.of(new Reply.Done());
  }

  /** Marks the rows of a new cluster that is created from a backup. */
  public static void markRestored(Tables tables) {
    write(tables, read(tables).afterRestore());
  }

  private static void write(Tables tables, Timeline timeline) {
    var row =
        new RowWriter(21 + 40 * timeline.shifts().size())
            .int64(timeline.version())
            .int64(timeline.offsetMillis())
            .int8(timeline.restored() ? 1 : 0)
            .int32(timeline.shifts().size());
    for (Shift shift : timeline.shifts()) {
      row.int64(shift.sinceMillis()).int64(shift.toMillis()).int64(shift.skippedMillis());
      row.int64(shift.stepMillis()).int64(shift.countsMillis());
    }
    tables.put(Table.META, Keys.timeline(), row.done());
  }

  private static Timeline read(byte[] row) {
    var in = new RowReader(row);
    long version = in.int64();
    long offsetMillis = in.int64();
    boolean restored = in.int8() == 1;
    var shifts = new ArrayList<Shift>();
    for (int left = in.int32(); left > 0; left--) {
      shifts.add(new Shift(in.int64(), in.int64(), in.int64(), in.int64(), in.int64()));
    }
    return new Timeline(version, offsetMillis, restored, shifts);
  }
}
