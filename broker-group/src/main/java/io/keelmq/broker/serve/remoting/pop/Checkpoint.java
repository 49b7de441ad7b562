package io.keelmq.broker.serve.remoting.pop;

import io.keelmq.broker.serve.remoting.message.Placement;
import io.keelmq.remoting.BrokerNames;
import java.util.Map;
import java.util.Optional;

/**
 * Our part of the property {@code POP_CK}, which a client returns unchanged as {@code extraInfo}.
 * It follows the eight fields that the client reads itself. Immutable.
 *
 * @param clientTopic as in the pop. A client with a namespace leaves that out when it settles
 */
record Checkpoint(String receiptHandle, String clientTopic) {
  private static final int CLIENT_FIELDS = 8;

  static Optional<Checkpoint> parse(String extraInfo) {
    String[] fields = extraInfo.split(" ", CLIENT_FIELDS + 2);
    return fields.length == CLIENT_FIELDS + 2
        ? Optional.of(new Checkpoint(fields[CLIENT_FIELDS], fields[CLIENT_FIELDS + 1]))
        : Optional.empty();
  }

  /** The two zeros are RocketMQ's revive queue, and its mark for "not of a retry topic". */
  String format(Placement seen, long popMillis, long invisibleMillis) {
    String offset = Long.toString(seen.offset());
    return String.join(
        " ",
        offset,
        Long.toString(popMillis),
        Long.toString(invisibleMillis),
        "0 0",
        BrokerNames.FIRST,
        Integer.toString(seen.queue()),
        offset,
        receiptHandle,
        clientTopic);
  }

  /** The fields that a client requires in the answers to a pop and to a change. */
  static Map<String, String> fields(long popMillis, long invisibleMillis) {
    return Map.of(
        "popTime",
        Long.toString(popMillis),
        "invisibleTime",
        Long.toString(invisibleMillis),
        "reviveQid",
        "0",
        "restNum",
        "0");
  }
}
