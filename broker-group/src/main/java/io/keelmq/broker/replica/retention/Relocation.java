package io.keelmq.broker.replica.retention;

import com.google.common.collect.Lists;
import io.keelmq.broker.MessageLog;
import io.keelmq.broker.Proposal;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.state.machine.BodyAddresses;
import io.keelmq.broker.state.model.BodyAddress;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.failpoint.Failpoint;
import io.keelmq.v1.log.HeldKey;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.RelocateBodies;
import io.keelmq.v1.log.RelocatedBody;
import io.keelmq.v1.log.RunKey;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;

/**
 * Copies live bodies from the oldest segments to the head of the log, in parts. Each part is in log
 * order, so that it reads an entry once. Only a leader does this, and it keeps no durable state:
 * the next leader reads the rows and continues with the remaining bodies. A body is written once
 * for all rows that have its address.
 *
 * <p>Owned by the retention thread.
 */
final class Relocation {

  /** Maximum size of the records in one command, except for a single larger run. */
  static final int BATCH_BYTES = 1 << 20;

  /** Maximum number of rows that are read to plan one part of a relocation. */
  private static final int MAX_PLANNED_ROWS = 65_536;

  /** Maximum number of rows that share one copy; further rows get another one. */
  private static final int ROWS_OF_BODY = Limits.MAX_RELOCATED_ROWS / 2;

  private record Place(BodyAddress address, int bytes) {}

  private record Planned(Place place, List<RunKey> runs, List<HeldKey> held) {

    int rows() {
      return runs.size() + held.size();
    }
  }

  private final OldRows old;
  private final BiPredicate<Table, TableReads.Row> which;
  private final MessageLog log;
  private final Consumer<Proposal> proposer;
  private final RetentionCounters counters;
  private final ArrayDeque<Planned> planned = new ArrayDeque<>();

  /**
   * @param which selects among the old rows
   */
  Relocation(
      OldRows old,
      BiPredicate<Table, TableReads.Row> which,
      MessageLog log,
      Consumer<Proposal> proposer,
      RetentionCounters counters) {
    this.old = old;
    this.which = which;
    this.log = log;
    this.proposer = proposer;
    this.counters = counters;
  }

  /** Whether planned bodies remain to be copied. */
  boolean isPlanned() {
    return !planned.isEmpty() || old.isSearching();
  }

  void forget() {
    planned.clear();
    old.forget();
  }

  /** Plans the relocation of the bodies in the segments up to {@code lastIndex}. */
  void plan(long lastIndex) {
    old.searchUpTo(lastIndex);
  }

  private void planNextPart() {
    var places = new HashMap<Place, Planned>();
    for (int rows = 0; rows < MAX_PLANNED_ROWS && old.isSearching(); ) {
      rows +=
          old.step((table, row) -> {
            if (!which.test(table, row)) {
              return true;
            }
            if (table == Table.HELD) {
              var held = BodyAddresses.held(row.key(), row.value());
              of(places, new Place(held.run().address(), held.run().storedBytes()))
                  .held()
                  .add(held.key());
            } else {
              var run = BodyAddresses.run(row.key(), row.value());
              of(places, new Place(run.run().address(), run.run().storedBytes()))
                  .runs()
                  .add(run.key());
            }
            return true;
          });
    }
    places.values().stream()
        .sorted(
            Comparator.comparingLong((Planned one) -> one.place().address().logIndex())
                .thenComparingInt(one -> one.place().address().position()))
        .forEach(this::add);
  }

  private static Planned of(Map<Place, Planned> places, Place place) {
    return places.computeIfAbsent(
        place, same -> new Planned(same, new ArrayList<>(1), new ArrayList<>(0)));
  }

  private void add(Planned one) {
    if (one.rows() <= ROWS_OF_BODY) {
      planned.add(one);
      return;
    }
    for (List<RunKey> runs : Lists.partition(one.runs(), ROWS_OF_BODY)) {
      planned.add(new Planned(one.place(), runs, List.of()));
    }
    for (List<HeldKey> held : Lists.partition(one.held(), ROWS_OF_BODY)) {
      planned.add(new Planned(one.place(), List.of(), held));
    }
  }

  /**
   * Proposes the next batch.
   *
   * @param mostBytes maximum size, except for a single larger run
   * @param done called with the outcome and the size of the batch
   * @return false if this part had nothing to copy; {@code done} is not called then
   */
  boolean next(long mostBytes, ObjIntConsumer<ProposalOutcome> done) {
    if (planned.isEmpty()) {
      planNextPart();
    }
    var bodies = new ArrayList<RelocatedBody>();
    var records = new ArrayList<ByteBuffer>();
    int rows = 0;
    int bytes = 0;
    long entryIndex = -1;
    Optional<ByteBuffer> entry = Optional.empty();
    while (!planned.isEmpty()) {
      Planned one = planned.peek();
      int size = one.place().bytes();
      boolean full =
          bytes + size > Math.min(mostBytes, BATCH_BYTES)
              || rows + one.rows() > Limits.MAX_RELOCATED_ROWS;
      if (full && !bodies.isEmpty()) {
        break;
      }
      planned.remove();
      BodyAddress from = one.place().address();
      if (from.logIndex() != entryIndex) {
        entryIndex = from.logIndex();
        entry = log.entry(entryIndex);
      }
      if (entry.isEmpty()) {
        // No row refers to the entry any more, or the next read finds it again.
        continue;
      }
      bodies.add(
          RelocatedBody.newBuilder()
              .setFromLogIndex(from.logIndex())
              .setFromPosition(from.position())
              .setRecordBytes(size)
              .addAllRuns(one.runs())
              .addAllHeld(one.held())
              .build());
      records.add(entry.get().slice(from.position(), size));
      rows += one.rows();
      bytes += size;
    }
    if (bodies.isEmpty()) {
      return false;
    }
    Failpoint.RELOCATION_DECIDED.hit();
    propose(
        Commands.of(RelocateBodies.newBuilder().addAllBodies(bodies)), records, rows, bytes, done);
    Failpoint.RELOCATION_PROPOSED.hit();
    return true;
  }

  private void propose(
      LogCommand command,
      List<ByteBuffer> records,
      int rows,
      int bytes,
      ObjIntConsumer<ProposalOutcome> done) {
    proposer.accept(
        new Proposal(
            Optional.empty(),
            command,
            records,
            outcome -> {
              if (outcome instanceof ProposalOutcome.Applied) {
                counters.relocatedRows.add(rows);
                counters.relocatedBytes.add(bytes);
              }
              done.accept(outcome, bytes);
            }));
  }
}
