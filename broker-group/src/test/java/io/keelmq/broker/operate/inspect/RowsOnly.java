package io.keelmq.broker.operate.inspect;

import io.keelmq.broker.Leadership;
import io.keelmq.broker.MessageLog;
import io.keelmq.broker.Proposal;
import io.keelmq.broker.ReadPoint;
import io.keelmq.broker.Replica;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Effect;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** A replica with rows, and no log. */
record RowsOnly(StateView state) implements Replica {
  @Override
  public MessageLog log() {
    return index -> Optional.empty();
  }

  @Override
  public void propose(Proposal proposal) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long logTimeMillis() {
    throw new UnsupportedOperationException();
  }

  @Override
  public void readPoint(long timeoutMillis, Consumer<ReadPoint> done) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Leadership leadership() {
    throw new UnsupportedOperationException();
  }

  @Override
  public void onApplied(Consumer<List<Effect>> listener) {
    throw new UnsupportedOperationException();
  }
}
