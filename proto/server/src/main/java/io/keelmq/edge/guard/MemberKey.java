package io.keelmq.edge.guard;

import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.keelmq.common.CallHeaders;
import io.keelmq.common.CallSignature;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Authenticates calls between brokers and name servers. Each member derives the same key from a
 * line of the users file, and signs the name of the called method with it. The signature contains
 * no time, so the clocks of members may differ. Thread-safe.
 */
final class MemberKey {

  static final Metadata.Key<String> HEADER = CallHeaders.key("keelmq-member");

  private static final String HMAC = "HmacSHA256";
  private static final String PURPOSE = "keelmq: calls between members";

  private final String accessKey;
  private final byte[] key;

  /** By method. Bounded by the number of methods of a server. */
  private final Map<String, String> signatures = new ConcurrentHashMap<>();

  private MemberKey(String accessKey, byte[] key) {
    this.accessKey = accessKey;
    this.key = key;
  }

  /** Includes the access key, because two users may have the same secret. */
  static MemberKey of(String accessKey, byte[] secret) {
    return new MemberKey(accessKey, CallSignature.hmac(HMAC, secret, PURPOSE + "\n" + accessKey));
  }

  /** 64 hexadecimal digits; the same for each call of the method. */
  private String sign(String fullMethodName) {
    return signatures.computeIfAbsent(
        fullMethodName, name -> HexFormat.of().formatHex(CallSignature.hmac(HMAC, key, name)));
  }

  String accessKey() {
    return accessKey;
  }

  byte[] bytes() {
    return key.clone();
  }

  boolean hasSigned(String fullMethodName, String signature) {
    return MessageDigest.isEqual(
        sign(fullMethodName).getBytes(StandardCharsets.US_ASCII),
        signature.getBytes(StandardCharsets.US_ASCII));
  }

  ClientInterceptor signer() {
    // A forwarded call has the headers of its caller, which may be a member too.
    return CallHeaders.changing(
        (method, headers) -> CallHeaders.set(headers, HEADER, sign(method)));
  }
}
