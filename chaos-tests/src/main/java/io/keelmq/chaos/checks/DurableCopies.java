package io.keelmq.chaos.checks;

import java.util.ArrayList;
import java.util.List;

/**
 * Every acknowledged message is on at least the given number of disks, in their state immediately
 * after a power loss: before any replica starts and copies lost messages from another one. Owned by
 * one thread.
 *
 * <p>Pass it the history up to the power loss, then the messages of each disk.
 */
public final class DurableCopies {

  private final int needed;
  private final Ledger ledger = new Ledger();
  private final List<SendBits> disks = new ArrayList<>();

  /**
   * @param needed number of disks, a majority
   */
  public DurableCopies(int needed) {
    this.needed = needed;
  }

  public void event(Event event) {
    ledger.accept(event);
  }

  /** The following calls of {@link #present} concern another disk. */
  public void diskBegins() {
    disks.add(new SendBits());
  }

  /** The current disk has this message. */
  public void present(int producer, long seq) {
    if (ledger.contains(producer, seq)) {
      disks.get(disks.size() - 1).set(producer, seq);
    }
  }

  /**
   * The results for the acknowledged messages.
   *
   * @param tooFew those on fewer disks than needed, including those on no disk
   * @param nowhere those on no disk
   */
  public record Count(long acked, long tooFew, long nowhere, List<String> examples) {
    public Count {
      examples = List.copyOf(examples);
    }
  }

  public Count count() {
    var lacking = new Promise("acknowledged messages are on enough disks");
    long nowhere = 0;
    for (int producer = 0; producer < ledger.producers(); producer++) {
      for (long seq = 0; seq < ledger.sends(producer); seq++) {
        if (ledger.state(producer, seq) != Ledger.OK) {
          continue;
        }
        int copies = copies(producer, seq);
        nowhere += copies == 0 ? 1 : 0;
        if (copies < needed) {
          lacking.report(
              "producer %d seq %d was acknowledged at queue %d offset %d and is on %d disks, expected %d"
                  .formatted(
                      producer,
                      seq,
                      ledger.queue(producer, seq),
                      ledger.offset(producer, seq),
                      copies,
                      needed));
        }
      }
    }
    return new Count(ledger.acked(), lacking.violations(), nowhere, lacking.examples());
  }

  private int copies(int producer, long seq) {
    int copies = 0;
    for (SendBits disk : disks) {
      copies += disk.get(producer, seq) ? 1 : 0;
    }
    return copies;
  }
}
