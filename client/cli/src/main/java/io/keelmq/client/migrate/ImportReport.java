package io.keelmq.client.migrate;

/** The operator's side of an import. Several threads call it. */
public interface ImportReport {
  /** Whether the operator has agreed to leave out such messages. */
  boolean skips(Omission.Kind kind);

  /** Is called before a later message of the same queue is copied. */
  void omitted(Omission omission);

  /** Something that the operator should know, though no message is left out. */
  void note(String text);

  /** One more copy is stored. */
  default void copied() {}
}
