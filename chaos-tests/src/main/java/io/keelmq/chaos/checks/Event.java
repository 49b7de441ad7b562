package io.keelmq.chaos.checks;

/**
 * One entry of the history of a run. Immutable.
 *
 * <p>Queue numbers are unique in the whole run, across topics; so are the numbers of consumers and
 * consumer groups.
 */
public sealed interface Event {

  /** Nanoseconds on the monotonic clock that all processes of this machine share. */
  long nanos();

  /**
   * An event of a send. {@code producer} and {@code seq} identify it: a producer numbers its sends
   * from 0 without gaps.
   */
  sealed interface OfSend extends Event {
    int producer();

    long seq();
  }

  /** How an operation ended. */
  enum Outcome {
    OK,
    /** With an error that proves that it changed nothing and never will. */
    FAIL,
    /** The outcome is unknown, as for an operation whose end is not in the history. */
    UNKNOWN
  }

  /** A send begins. A negative key promises no order. */
  record Invoke(int producer, int key, long seq, long nanos) implements OfSend {}

  /** The send was acknowledged, with a queue and an offset. */
  record Ok(int producer, long seq, int queue, long offset, long nanos) implements OfSend {}

  /** The send ended with an error that proves that the message is not and will not be stored. */
  record Fail(int producer, long seq, long nanos) implements OfSend {}

  /**
   * The send ended with an unknown outcome. A send without an end in the history counts the same.
   */
  record Unknown(int producer, long seq, long nanos) implements OfSend {}

  /** A reader received a message during the run. */
  record Delivered(int producer, int key, long seq, int queue, long offset, long nanos)
      implements OfSend {}

  /**
   * Comes right after the {@link Invoke} of a message that will be pending.
   *
   * @param dueMillis its delivery time, in milliseconds since 1970; 0 for a half message
   */
  record Waits(int producer, long seq, long dueMillis, long nanos) implements OfSend {}

  /** The send was acknowledged; the message is pending and has no offset yet. */
  record Held(int producer, long seq, long nanos) implements OfSend {}

  /** The decision about a pending message. */
  enum Decision {
    COMMIT,
    ROLLBACK,
    RECALL
  }

  /** The decision is about to be sent to the brokers. */
  record Decides(int producer, long seq, Decision decision, long nanos) implements OfSend {}

  record Decided(int producer, long seq, Decision decision, Outcome outcome, long nanos)
      implements OfSend {}

  /** An event of a consumer that leases messages. */
  sealed interface OfConsumer extends Event {
    int consumer();
  }

  /**
   * The identity of a lease; later leases of a message compare higher.
   *
   * @param index of the log entry that granted it
   */
  record LeaseName(int generation, long index, int ordinal) implements Comparable<LeaseName> {
    @Override
    public int compareTo(LeaseName other) {
      int byIndex = Long.compare(index, other.index);
      return byIndex != 0 ? byIndex : Integer.compare(ordinal, other.ordinal);
    }
  }

  /**
   * A consumer is about to join its consumer group.
   *
   * @param renews whether its leases last as long as its stream
   */
  record Joins(int consumer, int group, boolean renews, long nanos) implements OfConsumer {}

  /**
   * The consumer is about to leave.
   *
   * @param returning whether it releases its unsettled messages; false if its process is killed
   */
  record Leaves(int consumer, boolean returning, long nanos) implements OfConsumer {}

  /** The consumer begins to wait for a message. */
  record Polls(int consumer, long nanos) implements OfConsumer {}

  /** Its wait has ended. */
  record Polled(int consumer, long nanos) implements OfConsumer {}

  /**
   * The consumer received a message.
   *
   * @param deadlineMillis log time at which the lease ends, in milliseconds since 1970
   */
  record Took(
      int consumer,
      int group,
      int queue,
      long offset,
      LeaseName lease,
      int attempt,
      long deadlineMillis,
      int producer,
      int key,
      long seq,
      long nanos)
      implements OfConsumer {}

  /** A consumer's decision about a message. */
  enum Settling {
    ACK,
    NACK,
    EXTEND,
    RELEASE,
    DEAD_LETTER
  }

  /**
   * The decision is about to be sent to the brokers.
   *
   * @param millis for NACK and EXTEND
   */
  record Settles(
      int consumer,
      int group,
      int queue,
      long offset,
      LeaseName lease,
      Settling how,
      long millis,
      long nanos)
      implements OfConsumer {}

  record Settled(
      int consumer,
      int group,
      int queue,
      long offset,
      LeaseName lease,
      Settling how,
      Outcome outcome,
      long nanos)
      implements OfConsumer {}

  /**
   * A line that the program of an SDK has printed. It names a message by its body, and has times of
   * its own in milliseconds since 1970.
   */
  sealed interface OfProgram extends Event {}

  /**
   * A call of the SDK.
   *
   * @param kind send-normal, send-shared, send-fifo, send-async, send-delay, send-transaction,
   *     commit, recall, receive, ack
   * @param key the message's body; "-" for receive
   * @param outcome "ok", or the error
   */
  record Call(
      String kind, String key, long beganMillis, long tookMillis, String outcome, long nanos)
      implements OfProgram {

    public long endedMillis() {
      return beganMillis + tookMillis;
    }

    public boolean isOk() {
      return outcome.equals("ok");
    }

    public boolean isSend() {
      return kind.startsWith("send-");
    }

    public boolean makesDeliverable() {
      return kind.equals("send-normal")
          || kind.equals("send-fifo")
          || kind.equals("send-lite")
          || kind.equals("commit");
    }
  }

  /**
   * A delivered message.
   *
   * @param consumer push; for ordered messages simple or orderly
   */
  record Got(String consumer, String key, long atMillis, long nanos) implements OfProgram {

    public boolean isOrdered() {
      return !consumer.equals("push");
    }
  }

  /** Any other line. */
  record Printed(String line, long nanos) implements OfProgram {}

  /** The event for a line of a program of {@code src/test/sdk/README.md}. */
  static OfProgram ofLine(String line, long nanos) {
    String[] words = line.split("\t", 6);
    if (words.length == 6 && words[0].equals("call")) {
      return new Call(
          words[1], words[2], Long.parseLong(words[3]), Long.parseLong(words[4]), words[5], nanos);
    }
    if (words.length == 4 && words[0].equals("got")) {
      return new Got(words[1], words[2], Long.parseLong(words[3]), nanos);
    }
    return new Printed(line, nanos);
  }
}
