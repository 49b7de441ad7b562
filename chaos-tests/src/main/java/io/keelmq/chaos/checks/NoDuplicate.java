package io.keelmq.chaos.checks;

/** No replica stores a message at two offsets, and no reader received one from two offsets. */
public final class NoDuplicate extends Check {

  private final Ledger ledger;
  private final SendBits onReplica = new SendBits();
  private final SendBits delivered = new SendBits();

  public NoDuplicate(Ledger ledger) {
    super("no message is stored or delivered twice");
    this.ledger = ledger;
  }

  @Override
  void event(Event event) {
    if (event instanceof Event.Delivered message
        && ledger.contains(message.producer(), message.seq())
        && delivered.set(message.producer(), message.seq())) {
      report("delivered again: " + message);
    }
  }

  @Override
  void replicaBegins(String replica) {
    onReplica.clear();
  }

  @Override
  void stored(Stored message) {
    if (message.intact()
        && ledger.contains(message.producer(), message.seq())
        && onReplica.set(message.producer(), message.seq())) {
      report("stored again: " + message);
    }
  }
}
