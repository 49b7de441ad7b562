package io.keelmq.chaos.checks;

/**
 * One promise about the messages that consumer groups lease. Owned by one thread. Events come in
 * the order of the history. In {@code before..} methods, a message's {@link MessageState} has its
 * state before the event; in {@code after..} methods, its state after it.
 */
interface LeaseCheck {

  String promise();

  /** Called for each event, before all other methods. */
  default void time(long nanos, Findings findings) {}

  default void joins(Event.Joins event) {}

  /** The message can be delivered, as far as its queue is concerned. */
  default void visible(MessageState messageState, long nanos, Findings findings) {}

  /**
   * @param done the lease by which it was already acknowledged, or null
   */
  default void beforeTook(
      Event.Took took, MessageState messageState, Event.LeaseName done, Findings findings) {}

  default void afterTook(Event.Took took, MessageState messageState, Findings findings) {}

  /** Called only for the message's last delivery, like the next method. */
  default void settles(Event.Settles event, MessageState messageState, Findings findings) {}

  /** A decision about an earlier delivery of the message was answered. */
  default void settledLate(Event.Settled event, MessageState messageState, Findings findings) {}

  /** Called before {@code messageState} changes. */
  default void settled(Event.Settled event, MessageState messageState, Findings findings) {}

  /** The consumer that has the message has left. */
  default void left(Event.Leaves event, MessageState messageState, Findings findings) {}

  default void polls(int group, Event.OfConsumer event, boolean begins) {}

  default void end(long nanos, Findings findings) {}
}
