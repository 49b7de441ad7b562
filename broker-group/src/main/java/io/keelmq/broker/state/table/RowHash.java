package io.keelmq.broker.state.table;

/**
 * A hash over a sequence of rows; the order matters. Not cryptographic: it detects defects and
 * flipped bits. For one thread.
 */
public final class RowHash {

  private static final long ADDEND = 0x9e3779b97f4a7c15L;
  private static final long MULTIPLIER = 0xff51afd7ed558ccdL;

  private long value;

  public RowHash() {
    this(0);
  }

  /** Continues a hash that had this value. */
  public RowHash(long value) {
    this.value = value;
  }

  public long value() {
    return value;
  }

  /** Whether all replicas that applied the same entries have this row. */
  public static boolean covers(Table table, byte[] key) {
    // The number of digests that are kept does not follow from the entries.
    return !Keys.isDigest(table, key);
  }

  /** Adds a row as it is stored, if all replicas have it that applied the same entries. */
  public void add(Table table, byte[] key, byte[] row) {
    if (!covers(table, key)) {
      return;
    }
    mix(table.code());
    mix(key);
    mix(row);
  }

  /** Adds the digest of all changes up to an entry. */
  public void addDigest(long digest) {
    mix(digest);
  }

  void mix(byte[] bytes) {
    mix(bytes.length);
    long word = 0;
    for (int i = 0; i < bytes.length; i++) {
      word = (word << 8) | (bytes[i] & 0xff);
      if ((i & 7) == 7) {
        mix(word);
        word = 0;
      }
    }
    mix(word);
  }

  void mix(long word) {
    long mixed = (value ^ word) * MULTIPLIER;
    value = Long.rotateLeft(mixed ^ (mixed >>> 32), 27) * 5 + ADDEND;
  }
}
