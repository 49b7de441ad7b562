package io.keelmq.broker.serve.read;

import io.keelmq.broker.MessageLog;

/**
 * How often a reader tries a run again that is {@linkplain MessageLog#isArchived archived}. It
 * keeps no thread, permit or lease meanwhile, so a store that is down delays no other reader.
 */
public final class ArchiveWait {
  private static final long LEAST_MILLIS = 2;
  private static final long MOST_MILLIS = 500;

  private ArchiveWait() {}

  /** The pause after so many attempts. The first 20 take a fifth of a second. */
  public static long pauseMillis(int tries) {
    return Math.min(MOST_MILLIS, LEAST_MILLIS + (long) tries * tries / 16);
  }
}
