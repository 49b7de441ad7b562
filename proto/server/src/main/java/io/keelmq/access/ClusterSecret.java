package io.keelmq.access;

import io.keelmq.common.CallSignature;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.List;

/**
 * The secret that brokers prove to each other in a {@link PeerHandshake}. Immutable.
 *
 * <p>A broker has a key for each of the first two lines of its users file. It proves both keys, but
 * it accepts only a proof of its own first key. So all brokers accept each other in each step of a
 * change of the cluster's user, and a client whose secret is in the second line is not accepted.
 */
public final class ClusterSecret {

  /** The secret of a broker without users. */
  public static final ClusterSecret NONE = new ClusterSecret(List.of(), false);

  private static final String HMAC = "HmacSHA256";
  private static final int HMAC_BYTES = 32;

  /** A proof has one HMAC for each key. A broker with one key repeats its HMAC. */
  static final int PROOF_BYTES = 2 * HMAC_BYTES;

  private final List<byte[]> keys;
  private final boolean required;

  /**
   * @param keys at most two, in the order of the users file
   * @param required false while users are being switched on, because other brokers have none yet
   */
  public ClusterSecret(List<byte[]> keys, boolean required) {
    this.keys = List.copyOf(keys);
    this.required = required && !keys.isEmpty();
  }

  public boolean exists() {
    return !keys.isEmpty();
  }

  /** Whether the settings demand the secret from other brokers. */
  public boolean isRequired() {
    return required;
  }

  byte[] prove(String challenge) {
    byte[] proof = Arrays.copyOf(hmac(0, challenge), PROOF_BYTES);
    System.arraycopy(hmac(keys.size() - 1, challenge), 0, proof, HMAC_BYTES, HMAC_BYTES);
    return proof;
  }

  boolean accepts(String challenge, byte[] proof) {
    byte[] expected = hmac(0, challenge);
    return MessageDigest.isEqual(expected, Arrays.copyOf(proof, HMAC_BYTES))
        || MessageDigest.isEqual(expected, Arrays.copyOfRange(proof, HMAC_BYTES, PROOF_BYTES));
  }

  private byte[] hmac(int key, String challenge) {
    return CallSignature.hmac(HMAC, keys.get(key), challenge);
  }
}
