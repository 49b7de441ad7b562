package io.keelmq.edge.guard;

import com.google.protobuf.ByteString;
import io.keelmq.common.CallSignature;
import io.keelmq.common.Credentials;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The {@code authorization} header of RocketMQ 5 SDKs: {@code MQv2-HMAC-SHA1
 * Credential=<key>[/scope], SignedHeaders=x-mq-date-time, Signature=<hex>}. Immutable.
 *
 * @param signature 20 bytes
 */
record Authorization(String accessKey, ByteString signature) {

  private static final int MAX_LENGTH = 1_024;
  private static final int SIGNATURE_BYTES = 20;

  /** SDKs send upper-case or lower-case hexadecimal digits, depending on the language. */
  private static final Pattern FORM =
      Pattern.compile(
          CallSignature.SCHEME
              + " +Credential=([^/,\\s]+)(?:/[^,\\s]*)?, *SignedHeaders=([^,\\s]*),"
              + " *Signature=([0-9a-fA-F]{%d})".formatted(2 * SIGNATURE_BYTES));

  /** What KeelMQ's clients sign: a time, a space and the full name of a method. */
  private static final Pattern FOR_METHOD = Pattern.compile("\\d{8}T\\d{6}Z ([\\w.]+/\\w+)");

  /** What RocketMQ's SDKs sign: {@code 20261126T040000Z}, or RFC 3339 in Rust. */
  private static final Pattern TIME =
      Pattern.compile("[\\d-]{5,10}T[\\d:.]{6,18}(Z|[+-][\\d:]{5})");

  /**
   * The access key in a header, whose signature is not checked. Empty if the header is malformed.
   */
  static String accessKeyIn(String header) {
    Matcher parts = FORM.matcher(header);
    return header.length() <= MAX_LENGTH && parts.matches() ? parts.group(1) : "";
  }

  /**
   * @throws IllegalArgumentException with what was expected; the message does not quote the header
   */
  static Authorization parse(String header) {
    Matcher parts = FORM.matcher(header);
    if (header.length() > MAX_LENGTH || !parts.matches()) {
      throw new IllegalArgumentException(
          "authorization: expected \"MQv2-HMAC-SHA1 Credential=<access key>, SignedHeaders="
              + CallSignature.SIGNED_HEADER
              + ", Signature=<40 hexadecimal digits>\"");
    }
    if (!parts.group(2).equals(CallSignature.SIGNED_HEADER)) {
      throw new IllegalArgumentException(
          "authorization: expected SignedHeaders="
              + CallSignature.SIGNED_HEADER
              + ", which is what is signed");
    }
    return new Authorization(parts.group(1), ByteString.fromHex(parts.group(3)));
  }

  /**
   * Whether the user has signed this text for a call of the method, and not for something else.
   *
   * <p>A Remoting request has the same kind of signature over the values of its fields, so those
   * values would pass as the text of any call. They always contain the access key.
   */
  boolean isMeantFor(String fullMethodName, String signedText) {
    Matcher named = FOR_METHOD.matcher(signedText);
    return named.matches()
        ? named.group(1).equals(fullMethodName)
        : !signedText.contains(accessKey) || TIME.matcher(signedText).matches();
  }

  boolean isSignedWith(String secret, String dateTime) {
    return MessageDigest.isEqual(
        CallSignature.of(secret.getBytes(StandardCharsets.UTF_8), dateTime),
        signature.toByteArray());
  }

  /** The credentials in an HTTP header of RFC 7617; empty if it has another form. */
  static Optional<Credentials> basic(String header) {
    if (header.length() > MAX_LENGTH || !header.startsWith("Basic ")) {
      return Optional.empty();
    }
    try {
      String[] parts =
          new String(
                  Base64.getDecoder().decode(header.substring("Basic ".length())),
                  StandardCharsets.UTF_8)
              .split(":", 2);
      return parts.length < 2 ? Optional.empty() : Optional.of(new Credentials(parts[0], parts[1]));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }
}
