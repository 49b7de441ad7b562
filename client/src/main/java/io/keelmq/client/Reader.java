package io.keelmq.client;

import io.keelmq.client.read.ReadCursor;
import io.keelmq.client.read.ReadOptions;
import io.keelmq.client.route.ClientCore;
import io.keelmq.client.route.Failures;
import java.time.Duration;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Reads the messages of a topic's queues in offset order, each once, over one stream for all
 * queues. Owned by the thread that polls; any thread may call {@link #close}.
 *
 * <p>The reader recovers from broken streams and leader changes: it continues at the next offset of
 * each queue. It never skips messages silently: {@link MessagesTrimmed} reports what retention
 * removed.
 */
public final class Reader implements AutoCloseable, Iterable<ReadMessage> {

  private final ReadCursor cursor;

  private Reader(ReadCursor cursor) {
    this.cursor = cursor;
  }

  /**
   * Returns the next messages, at most {@code maxPoll}; blocks until there is one, the time is over
   * or the end is reached (without {@code follow}).
   *
   * @return empty if none arrived in time, and at once when {@link #atEnd}
   * @throws MessagesTrimmed once for each range that retention removed, unless a listener is set;
   *     poll again to continue after it
   * @throws RequestRejected the topic was deleted, an offset is beyond the end, or the next message
   *     is in a damaged or missing object of the archive; the reader has ended
   * @throws Unavailable no replica has served it for 30 s; it keeps trying, and so can the caller
   * @throws ClientClosed the reader was closed
   */
  public List<ReadMessage> poll(Duration timeout) {
    return cursor.poll(timeout);
  }

  /**
   * Without {@code follow}: true when all messages stored before the reader was opened have been
   * polled.
   */
  public boolean atEnd() {
    return cursor.atEnd();
  }

  /** True when all messages up to the last end reported by the broker have been polled. */
  public boolean caughtUp() {
    return cursor.caughtUp();
  }

  /** By queue, the offset of the next message that {@link #poll} returns. */
  public SortedMap<Integer, Long> nextOffsets() {
    return cursor.nextOffsets();
  }

  /**
   * The messages of {@link #poll}, one by one. Without {@code follow}, ends at the end; with it,
   * blocks for the next message and ends when the reader is closed. Throws what {@code poll}
   * throws.
   */
  @Override
  public Iterator<ReadMessage> iterator() {
    return cursor.iterator();
  }

  /**
   * Commits, for a consumer group, all messages returned so far by {@code poll} or the iterator.
   *
   * @return {@link RequestRejected} if it is a lease group, or a seek moved it since the reader was
   *     opened from it or first committed (reopen it); {@link Unavailable} or {@link
   *     OutcomeUnknown} if the commit may be repeated
   */
  public CompletableFuture<Void> commit(String consumerGroup) {
    return cursor.commit(consumerGroup);
  }

  /**
   * {@link #commit}, and waits up to twice the client's call timeout; throws what it completes
   * with.
   */
  public void commitSync(String consumerGroup) {
    cursor.commitSync(consumerGroup);
  }

  /** Bytes that are fetched but not polled. */
  long fetchedBytes() {
    return cursor.fetchedBytes();
  }

  /** Stops reading. Idempotent. */
  @Override
  public void close() {
    cursor.close();
  }

  /** Builds a reader. Not thread-safe. */
  public static final class Builder {

    /** The maximum number of queues of a topic. */
    private static final int MAX_QUEUES = 1_024;

    private final ClientCore core;
    private final String topic;
    private StartAt from = StartAt.earliest();
    private SortedSet<Integer> queues = new TreeSet<>();
    private boolean follow;
    private boolean anyReplica;
    private int prefetchBytes = 4 << 20;
    private int maxPoll = 1_024;
    private Duration openTimeout;
    private Consumer<MessagesTrimmed> onTrimmed =
        range -> {
          throw Failures.rethrown(range);
        };

    Builder(ClientCore core, String topic) {
      this.core = core;
      this.topic = Objects.requireNonNull(topic, "topic");
      this.openTimeout = core.callTimeout();
    }

    /** Where to start; default: earliest. */
    public Builder from(StartAt start) {
      from = Objects.requireNonNull(start);
      return this;
    }

    /** Only these queues; default: all, including those added later. */
    public Builder queues(Collection<Integer> queues) {
      this.queues = new TreeSet<>(queues);
      for (int queue : this.queues) {
        Options.inRange("queue", queue, 0, MAX_QUEUES - 1);
      }
      return this;
    }

    /** Only these queues. */
    public Builder queues(Integer... queues) {
      return queues(List.of(queues));
    }

    /** True: wait for new messages at the end. Default false: stop at the end as of opening. */
    public Builder follow(boolean follow) {
      this.follow = follow;
      return this;
    }

    /**
     * True: read from any ready replica, to spare the leader. Default: the leader if there is one.
     */
    public Builder anyReplica(boolean any) {
      anyReplica = any;
      return this;
    }

    /**
     * Bytes fetched ahead of {@code poll}, 64 KiB to 1 GiB; default 4 MiB. A few batches can exceed
     * it.
     */
    public Builder prefetchBytes(int bytes) {
      prefetchBytes = Options.inRange("prefetchBytes", bytes, 64 << 10, 1 << 30);
      return this;
    }

    /** Maximum messages of one poll, 1 to 100,000; default 1,024. */
    public Builder maxPoll(int messages) {
      maxPoll = Options.inRange("maxPoll", messages, 1, 100_000);
      return this;
    }

    /** The timeout of {@link #open}; default: the client's call timeout. */
    public Builder openTimeout(Duration time) {
      openTimeout = Options.positive("openTimeout", time);
      return this;
    }

    /** Receives removed ranges instead of the exception; called from {@code poll}, in order. */
    public Builder onTrimmed(Consumer<MessagesTrimmed> listener) {
      onTrimmed = Objects.requireNonNull(listener);
      return this;
    }

    /**
     * Opens the reader and waits until a replica has reported where each queue starts. With {@code
     * latest}, it reads everything stored after this call returns.
     *
     * @throws RequestRejected the topic, a queue or the consumer group does not exist or does not
     *     fit
     * @throws Unavailable no replica answered in time
     */
    public Reader open() {
      var options =
          new ReadOptions(
              topic,
              from,
              queues,
              follow,
              anyReplica,
              prefetchBytes,
              maxPoll,
              openTimeout,
              onTrimmed);
      return new Reader(ReadCursor.open(core, options));
    }
  }
}
