package io.keelmq.remoting;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Decodes the texts of headers. Most are short and occur in every request, so requests share them.
 * A waiting pull would otherwise keep twenty strings of its own for the garbage collector to copy.
 *
 * <p>Thread-safe without a lock: entries are immutable, and a lost write costs only another string.
 */
final class RecentTexts {
  private static final int MAX_BYTES = 24;

  private static final class Entry {
    final byte[] bytes;
    final String text;

    Entry(byte[] bytes) {
      this.bytes = bytes;
      this.text = new String(bytes, StandardCharsets.UTF_8);
    }
  }

  /** A text replaces the one in its slot. The length is a power of two. */
  private static final Entry[] SLOTS = new Entry[4_096];

  private RecentTexts() {}

  /** The text of the bytes {@code from} (inclusive) to {@code to} (exclusive). */
  static String decode(byte[] utf8, int from, int to) {
    if (to - from > MAX_BYTES) {
      return new String(utf8, from, to - from, StandardCharsets.UTF_8);
    }
    int hash = 0;
    for (int i = from; i < to; i++) {
      hash = 31 * hash + utf8[i];
    }
    int slot = hash & (SLOTS.length - 1);
    Entry entry = SLOTS[slot];
    if (entry == null || !Arrays.equals(entry.bytes, 0, entry.bytes.length, utf8, from, to)) {
      entry = new Entry(Arrays.copyOfRange(utf8, from, to));
      SLOTS[slot] = entry;
    }
    return entry.text;
  }
}
