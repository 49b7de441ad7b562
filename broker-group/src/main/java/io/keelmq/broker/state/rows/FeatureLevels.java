package io.keelmq.broker.state.rows;

import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.Features;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Names;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.v1.log.RaiseFeatureLevel;
import java.util.Optional;

/**
 * The row with the group's feature level. The level rises by one at a time and never falls. Each
 * command is checked against the level at its log entry, so all replicas decide alike. Owned by the
 * apply thread.
 */
public record FeatureLevels(Tables tables) {

  public static Features read(TableReads tables) {
    return tables
        .get(Table.META, Keys.featureLevel())
        .map(FeatureLevels::row)
        .orElse(Features.FIRST);
  }

  /** Reads only the level, because each send asks. */
  public static boolean allows(TableReads tables, Feature feature) {
    return level(tables) >= feature.level();
  }

  private static int level(TableReads tables) {
    Optional<byte[]> row = tables.get(Table.META, Keys.featureLevel());
    return row.isPresent() ? new RowReader(row.get()).int32() : LevelRange.FIRST;
  }

  public Outcome raise(LogEntryInfo entry, RaiseFeatureLevel command) {
    Features now = read(tables);
    if (now.reaches(command.getLevel())) {
      // A repeat, or a leader that did not know the current level.
      return Outcome.of(new Reply.Done());
    }
    if (!Names.isPrintable(command.getSoftwareVersion(), Limits.MAX_VERSION)) {
      return Outcome.rejected(
          Rejection.INVALID,
          "software version: expected 1 to %d printable characters".formatted(Limits.MAX_VERSION));
    }
    // The check of the level that the command needs has ensured that this is the next level.
    tables.put(
        Table.META,
        Keys.featureLevel(),
        row(new Features(command.getLevel(), command.getSoftwareVersion(), entry.index())));
    return Outcome.of(new Reply.Done(), new Effect.LevelRaised(command.getLevel()));
  }

  /** The rejection of a command that needs a higher level. */
  public Outcome refused(int neededLevel) {
    return Outcome.rejected(
        Rejection.FEATURE_LEVEL,
        "it needs feature level %d, this group is at %d: upgrade every replica, then the leader raises it"
            .formatted(neededLevel, read(tables).level()));
  }

  public boolean reaches(int neededLevel) {
    return neededLevel <= LevelRange.FIRST || level(tables) >= neededLevel;
  }

  private static byte[] row(Features features) {
    return new RowWriter(14 + features.raisedBy().length())
        .int32(features.level())
        .text(features.raisedBy())
        .int64(features.raisedAt())
        .done();
  }

  /** Later versions may add fields, but only at the end. */
  private static Features row(byte[] row) {
    var in = new RowReader(row);
    return new Features(in.int32(), in.text(), in.int64());
  }
}
