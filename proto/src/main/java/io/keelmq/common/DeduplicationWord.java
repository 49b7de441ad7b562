package io.keelmq.common;

import io.keelmq.v1.Deduplication;
import io.keelmq.v1.Topic;
import java.util.Locale;

/** A topic's deduplication as commands and definitions write it: on, off or default. */
public final class DeduplicationWord {
  private static final String PREFIX = "DEDUPLICATION_";

  private DeduplicationWord() {}

  public static String of(Topic topic) {
    return topic.getDeduplication().name().replace(PREFIX, "").toLowerCase(Locale.ROOT);
  }

  public static Deduplication parse(String word) {
    return Deduplication.valueOf(PREFIX + word.toUpperCase(Locale.ROOT));
  }
}
