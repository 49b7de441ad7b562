package io.keelmq.remoting;

import com.google.protobuf.ByteString;
import java.util.Map;

/**
 * The content of a response, from a handler or from a client. Immutable.
 *
 * @param code a {@link ResponseCode}; a client may send any number
 * @param remark users see it in exceptions
 */
public record Answer(int code, String remark, Map<String, String> fields, ByteString body) {

  public static final Answer OK = of(ResponseCode.SUCCESS, "");

  /**
   * No response is sent, and the client's call times out. For requests whose errors clients take
   * for results.
   */
  public static final Answer SILENCE = new Answer(-1, "", Map.of(), ByteString.EMPTY);

  public Answer {
    fields = Map.copyOf(fields);
  }

  public static Answer of(ResponseCode code, String remark) {
    return new Answer(code.number(), remark, Map.of(), ByteString.EMPTY);
  }

  public Answer withFields(Map<String, String> newFields) {
    return new Answer(code, remark, newFields, body);
  }

  public Answer withBody(ByteString newBody) {
    return new Answer(code, remark, fields, newBody);
  }

  public boolean isSilence() {
    return code == SILENCE.code && equals(SILENCE);
  }

  public boolean is(ResponseCode wanted) {
    return code == wanted.number();
  }
}
