package io.keelmq.broker.state.rows;

import io.keelmq.broker.state.model.RemovalStage;
import io.keelmq.broker.state.model.StateRecords.BrokerGroups;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/** Encodes and decodes the rows of the catalogue. New fields are added only at the end. */
public final class CatalogueRows {

  /** What the catalogue lists. The codes are stored and never change. */
  public enum Kind {
    TOPIC(1),
    CONSUMER_GROUP(2);

    private final int code;

    Kind(int code) {
      this.code = code;
    }

    public int code() {
      return code;
    }
  }

  /**
   * The state of the catalogue in a broker group.
   *
   * @param begun log index from which on changes are recorded; 0 if this group does not record them
   * @param version of the last change. In a group that follows the catalogue, the version that it
   *     has followed
   * @param groupsVersion of the last change of the list of broker groups
   * @param forgotten version of the newest deletion that is not remembered; 0 if all are
   * @param deletions number of deletions that are remembered
   */
  public record Progress(
      long begun, long version, long groupsVersion, long forgotten, int deletions) {

    static final Progress NONE = new Progress(0, 0, 0, 0, 0);
  }

  /**
   * One changed object.
   *
   * @param name empty unless the object was deleted
   */
  public record Change(long version, int kind, long id, String name) {

    public boolean isOf(Kind expected) {
      return kind == expected.code();
    }

    public boolean isDeletion() {
      return !name.isEmpty();
    }
  }

  private CatalogueRows() {}

  public static Progress progress(TableReads tables) {
    return tables
        .get(Table.CATALOG, Keys.catalogue())
        .map(RowReader::new)
        .map(in -> new Progress(in.int64(), in.int64(), in.int64(), in.int64(), in.int32()))
        .orElse(Progress.NONE);
  }

  public static byte[] progress(Progress progress) {
    return new RowWriter(36)
        .int64(progress.begun())
        .int64(progress.version())
        .int64(progress.groupsVersion())
        .int64(progress.forgotten())
        .int32(progress.deletions())
        .done();
  }

  public static BrokerGroups groups(TableReads tables) {
    return tables
        .get(Table.CATALOG, Keys.brokerGroups())
        .map(RowReader::new)
        .map(CatalogueRows::groups)
        .orElse(BrokerGroups.NONE);
  }

  private static BrokerGroups groups(RowReader in) {
    int self = in.int16();
    var names = new ArrayList<String>();
    for (int left = in.int16(); left > 0; left--) {
      names.add(in.text());
    }
    var stages = new TreeMap<String, RemovalStage>();
    while (in.hasMore()) {
      RemovalStage stage = RemovalStage.ofCode(in.int8());
      stages.put(names.get(in.int8() & 0xff), stage);
    }
    return new BrokerGroups(names, self, stages);
  }

  public static byte[] groups(BrokerGroups groups) {
    List<String> names = groups.names();
    var out = new RowWriter(64).int16(groups.self()).int16(names.size());
    names.forEach(out::text);
    for (int number = 0; number < names.size(); number++) {
      RemovalStage stage = groups.stage(names.get(number));
      if (stage != RemovalStage.OPEN) {
        out.int8(stage.code()).int8(number);
      }
    }
    return out.done();
  }

  public static Change change(TableReads.Row row) {
    var key = new RowReader(row.key()).skip(1);
    return new Change(
        key.int64(),
        key.int8(),
        key.int64(),
        row.value().length == 0 ? "" : new RowReader(row.value()).text());
  }

  /** The value of a {@link Change} of an object that was deleted. */
  public static byte[] deleted(String name) {
    return new RowWriter(name.length() + 2).text(name).done();
  }
}
