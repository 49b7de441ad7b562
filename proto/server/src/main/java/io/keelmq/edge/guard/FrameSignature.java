package io.keelmq.edge.guard;

import io.keelmq.common.CallSignature;
import io.keelmq.remoting.Frame;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import javax.crypto.Mac;

/**
 * The signature of a Remoting request: Base64 of the HMAC-SHA1 over the values of its other fields,
 * in the order of their names, and its body. It covers neither the code nor a time. Immutable.
 */
record FrameSignature(Frame frame) {

  private static final String ACCESS_KEY = "AccessKey";
  private static final String SIGNATURE = "Signature";
  private static final String TOKEN = "SecurityToken";

  /** The fields with credentials. */
  static final Set<String> FIELDS = Set.of(ACCESS_KEY, SIGNATURE, TOKEN);

  /**
   * Fields that some clients leave out: Java up to 4.9.3 the kind of a search, later Java its zone,
   * and Go its token. No right depends on them.
   */
  private static final List<Set<String>> UNSIGNED =
      List.of(Set.of("_UNIQUE_KEY_QUERY"), Set.of("__ZONE_NAME", "__ZONE_MODE"), Set.of(TOKEN));

  /** Not proven. Empty if the request has no credentials. */
  String accessKey() {
    return frame.fields().getOrDefault(ACCESS_KEY, "");
  }

  boolean isSignedWith(String secret) {
    return matches(secret, Set.of())
        || UNSIGNED.stream()
            .filter(fields -> !Collections.disjoint(fields, frame.fields().keySet()))
            .anyMatch(fields -> matches(secret, fields));
  }

  private boolean matches(String secret, Set<String> unsigned) {
    var signed = new TreeMap<String, String>();
    frame.fields().forEach(signed::put);
    signed.remove(SIGNATURE);
    signed.keySet().removeAll(unsigned);
    Mac mac = CallSignature.mac(secret.getBytes(StandardCharsets.UTF_8));
    signed.values().forEach(value -> mac.update(value.getBytes(StandardCharsets.UTF_8)));
    frame.body().asReadOnlyByteBufferList().forEach(mac::update);
    return MessageDigest.isEqual(
        Base64.getEncoder().encode(mac.doFinal()),
        frame.fields().getOrDefault(SIGNATURE, "").getBytes(StandardCharsets.UTF_8));
  }
}
