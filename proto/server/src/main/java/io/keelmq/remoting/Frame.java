package io.keelmq.remoting;

import com.google.protobuf.ByteString;
import java.util.Map;

/**
 * One request or response on the wire. Immutable.
 *
 * @param code a {@link RequestCode} or a {@link ResponseCode}, or a number that we do not know
 * @param language of the sender, such as {@code JAVA}
 * @param version of the sender; RocketMQ numbers its releases
 * @param number of the request, which its response repeats. RocketMQ calls it {@code opaque}
 * @param remark the text of an error; empty if there is none
 * @param fields all parameters, as text
 */
public record Frame(
    Encoding encoding,
    Kind kind,
    int code,
    String language,
    int version,
    int number,
    String remark,
    Map<String, String> fields,
    ByteString body) {

  private static final int OLD_CPP_VERSION = 63;
  private static final int JAVA_5_1_0_VERSION = 433;
  private static final int JAVA_5_3_2_VERSION = 477;

  /** How the header is written. A response has the encoding of its request. */
  public enum Encoding {
    JSON,
    BINARY
  }

  /** The role of a frame. */
  public enum Kind {
    REQUEST,
    /** A request that gets no response. */
    ONEWAY,
    RESPONSE
  }

  public Frame {
    fields = fields instanceof Fields ? fields : Map.copyOf(fields);
  }

  /** The C++ client up to 1.2.4 commits past a failed message whatever becomes of its send-back. */
  public boolean isOfOldCpp() {
    return version == OLD_CPP_VERSION && language.equals("CPP");
  }

  /** Whether the client is known to distinguish an error from "the group has no offset". */
  public boolean takesOffsetErrors() {
    return version >= JAVA_5_3_2_VERSION && isFromJava();
  }

  /** Whether the client is known to overwrite the property by which a popped message is settled. */
  public boolean replacesCheckpoints() {
    return version < JAVA_5_1_0_VERSION && isFromJava();
  }

  public boolean isFromJava() {
    return language.equals("JAVA");
  }

  public boolean isFromGo() {
    return language.equals("GO");
  }

  public Frame withFields(Map<String, String> others) {
    return new Frame(encoding, kind, code, language, version, number, remark, others, body);
  }
}
