package io.keelmq.client.doctor;

import io.keelmq.common.Json;
import io.keelmq.v1.Loss;
import io.keelmq.v1.LostRange;
import java.util.ArrayList;
import java.util.List;

/** Describes lost messages of the archive for an operator. Stateless. */
public final class LossText {

  private LossText() {}

  /** One line for each range, and one for those that the report has left out. */
  public static List<String> lines(Loss loss) {
    var lines = new ArrayList<String>();
    loss.getRangesList().forEach(range -> lines.add(of(range)));
    long others =
        loss.getMessages() - loss.getRangesList().stream().mapToLong(LostRange::getMessages).sum();
    if (others > 0) {
      lines.add(others + " more messages");
    }
    return lines;
  }

  /**
   * The offsets are inclusive in the text, and {@code first_offset} with {@code messages} in JSON.
   */
  public static Json json(LostRange range) {
    return new Json()
        .put("topic", range.getTopic())
        .put("queue", range.getQueue())
        .put("first_offset", range.getFirstOffset())
        .put("messages", range.getMessages());
  }

  private static String of(LostRange range) {
    return range.getQueue() < 0
        ? "%s: %d retries or other pending messages"
            .formatted(range.getTopic(), range.getMessages())
        : "%s queue %d: offsets %d to %d"
            .formatted(
                range.getTopic(),
                range.getQueue(),
                range.getFirstOffset(),
                range.getFirstOffset() + range.getMessages() - 1);
  }
}
