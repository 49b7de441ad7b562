package io.keelmq.broker.state.machine;

import io.keelmq.broker.state.leases.LiteProgress;
import io.keelmq.broker.state.leases.LiteSubscriptions;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.rows.LeaseBatch;
import io.keelmq.broker.state.rows.LiteIndex;
import io.keelmq.broker.state.rows.LiteKeys;
import io.keelmq.broker.state.rows.LiteRows.EntryRow;
import io.keelmq.broker.state.rows.LiteRows.NameRow;
import io.keelmq.broker.state.rows.TimelineRow;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.v1.log.Candidates;
import io.keelmq.v1.log.GrantLeases;
import java.util.List;
import java.util.Optional;

/**
 * Queries for a lite topic. A consumer group that they name must select its names. Thread-safe like
 * {@link StateView}.
 */
public final class LiteView {

  /**
   * @param first the number of the name's oldest message
   * @param end the number of its next message
   */
  public record Name(long first, long end, long lastSendMillis) {}

  /**
   * A consumer group in one name.
   *
   * @param committed the number of the first message that is not settled
   * @param leasedTo the client with the lease; empty if there is none
   */
  public record Standing(long committed, long lag, String leasedTo) {}

  private final TableReads tables;
  private final long topicId;
  private final LiteIndex index;

  LiteView(TableReads tables, long topicId) {
    this.tables = tables;
    this.topicId = topicId;
    this.index = new LiteIndex(tables, topicId);
  }

  public long nameCount() {
    return index.totals().names();
  }

  /** The names that begin with a prefix and follow {@code after}, ascending. */
  public List<String> names(String prefix, String after, int limit) {
    return LiteKeys.texts(tables, name -> LiteKeys.nameId(topicId, name), prefix, after, limit);
  }

  public Optional<Name> name(String name) {
    return index
        .name(name)
        .flatMap(row ->
            index
                .entry(index.offset(row, row.end() - 1))
                .map(last ->
                    new Name(
                        row.first(),
                        row.end(),
                        TimelineRow.read(tables).clockMillis(last.timeMillis()))));
  }

  /** The number of a message within its name; -1 if retention has deleted its rows. */
  public long number(long offset) {
    return index.entry(offset).map(EntryRow::number).orElse(-1L);
  }

  /** The id that leases have for the name of a message; empty if the name has expired. */
  public Optional<Long> nameId(long offset) {
    return index.nameAt(offset).map(NameRow::id);
  }

  /** The ids of the clients that have a name, ascending. */
  public List<String> subscribers(long groupId, String name) {
    return LiteSubscriptions.subscribers(tables, at(groupId), name);
  }

  public boolean isSubscribed(long groupId, String clientId, String name) {
    return LiteSubscriptions.has(tables, at(groupId), clientId, name);
  }

  /** All names to which a client has subscribed, ascending. */
  public List<String> namesOf(long groupId, String clientId) {
    return namesOf(groupId, clientId, "", "", Limits.MAX_LITE_CLIENT_QUOTA);
  }

  /** A page of them, as in {@link #names}. */
  public List<String> namesOf(
      long groupId, String clientId, String prefix, String after, int limit) {
    return LiteSubscriptions.names(tables, at(groupId), clientId, prefix, after, limit);
  }

  /** What {@link GrantLeases} can lease of a name, up to a limit; empty if nothing. */
  public Optional<Candidates> next(long groupId, String name, int limit) {
    return index
        .name(name)
        .map(row -> Commands.candidates(row.id(), progress(groupId).next(row, limit)))
        .filter(next -> OffsetSet.sizeOf(next.getOffsets()) > 0);
  }

  /** How many deliveries of these next messages went unanswered. */
  public int unanswered(long groupId, String name) {
    return index
        .name(name)
        .flatMap(progress(groupId)::holder)
        .filter(LeaseBatch::isReady)
        .map(batch -> batch.unanswered().times())
        .orElse(0);
  }

  /** Empty if the name does not exist. */
  public Optional<Standing> standing(long groupId, String name) {
    LiteProgress progress = progress(groupId);
    return index
        .name(name)
        .map(row ->
            new Standing(
                progress.committed(row),
                Math.max(0, row.end() - progress.position(row)) + progress.unsettled(row).size(),
                progress
                    .holder(row)
                    .filter(batch -> !batch.isReady())
                    .map(LeaseBatch::clientId)
                    .orElse("")));
  }

  LiteProgress progress(long groupId) {
    return LiteProgress.of(tables, at(groupId));
  }

  private Subscription at(long groupId) {
    return Subscription.ofLite(topicId, groupId);
  }
}
