package io.keelmq.client.migrate.pending;

import static io.keelmq.client.migrate.copy.Handover.timerEndMillis;

import io.keelmq.client.migrate.copy.Copies;
import io.keelmq.client.migrate.rocketmq.Page;
import io.keelmq.client.migrate.rocketmq.Rocketmq;
import io.keelmq.client.migrate.rocketmq.Rocketmq.Range;
import io.keelmq.client.migrate.rocketmq.StoredMessage;
import io.keelmq.client.migrate.source.SourceCursor;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * The queue in which a broker of RocketMQ 5 keeps its timers. A record does not show whether it is
 * still valid: a later record can recall it, and the broker writes a long timer again every few
 * days. So this class reads the whole queue before any timer is copied. For one thread at a time.
 */
public final class TimerLog {
  public static final String TOPIC = "rmq_sys_wheel_timer";

  private static final String RECALLS = "TIMER_DEL_UNIQKEY";
  private static final String REWRITTEN = "TIMER_ROLL_TIMES";

  /** For recalls and long timers together. Each takes about 100 bytes. */
  private static final int MAX_REMEMBERED = 1_000_000;

  private final Rocketmq source;
  private final String broker;
  private final long afterMillis;
  private final long precisionMillis;
  private final long longMillis;
  private final Set<UUID> recalled = new HashSet<>();

  /** The offset of the first record of each long timer. */
  private final Map<UUID, Long> firstOffsets = new HashMap<>();

  private long nextOffset;

  /**
   * @param afterMillis timers that end by this time do not matter
   */
  TimerLog(Rocketmq source, String broker, Map<String, String> settings, long afterMillis) {
    this.source = source;
    this.broker = broker;
    this.afterMillis = afterMillis;
    precisionMillis = Long.parseLong(settings.getOrDefault("timerPrecisionMs", "1000"));
    // The broker's wheel can lag behind its clock, so half of its window counts as long.
    longMillis =
        Long.parseLong(settings.getOrDefault("timerRollWindowSlot", "172800"))
            * precisionMillis
            / 2;
  }

  /**
   * Reads the new records of the range.
   *
   * @return how many of them are deliveries to POP consumers that end at {@code nowMillis} or later
   */
  long read(Range range, long nowMillis) throws IOException {
    long deliveries = 0;
    nextOffset = Math.max(range.firstOffset(), Math.min(nextOffset, range.endOffset()));
    while (nextOffset < range.endOffset()) {
      Page page =
          source.pull(broker, TOPIC, 0, nextOffset, SourceCursor.PAGE_MESSAGES, Duration.ZERO);
      if (page.nextOffset() <= nextOffset) {
        throw new IOException(
            "RocketMQ gives nothing at offset %d of %s".formatted(nextOffset, TOPIC));
      }
      for (StoredMessage timer : page.messages()) {
        if (realTopic(timer).startsWith(RocketmqBacklog.DELIVERIES)) {
          deliveries +=
              RocketmqBacklog.isDelivery(timer) && timerEndMillis(timer) >= nowMillis ? 1 : 0;
        } else if (timerEndMillis(timer) > afterMillis) {
          remember(timer);
        }
      }
      nextOffset = page.nextOffset();
    }
    return deliveries;
  }

  /** False for a recall, a recalled timer, and a later record of a long timer. */
  boolean isValid(StoredMessage timer) {
    boolean repeats =
        timer.properties().containsKey(REWRITTEN)
            && firstOffsets.getOrDefault(identity(timer), timer.offset()) < timer.offset();
    // Whether a recall names the topic depends on the broker's version and settings.
    return !repeats
        && !timer.properties().containsKey(RECALLS)
        && !recalled.contains(key(timer, timer.id()))
        && !recalled.contains(key(timer, realTopic(timer) + "+" + timer.id()));
  }

  /** The time that the producer has asked for. */
  long dueMillis(StoredMessage timer) {
    long seconds = Copies.number(timer, "TIMER_DELAY_SEC");
    long delayMillis = seconds > 0 ? seconds * 1_000 : Copies.number(timer, "TIMER_DELAY_MS");
    long asked =
        delayMillis > 0
            ? timer.storeMillis() + delayMillis
            : Copies.number(timer, "TIMER_DELIVER_MS");
    // A rewritten timer has a new store time.
    return Math.max(
        timerEndMillis(timer), Math.min(asked, timerEndMillis(timer) + precisionMillis));
  }

  static String realTopic(StoredMessage message) {
    return message.properties().getOrDefault("REAL_TOPIC", "");
  }

  private void remember(StoredMessage timer) throws IOException {
    if (recalled.size() + firstOffsets.size() >= MAX_REMEMBERED) {
      throw new IOException(
          "it has more than %,d recalls and long timers: use --follow until enough of them are due"
              .formatted(MAX_REMEMBERED));
    }
    if (timer.properties().containsKey(RECALLS)) {
      recalled.add(key(timer, timer.properties().get(RECALLS)));
    } else if (timerEndMillis(timer) - timer.storeMillis() >= longMillis) {
      firstOffsets.putIfAbsent(identity(timer), timer.offset());
    }
  }

  private static UUID identity(StoredMessage timer) {
    return key(timer, realTopic(timer) + " " + timer.id() + " " + timer.bornMillis());
  }

  private static UUID key(StoredMessage timer, String name) {
    return Copies.digest(timerEndMillis(timer) + " " + name);
  }
}
