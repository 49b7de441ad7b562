package io.keelmq.broker.serve.rpc;

import io.keelmq.broker.serve.rpc.SlidingSums.Period;
import io.keelmq.v1.GetTrafficRequest;
import io.keelmq.v1.TrafficCounts;
import io.keelmq.v1.TrafficFlow;
import io.keelmq.v1.TrafficPeriod;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * What this broker has stored and delivered in the last day, for RocketMQ's tools. They ask for
 * sums over periods, which Prometheus computes itself from {@link Traffic}.
 *
 * <p>Thread-safe: the monitor guards all counts, and no call scans them. They are only in memory.
 */
public final class RecentTraffic {

  /** With the default memory. A row takes about 1.3 KB. */
  static final int MAX_ROWS = 8_192;

  /** The exclusive ends of RocketMQ's classes for the time of a send. One more class has no end. */
  private static final List<Integer> STORE_MILLIS =
      List.of(1, 10, 50, 100, 200, 500, 1_000, 2_000, 3_000, 4_000, 5_000, 10_000);

  private static final long STEP_NANOS = TimeUnit.SECONDS.toNanos(SlidingSums.STEP_SECONDS);
  private static final long STEPS_PER_DAY = TimeUnit.DAYS.toNanos(1) / STEP_NANOS;
  private static final int MESSAGES = 0;
  private static final int BYTES = 1;
  private static final int SENT_BACK = 2;
  private static final int COUNTERS = 3;

  /** The sends to a topic, or the deliveries from it to one group. */
  private static final class Row {
    final SlidingSums sums;
    long changedStep;

    Row(long step) {
      sums = new SlidingSums(COUNTERS, step);
      changedStep = step;
    }
  }

  /** All sends, or all deliveries. */
  private static final class Total {
    final SlidingSums sums = new SlidingSums(COUNTERS, 0);
    long messages;
    long bytes;
    long beforeToday;
    long beforeYesterday;

    void add(int moreMessages, long moreBytes) {
      sums.add(MESSAGES, moreMessages);
      sums.add(BYTES, moreBytes);
      messages += moreMessages;
      bytes += moreBytes;
    }

    void moveTo(long step, long midnights) {
      sums.moveTo(step);
      if (midnights > 0) {
        beforeYesterday = midnights == 1 ? beforeToday : messages;
        beforeToday = messages;
      }
    }

    TrafficFlow.Builder flow() {
      return periods(sums)
          .setMessages(messages)
          .setBytes(bytes)
          .setMessagesBeforeToday(beforeToday)
          .setMessagesBeforeYesterday(beforeYesterday);
    }
  }

  private final LongSupplier nanos;
  private final InstantSource wall;
  private final int maxRows;
  private final long startNanos;

  /** By topic and group, which is empty for sends. The row with the oldest change is the first. */
  private final Map<Traffic.Key, Row> rows = new LinkedHashMap<>();

  private final Total stored = new Total();
  private final Total delivered = new Total();
  private final SlidingSums storeTimes = new SlidingSums(STORE_MILLIS.size() + 1, 0);
  private long step;
  private long day;

  /** Before this step, a missing row may be one for which there was no memory. */
  private long completeFromStep;

  RecentTraffic(LongSupplier nanos, InstantSource wall, int maxRows) {
    this.nanos = nanos;
    this.wall = wall;
    this.maxRows = maxRows;
    this.startNanos = nanos.getAsLong();
    this.day = TimeUnit.MILLISECONDS.toDays(wall.millis());
  }

  public synchronized void stored(String topic, int messages, long bytes, long tookNanos) {
    advance();
    stored.add(messages, bytes);
    add(new Traffic.Key(topic, ""), messages, bytes, 0);
    long millis = TimeUnit.NANOSECONDS.toMillis(tookNanos);
    int timeClass = 0;
    while (timeClass < STORE_MILLIS.size() && millis >= STORE_MILLIS.get(timeClass)) {
      timeClass++;
    }
    storeTimes.add(timeClass, messages);
  }

  /**
   * @param group empty for a reader without a consumer group, which counts only in the total
   */
  public synchronized void delivered(String topic, String group, int messages, long bytes) {
    advance();
    delivered.add(messages, bytes);
    if (!group.isEmpty()) {
      add(new Traffic.Key(topic, group), messages, bytes, 0);
    }
  }

  public synchronized void sentBack(String topic, String group) {
    advance();
    add(new Traffic.Key(topic, group), 0, 0, 1);
  }

  public synchronized TrafficCounts counts(GetTrafficRequest request) {
    advance();
    var counts = TrafficCounts.newBuilder();
    if (request.getTopic().isEmpty()) {
      for (int timeClass = 0; timeClass <= STORE_MILLIS.size(); timeClass++) {
        counts.addStoreTimes(storeTimes.sum(Period.MINUTE, timeClass));
      }
      return counts.setStored(stored.flow()).setDelivered(delivered.flow()).build();
    }
    Row row = rows.get(new Traffic.Key(request.getTopic(), request.getConsumerGroup()));
    if (row == null) {
      return counts.setUnknown(step < completeFromStep).build();
    }
    row.sums.moveTo(step);
    return request.getConsumerGroup().isEmpty()
        ? counts.setStored(periods(row.sums)).build()
        : counts.setDelivered(periods(row.sums)).build();
  }

  private void advance() {
    step = (nanos.getAsLong() - startNanos) / STEP_NANOS;
    if (storeTimes.moveTo(step)) {
      long today = TimeUnit.MILLISECONDS.toDays(wall.millis());
      stored.moveTo(step, today - day);
      delivered.moveTo(step, today - day);
      day = today;
    }
  }

  private void add(Traffic.Key key, int messages, long bytes, int sentBack) {
    Row row = rows.get(key);
    if (row == null) {
      dropOldestIfEmpty();
      if (rows.size() >= maxRows) {
        completeFromStep = step + STEPS_PER_DAY;
        return;
      }
      row = new Row(step);
      rows.put(key, row);
    } else if (row.changedStep != step) {
      row.changedStep = step;
      row.sums.moveTo(step);
      rows.remove(key);
      rows.put(key, row);
    }
    row.sums.add(MESSAGES, messages);
    row.sums.add(BYTES, bytes);
    row.sums.add(SENT_BACK, sentBack);
  }

  private void dropOldestIfEmpty() {
    var oldestFirst = rows.values().iterator();
    if (oldestFirst.hasNext() && step - oldestFirst.next().changedStep > STEPS_PER_DAY) {
      oldestFirst.remove();
    }
  }

  private static TrafficFlow.Builder periods(SlidingSums sums) {
    return TrafficFlow.newBuilder()
        .setTenSeconds(period(sums, Period.TEN_SECONDS))
        .setMinute(period(sums, Period.MINUTE))
        .setTenMinutes(period(sums, Period.TEN_MINUTES))
        .setHour(period(sums, Period.HOUR))
        .setDay(period(sums, Period.DAY));
  }

  private static TrafficPeriod.Builder period(SlidingSums sums, Period period) {
    return TrafficPeriod.newBuilder()
        .setSeconds(sums.seconds(period))
        .setMessages(sums.sum(period, MESSAGES))
        .setBytes(sums.sum(period, BYTES))
        .setSentBack(sums.sum(period, SENT_BACK));
  }
}
