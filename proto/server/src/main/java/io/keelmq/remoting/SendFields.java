package io.keelmq.remoting;

import java.util.Map;

/** The two spellings of the fields of a send. Stateless. */
public final class SendFields {

  private static final Map<String, String> LONG_NAMES =
      Map.ofEntries(
          Map.entry("a", "producerGroup"),
          Map.entry("b", "topic"),
          Map.entry("c", "defaultTopic"),
          Map.entry("d", "defaultTopicQueueNums"),
          Map.entry("e", "queueId"),
          Map.entry("f", "sysFlag"),
          Map.entry("g", "bornTimestamp"),
          Map.entry("h", "flag"),
          Map.entry("i", "properties"),
          Map.entry("j", "reconsumeTimes"),
          Map.entry("k", "unitMode"),
          Map.entry("l", "maxReconsumeTimes"),
          Map.entry("m", "batch"),
          Map.entry("n", "bname"));

  private SendFields() {}

  /** Returns other requests unchanged. The signature is over the fields as they arrive. */
  public static Frame withLongNames(RequestCode code, Frame frame) {
    if (code != RequestCode.SEND_SHORT
        && code != RequestCode.SEND_BATCH
        && code != RequestCode.SEND_REPLY_SHORT) {
      return frame;
    }
    return frame.withFields(Fields.renamed(frame.fields(), LONG_NAMES));
  }
}
