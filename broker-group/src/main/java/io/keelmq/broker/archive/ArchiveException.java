package io.keelmq.broker.archive;

import java.io.IOException;
import java.util.concurrent.CompletionException;

/** A failure of the store or of one object. It never means that messages are deleted. */
public final class ArchiveException extends IOException {
  private static final long serialVersionUID = 1L;

  public enum Kind {
    /** The store is down, slow or refuses the call. This says nothing about the object: retry. */
    UNAVAILABLE,
    /** The store works, and has no such object. An operator must act. */
    MISSING,
    /** The object is not the one that was written, or lacks the body. An operator must act. */
    DAMAGED
  }

  private final Kind kind;

  private ArchiveException(Kind kind, String message, Throwable cause) {
    super(message, cause);
    this.kind = kind;
  }

  public static ArchiveException unavailable(String why) {
    return unavailable(why, null);
  }

  static ArchiveException unavailable(String why, Throwable cause) {
    return new ArchiveException(Kind.UNAVAILABLE, "the archive is unavailable: " + why, cause);
  }

  public static ArchiveException missing(String name) {
    return new ArchiveException(Kind.MISSING, "archive object " + name + " is missing", null);
  }

  public static ArchiveException damaged(String name, String why) {
    return new ArchiveException(
        Kind.DAMAGED, "archive object %s is damaged: %s".formatted(name, why), null);
  }

  /** The failure of a future of {@link ArchiveReader}. */
  public static ArchiveException of(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof ArchiveException known ? known : unavailable("" + cause, cause);
  }

  public Kind kind() {
    return kind;
  }
}
