package io.keelmq.access;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.keelmq.v1.Message;

/**
 * Shows which user has sent a half message, so that a check can return its body to that user. It is
 * a hash, because readers get it too. A sender that forges it gives away only its own body.
 * Stateless.
 */
public final class SenderMark {

  private static final int BYTES = 16;

  private SenderMark() {}

  /**
   * @param user empty in a cluster without users; so is the mark then
   */
  public static ByteString of(String user, String messageId) {
    return user.isEmpty()
        ? ByteString.EMPTY
        : ByteString.copyFrom(
            Hashing.sha256()
                .newHasher()
                .putInt(user.length())
                .putUnencodedChars(user)
                .putUnencodedChars(messageId)
                .hash()
                .asBytes(),
            0,
            BYTES);
  }

  public static boolean isOf(String user, Message half) {
    return !user.isEmpty() && half.getSenderMark().equals(of(user, half.getMessageId()));
  }
}
