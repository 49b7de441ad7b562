package io.keelmq.chaos.checks;

/**
 * Every acknowledged message is on every replica, at the queue and offset of its receipt.
 * Distinguishes lost messages from those at another offset.
 */
public final class NoAckedLoss extends Check {

  private final Ledger ledger;
  private final SendBits present = new SendBits();
  private final SendBits inPlace = new SendBits();
  private long gone;

  public NoAckedLoss(Ledger ledger) {
    super("no acknowledged message is lost");
    this.ledger = ledger;
  }

  /** How many acknowledged messages are missing on a replica, summed over the replicas. */
  public long gone() {
    return gone;
  }

  @Override
  void replicaBegins(String replica) {
    present.clear();
    inPlace.clear();
  }

  @Override
  void stored(Stored message) {
    int producer = message.producer();
    long seq = message.seq();
    if (!message.intact() || !ledger.contains(producer, seq)) {
      return;
    }
    present.set(producer, seq);
    if (ledger.state(producer, seq) == Ledger.OK
        && ledger.queue(producer, seq) == message.queue()
        && ledger.offset(producer, seq) == message.offset()) {
      inPlace.set(producer, seq);
    }
  }

  @Override
  void replicaEnds(String replica) {
    for (int producer = 0; producer < ledger.producers(); producer++) {
      for (long seq = 0; seq < ledger.sends(producer); seq++) {
        if (ledger.state(producer, seq) != Ledger.OK || inPlace.get(producer, seq)) {
          continue;
        }
        boolean elsewhere = present.get(producer, seq);
        if (!elsewhere) {
          gone++;
        }
        report(
            "producer %d seq %d was acknowledged at queue %d offset %d; replica %s %s"
                .formatted(
                    producer,
                    seq,
                    ledger.queue(producer, seq),
                    ledger.offset(producer, seq),
                    replica,
                    elsewhere ? "has it at another offset" : "does not have it"));
      }
    }
  }
}
