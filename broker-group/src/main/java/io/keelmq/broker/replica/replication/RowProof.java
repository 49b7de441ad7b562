package io.keelmq.broker.replica.replication;

import io.keelmq.broker.RowEvidence;
import io.keelmq.broker.replica.datadir.RestoredRows;
import io.keelmq.broker.state.model.StateRecords.DigestAt;
import java.util.List;

/** The evidence about the rows of one replica's folder. */
public record RowProof(RestoredRows inherited, RowSums rowSums) implements RowEvidence {

  @Override
  public long inheritedUpTo() {
    return inherited.upTo();
  }

  @Override
  public void confirm(long upTo) {
    inherited.confirm(upTo);
  }

  @Override
  public List<DigestAt> sums() {
    return rowSums.sums();
  }

  @Override
  public long sumsTaken() {
    return rowSums.taken();
  }

  @Override
  public long lastSumMillis() {
    return rowSums.lastMillis();
  }
}
