package io.keelmq.client.migrate.source;

/** The operator's side of an import. Several threads call it. */
public interface ImportReport {
  /**
   * @param present messages that earlier imports have copied
   * @param missed messages that the source has deleted before this import reached them
   * @param skipped messages that were refused or unreadable
   */
  record Result(long copied, long present, long missed, long skipped, int groupsMoved) {}

  /** Whether the operator has agreed to leave out such messages. */
  boolean skips(Omission.Kind kind);

  /** Is called before a later message of the same queue is copied. */
  void omitted(Omission omission);

  /** Something that the operator should know, though no message is left out. */
  void note(String text);

  /** A part of the import has failed. The other parts continue. */
  void failed(String text);

  /** One more copy is stored. */
  default void copied() {}

  /** An import that does not follow begins a topic. The numbers count from 1. */
  default void began(String topic, int number, int topics) {}

  /** An import that does not follow has copied a topic. */
  void completed(String topic, Result result);
}
