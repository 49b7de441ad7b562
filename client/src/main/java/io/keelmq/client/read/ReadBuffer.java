package io.keelmq.client.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import io.keelmq.client.KeelException;
import io.keelmq.client.MessagePlace;
import io.keelmq.client.MessagesTrimmed;
import io.keelmq.client.ReadMessage;
import io.keelmq.client.route.Failures;
import io.keelmq.v1.MessageSource;
import io.keelmq.v1.ReadBatch;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Fetched messages that the reader has not polled, in order. The feeds of several broker groups add
 * them on the loop, the application's thread takes them. The monitor guards all fields; no outside
 * calls are made under it. Bounded by {@link ReadSession}.
 */
final class ReadBuffer {

  /** An entry of the buffer. */
  sealed interface Event permits Chunk, Lost, CaughtUp {}

  /** A batch, with the position of the next message to take. */
  static final class Chunk implements Event {
    private final String topic;
    private final ReadBatch batch;
    private final CodedInputStream in;
    private final ByteString records;
    private int taken;

    /**
     * @param skip the number of messages at the start that were already delivered
     */
    Chunk(String topic, ReadBatch batch, int skip) {
      this.topic = topic;
      this.batch = batch;
      records = batch.getRecords();
      in = records.newCodedInput();
      for (int i = 0; i < skip; i++) {
        next();
      }
    }

    boolean isEmpty() {
      return taken == batch.getCount();
    }

    ReadMessage next() {
      try {
        int size = in.readRawVarint32();
        int from = in.getTotalBytesRead();
        in.skipRawBytes(size);
        int index = taken++;
        int queue = batch.getQueue();
        long offset = batch.getFirstOffset() + index;
        long stored = batch.getStoreTimeMillis();
        ByteString record = records.substring(from, from + size);
        return batch.hasSource()
            ? new ReadMessage(
                topic,
                queue,
                offset,
                stored,
                record,
                source(batch.getSource(), index),
                Math.max(batch.getSource().getAttempts(), batch.getSource().getReconsumeTimes()),
                batch.getSource().getLastError(),
                batch.getSource().getReason())
            : new ReadMessage(topic, queue, offset, stored, record);
      } catch (IOException e) {
        throw new IllegalStateException(
            "topic %s queue %d: batch at offset %d is truncated, expected %d messages"
                .formatted(topic, batch.getQueue(), batch.getFirstOffset(), batch.getCount()),
            e);
      }
    }

    private static MessagePlace source(MessageSource first, int index) {
      return new MessagePlace(first.getTopic(), first.getQueue(), first.getOffset() + index);
    }
  }

  /** A range that retention removed. */
  record Lost(MessagesTrimmed range) implements Event {}

  /** Marks that the reader had all stored messages at this point. */
  record CaughtUp() implements Event {}

  private final LongSupplier nanos;
  private final ArrayDeque<Event> events = new ArrayDeque<>();
  private long bytes;

  /** Feeds that have not ended, with whether they have all stored messages. */
  private final Map<ReadSession, Boolean> feeds = new HashMap<>();

  private boolean ended;
  private KeelException fatal;
  private KeelException passing;

  ReadBuffer(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /** Adds a feed, before the last of the others ends. */
  synchronized void add(ReadSession feed) {
    feeds.put(feed, false);
  }

  synchronized void put(ReadSession from, Event event) {
    if (event instanceof Chunk chunk) {
      bytes += chunk.records.size();
      feeds.put(from, false);
    }
    put(event);
  }

  /** A mark that is followed by something else is outdated, and would only split a poll. */
  private void put(Event event) {
    if (events.peekLast() instanceof CaughtUp) {
      events.removeLast();
    }
    events.addLast(event);
    notifyAll();
  }

  /** The feed has fetched all stored messages of its queues. */
  synchronized void caughtUp(ReadSession feed) {
    feeds.put(feed, true);
    if (!feeds.containsValue(false)) {
      put(new CaughtUp());
    }
  }

  synchronized long bytes() {
    return bytes;
  }

  /** No entries of this feed follow the present ones. */
  synchronized void end(ReadSession feed) {
    feeds.remove(feed);
    ended = feeds.isEmpty();
    notifyAll();
  }

  /** After the present entries, only this failure follows. */
  synchronized void fail(KeelException failure) {
    if (fatal == null) {
      fatal = failure;
    }
    notifyAll();
  }

  /** Reports a failure once when the buffer is empty; more entries may follow. */
  synchronized void complain(KeelException failure) {
    passing = failure;
    notifyAll();
  }

  /** Clears the reported failure after a recovery. */
  synchronized void calm() {
    passing = null;
  }

  synchronized void clear() {
    events.clear();
    bytes = 0;
  }

  /**
   * Waits for an entry.
   *
   * @return false if the time expired, or all entries have been taken and none will follow
   */
  synchronized boolean await(long waitNanos) throws InterruptedException {
    long deadline = nanos.getAsLong() + waitNanos;
    while (events.isEmpty()) {
      if (fatal != null) {
        throw Failures.rethrown(fatal);
      }
      if (ended) {
        return false;
      }
      if (passing != null) {
        KeelException once = passing;
        passing = null;
        throw Failures.rethrown(once);
      }
      long left = deadline - nanos.getAsLong();
      if (left <= 0) {
        return false;
      }
      TimeUnit.NANOSECONDS.timedWait(this, Math.max(left, 1_000_000));
    }
    return true;
  }

  synchronized boolean isDrained() {
    return ended && events.isEmpty() && fatal == null;
  }

  synchronized Event peek() {
    return events.peekFirst();
  }

  // Two events may be equal, and only the one that was peeked may go.
  @SuppressWarnings("ReferenceEquality")
  synchronized void remove(Event event) {
    if (events.peekFirst() == event) {
      events.pollFirst();
      if (event instanceof Chunk chunk) {
        bytes -= chunk.records.size();
      }
    }
  }

  /** Takes messages up to the next entry of another kind. */
  List<ReadMessage> takeMessages(int most) {
    var taken = new ArrayList<ReadMessage>();
    while (taken.size() < most && peek() instanceof Chunk chunk) {
      while (taken.size() < most && !chunk.isEmpty()) {
        taken.add(chunk.next());
      }
      if (chunk.isEmpty()) {
        remove(chunk);
      }
    }
    return taken;
  }
}
