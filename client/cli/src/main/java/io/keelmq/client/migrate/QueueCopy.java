package io.keelmq.client.migrate;

import io.keelmq.client.KeelException;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.client.Receipt;
import io.keelmq.client.RequestRejected;
import io.keelmq.client.migrate.Omission.Kind;
import io.keelmq.v1.Code;
import io.keelmq.v1.QueueState;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Copies one queue in order, and accounts for each offset of the source: it is copied or reported.
 * Owned by one worker while it runs.
 *
 * <p>It reads on while copies wait for their receipts, so the producer gathers many pages for one
 * commit. The producer's buffer bounds the memory.
 */
final class QueueCopy {
  /** The property with {@code broker/queue@offset}. */
  static final String ORIGIN = "keelmq.imported_from";

  /**
   * The property with the offset that a copy must get. At another one, a copy before it is missing
   * or repeated.
   */
  static final String OFFSET = "keelmq.imported_to";

  private static final int MAX_UNSETTLED = 8_192;

  /** Brokers of every version accept this many properties, and bytes of keys and properties. */
  private static final int SAFE_PROPERTIES = 128;

  private static final int SAFE_PROPERTIES_BYTES = 16_384;

  /** The refusals that concern a message, rather than its topic or its sender. */
  private static final Set<Code> BAD_MESSAGE =
      EnumSet.of(
          Code.MESSAGE_BODY_TOO_LARGE,
          Code.MESSAGE_PROPERTIES_TOO_LARGE,
          Code.MESSAGE_CORRUPTED,
          Code.ILLEGAL_MESSAGE_ID,
          Code.ILLEGAL_MESSAGE_KEY,
          Code.ILLEGAL_MESSAGE_TAG,
          Code.ILLEGAL_MESSAGE_GROUP,
          Code.ILLEGAL_MESSAGE_PROPERTY_KEY);

  private record Sent(long sourceOffset, CompletableFuture<Receipt> receipt) {}

  private final ImportSource source;
  private final ImportSource.Queue from;
  private final QueueState target;
  private final Producer producer;
  private final ImportReport report;

  /** Oldest first. A copy that has failed stays at the head. */
  private final ArrayDeque<Sent> unsettled = new ArrayDeque<>();

  /** In the source. Each offset before it is sent or reported. */
  private long nextOffset;

  private long copied;
  private long missed;
  private long skipped;

  /**
   * @param startOffset in the source: the first one that no earlier import has copied
   */
  QueueCopy(
      ImportSource source,
      ImportSource.Queue from,
      long startOffset,
      QueueState target,
      Producer producer,
      ImportReport report) {
    this.source = source;
    this.from = from;
    this.nextOffset = startOffset;
    this.target = target;
    this.producer = producer;
    this.report = report;
  }

  /** Stops at the first failure: after a later copy, the next import would skip the message. */
  void run() throws IOException {
    try {
      deletedBefore(from.firstOffset());
      while (nextOffset < from.endOffset()) {
        copyPage();
      }
      settle(0);
    } catch (KeelException e) {
      long unconfirmed = unsettled.isEmpty() ? nextOffset : unsettled.element().sourceOffset();
      throw new IOException(
          "queue %s stops before offset %d: %s".formatted(from.name(), unconfirmed, e.getMessage()),
          e);
    }
  }

  long nextOffset() {
    return nextOffset;
  }

  long copied() {
    return copied;
  }

  long missed() {
    return missed;
  }

  long skipped() {
    return skipped;
  }

  private void copyPage() throws IOException {
    ImportSource.Page page = source.read(from, nextOffset);
    if (page.nextOffset() <= nextOffset) {
      throw new IOException("the source gives nothing at " + origin());
    }
    for (ImportSource.Stored stored : page.messages()) {
      // A source that stores batches returns them whole.
      if (stored.offset() >= nextOffset) {
        deletedBefore(stored.offset());
        copy(stored.message());
        nextOffset++;
      }
    }
    deletedBefore(page.nextOffset());
  }

  private void deletedBefore(long offset) {
    if (offset > nextOffset) {
      long count = offset - nextOffset;
      String where = place() + (count == 1 ? "" : " to " + (offset - 1));
      report.omitted(new Omission(Kind.DELETED, count, where, "deleted in the source"));
      missed += count;
      nextOffset = offset;
    }
  }

  private void copy(ImportSource.Packed packed) throws IOException {
    OutgoingMessage.Builder original;
    try {
      original = packed.unpack();
    } catch (IOException e) {
      skipOrStop(Kind.UNREADABLE, e);
      return;
    }
    OutgoingMessage message =
        original
            .queue(target.getQueue())
            .property(ORIGIN, origin())
            .property(OFFSET, Long.toString(nextCopyOffset() + unsettled.size()))
            .build();
    // The producer stores the messages that follow a refused one. They would have wrong offsets,
    // so a message that the broker may refuse travels alone.
    boolean alone = !isSafe(message);
    settle(alone ? 0 : MAX_UNSETTLED);
    try {
      unsettled.add(new Sent(nextOffset, producer.send(message)));
      if (alone) {
        settle(0);
      }
    } catch (RequestRejected e) {
      if (!BAD_MESSAGE.contains(e.code())) {
        throw e;
      }
      unsettled.removeIf(sent -> sent.sourceOffset() == nextOffset);
      skipOrStop(Kind.REFUSED, e);
    }
  }

  private static boolean isSafe(OutgoingMessage message) {
    var words = new ArrayList<>(message.keys());
    words.addAll(message.properties().keySet());
    words.add(message.tag());
    words.add(message.messageGroup());
    if (message.properties().size() > SAFE_PROPERTIES
        || message.tag().contains("|")
        || words.stream().anyMatch(word -> !word.isEmpty() && word.isBlank())) {
      return false;
    }
    words.addAll(message.properties().values());
    String text = String.join("", words);
    return text.getBytes(StandardCharsets.UTF_8).length <= SAFE_PROPERTIES_BYTES
        && text.chars().noneMatch(Character::isISOControl);
  }

  private void skipOrStop(Kind kind, Exception why) throws IOException {
    if (!report.skips(kind)) {
      settle(0);
      throw new IOException(
          "the message at %s is %s: %s; --skip %s continues without such messages"
              .formatted(origin(), kind, why.getMessage(), kind),
          why);
    }
    report.omitted(new Omission(kind, 1, place(), why.getMessage()));
    skipped++;
  }

  /** Checks the receipts that have arrived, and waits until at most {@code keep} are missing. */
  private void settle(int keep) throws IOException {
    while (unsettled.size() > keep
        || (!unsettled.isEmpty() && unsettled.peek().receipt().isDone())) {
      long offset;
      try {
        offset = unsettled.element().receipt().join().offset();
      } catch (CompletionException e) {
        throw e.getCause() instanceof KeelException failure ? failure : e;
      }
      unsettled.remove();
      if (offset != nextCopyOffset()) {
        throw new IOException(
            "a copy got offset %d in queue %d, expected %d: an import needs the topic for itself; delete it to begin again"
                .formatted(offset, target.getQueue(), nextCopyOffset()));
      }
      copied++;
      report.copied();
    }
  }

  private long nextCopyOffset() {
    return target.getEndOffset() + copied;
  }

  private String origin() {
    return from.name() + "@" + nextOffset;
  }

  private String place() {
    return "topic " + from.topic() + ", " + origin();
  }
}
