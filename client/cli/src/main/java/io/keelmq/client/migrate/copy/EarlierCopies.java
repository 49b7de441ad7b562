package io.keelmq.client.migrate.copy;

import io.keelmq.client.migrate.rocketmq.StoredMessage;
import io.keelmq.client.migrate.source.SourceQueue;
import io.keelmq.v1.FoundMessage;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Finds the copies that were stored after a checkpoint, among any number of direct sends. For one
 * thread at a time.
 */
final class EarlierCopies {
  private static final int PAGE_MESSAGES = 256;

  private final SourceQueue from;
  private final TargetQueue target;
  private final ArrayDeque<FoundMessage> page = new ArrayDeque<>();
  private long nextOffset;
  private boolean ended;

  EarlierCopies(SourceQueue from, TargetQueue target, long searchOffset) {
    this.from = from;
    this.target = target;
    this.nextOffset = searchOffset;
  }

  /** The offset of the message's copy. Callers ask in the order of the originals. */
  OptionalLong find(StoredMessage original) {
    long startOffset = nextOffset;
    while (!ended) {
      while (!page.isEmpty()) {
        FoundMessage found = page.remove();
        nextOffset = found.getOffset() + 1;
        if (found.getMessage().getMessageId().equals(original.id())
            && Copies.origin(found.getMessage(), from).equals(OptionalLong.of(original.offset()))) {
          return OptionalLong.of(found.getOffset());
        }
      }
      Optional<FoundMessage> candidate = target.next(nextOffset, original.id());
      if (candidate.isEmpty()) {
        break;
      }
      page.addAll(target.read(candidate.get().getOffset(), PAGE_MESSAGES));
    }
    // The message may have been skipped, and then later ones can have copies.
    nextOffset = startOffset;
    return OptionalLong.empty();
  }

  /** Frees the memory of the page. The next search reads it again. */
  void release() {
    page.clear();
  }

  /** A missing copy is sent. All later ones must follow it, so none of them counts as found. */
  void end() {
    ended = true;
  }
}
