package io.keelmq.chaos.checks;

/**
 * Every acknowledged message is on every replica, at the queue and offset of its receipt.
 * Distinguishes lost messages from those at another offset.
 */
public final class NoAckedLoss extends Check {

  private final Ledger ledger;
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
    inPlace.clear();
  }

  @Override
  void stored(Stored message) {
    int producer = message.producer();
    long seq = message.seq();
    if (message.intact()
        && ledger.state(producer, seq) == Ledger.OK
        && ledger.queue(producer, seq) == message.queue()
        && ledger.offset(producer, seq) == message.offset()) {
      inPlace.set(producer, seq);
    }
  }

  @Override
  void replicaEnds(String replica, SendBits present) {
    ledger.forEach(
        Ledger.OK,
        (producer, seq) -> {
          if (!present.get(producer, seq)) {
            gone++;
            report(ledger.receipt(producer, seq) + "; replica " + replica + " does not have it");
          } else if (!inPlace.get(producer, seq)) {
            report(
                ledger.receipt(producer, seq)
                    + "; replica "
                    + replica
                    + " has it at another offset");
          }
        });
  }
}
