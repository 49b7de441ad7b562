package io.keelmq.broker.replica.retention;

import io.keelmq.broker.state.machine.BrokerState;
import io.keelmq.broker.state.store.RocksTables;
import io.keelmq.broker.state.store.RowObserver;
import io.keelmq.broker.state.testing.StateScript;
import java.nio.file.Path;
import java.util.OptionalLong;

/** A real store with its ledger, which applies the entries of a script. */
final class LedgerStore implements AutoCloseable {

  final StateScript script;
  RocksTables store;
  RowLedger ledger;
  int segmentEntries = 10;

  /** The last applied entries that the log does not have yet. */
  int unwrittenEntries;

  private final Path folder;
  private BrokerState state;

  LedgerStore(Path folder, StateScript script) {
    this.folder = folder;
    this.script = script;
    store = RocksTables.open(folder);
    start();
    countAll();
  }

  private void start() {
    state = new BrokerState(store);
    ledger =
        RowLedger.observing(
            store,
            index ->
                index > state.applied().index() - unwrittenEntries
                    ? OptionalLong.empty()
                    : OptionalLong.of(index - index % segmentEntries));
  }

  /** Applies the entries that the rows lack, in one batch. */
  void catchUp() {
    for (var fed : script.log.subList((int) state.applied().index(), script.log.size())) {
      fed.commands().forEach(each -> state.apply(fed.entry(), each.origin(), each.command()));
      state.finish(fed.entry());
    }
    store.commit();
  }

  /** The same as a version without a ledger does it. Then this version starts again. */
  void catchUpAsReleased() {
    store.observe(new RowObserver() {});
    catchUp();
    start();
  }

  void countAll() {
    ledger.countMore(Integer.MAX_VALUE);
  }

  void crash() {
    store.close();
    store = RocksTables.open(folder);
    start();
  }

  void restore(Path checkpoint) {
    store.restore(checkpoint);
    state = new BrokerState(store);
  }

  @Override
  public void close() {
    store.close();
  }
}
