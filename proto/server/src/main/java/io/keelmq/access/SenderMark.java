package io.keelmq.access;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.keelmq.v1.Message;
import io.keelmq.v1.PublishRequest;
import io.keelmq.v1.Run;
import io.keelmq.v1.SendRequest;
import java.io.IOException;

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

  /** Marks the message if it is a half message. */
  public static SendRequest marked(String user, SendRequest send) {
    return user.isEmpty() || !send.getHalf()
        ? send
        : send.toBuilder().setMessage(marked(user, send.getMessage())).build();
  }

  /** Marks the half messages of a batch. */
  public static PublishRequest marked(String user, PublishRequest publish) {
    if (user.isEmpty() || publish.getBatch().getRunsList().stream().noneMatch(Run::getHalf)) {
      return publish;
    }
    PublishRequest.Builder marked = publish.toBuilder();
    try {
      for (Run.Builder run : marked.getBatchBuilder().getRunsBuilderList()) {
        if (run.getHalf()) {
          run.setRecords(Records.changed(run.getRecords(), half -> marked(user, half)));
        }
      }
      return marked.build();
    } catch (IOException e) {
      // The service refuses such a batch, and says what is wrong with it.
      return publish;
    }
  }

  private static Message marked(String user, Message half) {
    return half.toBuilder().setSenderMark(of(user, half.getMessageId())).build();
  }

  public static boolean isOf(String user, Message half) {
    return !user.isEmpty() && half.getSenderMark().equals(of(user, half.getMessageId()));
  }
}
