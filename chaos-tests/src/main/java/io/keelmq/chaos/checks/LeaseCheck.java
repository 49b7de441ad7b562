package io.keelmq.chaos.checks;

/**
 * One promise about the messages that consumer groups lease. Owned by one thread. Events come in
 * the order of the history. In {@code before..} methods, a message's {@link MessageState} has its
 * state before the event; in {@code after..} methods, its state after it.
 */
abstract class LeaseCheck extends Promise {

  LeaseCheck(String promise) {
    super(promise);
  }

  /** Called for each event, before all other methods. */
  void time(long nanos) {}

  /** The message can be delivered, as far as its queue is concerned. */
  void visible(MessageState messageState, long nanos) {}

  /**
   * @param done the lease by which it was already acknowledged, or null
   */
  void beforeTook(Event.Took took, MessageState messageState, Event.LeaseName done) {}

  void afterTook(Event.Took took, MessageState messageState) {}

  /** Called only for the message's last delivery, like the next method. */
  void settles(Event.Settles event, MessageState messageState) {}

  /** A decision about an earlier delivery of the message was answered. */
  void settledLate(Event.Settled event, MessageState messageState) {}

  /** Called before {@code messageState} changes. */
  void settled(Event.Settled event, MessageState messageState) {}

  /** The consumer that has the message has left. */
  void left(Event.Leaves event, MessageState messageState) {}

  void polls(int group, Event.OfConsumer event, boolean begins) {}

  void end(long nanos) {}
}
