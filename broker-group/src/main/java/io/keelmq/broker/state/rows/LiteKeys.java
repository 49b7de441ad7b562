package io.keelmq.broker.state.rows;

import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/**
 * The keys of lite topics, which {@link Keys} lists. They are in {@link Table#LEASES}, so {@link
 * LeaseSweeps} deletes them with their topic, consumer group or generation.
 *
 * <p>A text at the end of a key has no length before it, so that such keys sort alphabetically.
 */
public final class LiteKeys {

  static final char NAME = 'i';
  static final char SUBSCRIBER = 's';
  static final char PROGRESS = 'p';
  static final char POSITION = 'c';

  /** Stands for the consumer group in the rows of the topic itself. Real ids begin at 1. */
  private static final long NO_GROUP = 0;

  private LiteKeys() {}

  public static byte[] index(long topicId) {
    return of(topicId, NO_GROUP, 'x').done();
  }

  public static byte[] expired(long topicId) {
    return of(topicId, NO_GROUP, 'd').done();
  }

  public static byte[] nameId(long topicId, String name) {
    return endingIn(of(topicId, NO_GROUP, 'n'), name);
  }

  public static byte[] name(long topicId, long nameId) {
    return of(topicId, NO_GROUP, NAME).int64(nameId).done();
  }

  public static byte[] offset(long topicId, long nameId, long number) {
    return of(topicId, NO_GROUP, 'm').int64(nameId).int64(number).done();
  }

  public static byte[] entry(long topicId, long offset) {
    return of(topicId, NO_GROUP, 'o').int64(offset).done();
  }

  public static byte[] groups(long topicId) {
    return of(topicId, NO_GROUP, 'g').done();
  }

  public static byte[] progress(Subscription at, int generation) {
    return LeaseKeys.all(at, PROGRESS, generation);
  }

  public static byte[] position(Subscription at, int generation, long nameId) {
    return LeaseKeys.of(at, POSITION, 12).int32(generation).int64(nameId).done();
  }

  public static byte[] subscriber(Subscription at, String name, String clientId) {
    return endingIn(of(at.topicId(), at.groupId(), SUBSCRIBER).text(name), clientId);
  }

  public static byte[] subscribedName(Subscription at, String clientId, String name) {
    return endingIn(of(at.topicId(), at.groupId(), 'u').text(clientId), name);
  }

  public static byte[] client(Subscription at, String clientId) {
    return endingIn(of(at.topicId(), at.groupId(), 'k'), clientId);
  }

  public static byte[] clientByDeadline(Subscription at, long deadlineMillis, String clientId) {
    return endingIn(of(at.topicId(), at.groupId(), 'e').int64(deadlineMillis), clientId);
  }

  /**
   * Reads the texts at the end of keys, in ascending order.
   *
   * @param keyOf builds the key for a text
   * @param prefix only texts that begin with it are read
   * @param after only greater texts are read
   */
  public static List<String> texts(
      TableReads tables, Function<String, byte[]> keyOf, String prefix, String after, int limit) {
    byte[] from = keyOf.apply(after.compareTo(prefix) < 0 ? prefix : after + '\0');
    byte[] to = Keys.after(keyOf.apply(prefix));
    if (Arrays.compareUnsigned(from, to) >= 0) {
      return List.of();
    }
    int start = keyOf.apply("").length;
    return tables.range(Table.LEASES, from, to, limit).stream()
        .map(row -> textFrom(row.key(), start))
        .toList();
  }

  /** Reads the client id from a key of {@link #clientByDeadline}. */
  public static String clientOfDeadline(byte[] key) {
    return textFrom(key, LeaseKeys.PREFIX_BYTES + 1 + Long.BYTES);
  }

  private static String textFrom(byte[] key, int start) {
    return new String(key, start, key.length - start, StandardCharsets.UTF_8);
  }

  private static byte[] endingIn(RowWriter key, String text) {
    return key.raw(text.getBytes(StandardCharsets.UTF_8)).done();
  }

  private static RowWriter of(long topicId, long groupId, char letter) {
    return LeaseKeys.of(new Subscription(topicId, groupId, LeaseKeys.NO_QUEUE), letter, 16);
  }
}
