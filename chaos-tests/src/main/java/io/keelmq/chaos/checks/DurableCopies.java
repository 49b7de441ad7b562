package io.keelmq.chaos.checks;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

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
      disks.getLast().set(producer, seq);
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
    var nowhere = new AtomicLong();
    ledger.forEach(
        Ledger.OK,
        (producer, seq) -> {
          long copies = disks.stream().filter(disk -> disk.get(producer, seq)).count();
          nowhere.addAndGet(copies == 0 ? 1 : 0);
          if (copies < needed) {
            lacking.report(
                "%s and is on %d disks, expected %d"
                    .formatted(ledger.receipt(producer, seq), copies, needed));
          }
        });
    return new Count(ledger.acked(), lacking.violations(), nowhere.get(), lacking.examples());
  }
}
