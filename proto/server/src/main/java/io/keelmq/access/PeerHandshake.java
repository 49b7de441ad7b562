package io.keelmq.access;

import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * One side of the handshake in which two brokers prove the {@link ClusterSecret} to each other. It
 * knows no transport: its owner sends the bytes that it returns, and passes it the peer's bytes.
 * Owned by one thread.
 *
 * <pre>
 * dialer   to listener:  "KMQ", the version 1, and a random nonce   36 bytes
 * listener to dialer:    a random nonce                             32 bytes
 * dialer   to listener:  its proof                                  64 bytes
 * listener to dialer:    its proof                                  64 bytes
 * </pre>
 *
 * <p>A proof covers both nonces and the role of its sender, so it is useless on another connection
 * and in the other direction. The dialer proves first, so a stranger who connects gets nothing from
 * which to guess the secret.
 */
public final class PeerHandshake {

  /** Neither TLS nor a Raft request begins with this byte. */
  public static final byte FIRST_BYTE = 'K';

  private static final byte[] GREETING = {FIRST_BYTE, 'M', 'Q', 1};
  private static final int NONCE_BYTES = 32;
  private static final byte[] NOTHING = {};
  private static final SecureRandom RANDOM = new SecureRandom();

  /** The peer has not proved the secret. Close the connection. */
  public static final class Failed extends Exception {
    private static final long serialVersionUID = 1L;

    public Failed(String reason) {
      super(reason);
    }
  }

  /** The message that a side waits for. */
  private enum Step {
    GREETING_OF_DIALER(GREETING.length + NONCE_BYTES),
    NONCE_OF_LISTENER(NONCE_BYTES),
    PROOF_OF_DIALER(ClusterSecret.PROOF_BYTES),
    PROOF_OF_LISTENER(ClusterSecret.PROOF_BYTES),
    DONE(0);

    private final int bytes;

    Step(int bytes) {
      this.bytes = bytes;
    }
  }

  private final ClusterSecret secret;
  private final byte[] ownNonce = new byte[NONCE_BYTES];
  private String nonces = "";
  private Step step;

  private PeerHandshake(ClusterSecret secret, Step first) {
    this.secret = secret;
    this.step = first;
    RANDOM.nextBytes(ownNonce);
  }

  /** The side that has opened the connection. It begins by sending its {@link #greeting}. */
  public static PeerHandshake ofDialer(ClusterSecret secret) {
    return new PeerHandshake(secret, Step.NONCE_OF_LISTENER);
  }

  /** The side that has accepted the connection. */
  public static PeerHandshake ofListener(ClusterSecret secret) {
    return new PeerHandshake(secret, Step.GREETING_OF_DIALER);
  }

  public byte[] greeting() {
    return ByteBuffer.allocate(Step.GREETING_OF_DIALER.bytes).put(GREETING).put(ownNonce).array();
  }

  /** The length of the peer's next message. */
  public int expectedBytes() {
    return step.bytes;
  }

  /**
   * Takes the peer's next message, which has {@link #expectedBytes}.
   *
   * @return the bytes to send to the peer, which may be none
   */
  public byte[] receive(byte[] message) throws Failed {
    return switch (step) {
      case GREETING_OF_DIALER -> {
        if (!Arrays.equals(GREETING, Arrays.copyOf(message, GREETING.length))) {
          throw new Failed("its greeting is not that of a broker");
        }
        nonces = hex(Arrays.copyOfRange(message, GREETING.length, message.length)) + hex(ownNonce);
        step = Step.PROOF_OF_DIALER;
        yield ownNonce.clone();
      }
      case NONCE_OF_LISTENER -> {
        nonces = hex(ownNonce) + hex(message);
        step = Step.PROOF_OF_LISTENER;
        yield secret.prove(challenge("dialer"));
      }
      case PROOF_OF_DIALER -> {
        verify("dialer", message);
        yield secret.prove(challenge("listener"));
      }
      case PROOF_OF_LISTENER -> {
        verify("listener", message);
        yield NOTHING;
      }
      default -> throw new IllegalStateException("the handshake has ended");
    };
  }

  /** Whether the peer has proved the secret. */
  public boolean isDone() {
    return step == Step.DONE;
  }

  private void verify(String role, byte[] proof) throws Failed {
    if (!secret.accepts(challenge(role), proof)) {
      throw new Failed("it does not know the secret in the first line of this broker's users.file");
    }
    step = Step.DONE;
  }

  /** The same keys sign the names of gRPC methods, which contain no spaces. */
  private String challenge(String role) {
    return "keelmq raft " + role + " " + nonces;
  }

  private static String hex(byte[] bytes) {
    return HexFormat.of().formatHex(bytes);
  }
}
