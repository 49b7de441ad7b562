package io.keelmq.broker.replica.archive;

import io.keelmq.broker.archive.ArchiveException;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.v1.log.OwnerToken;
import io.keelmq.v1.log.StoreRecord;
import io.keelmq.v1.log.StoreRecordOrBuilder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether this cluster is the only one that uses the group's folder, and so may delete
 * objects there.
 *
 * <p>A cluster that starts from copies of data folders has the id, the rows and the marker of its
 * source. Suppose that it deletes a topic, or merely finds the objects that the source has added
 * since the copy. It would delete objects that the source needs.
 *
 * <p>So the leader keeps changing a token: first in the rows, and then in the store. Before each
 * change it reads the token in the store. One that its own rows do not know comes from another
 * cluster. The folder is then <i>contested</i>, and nothing is deleted until an operator claims it.
 * The tokens go on changing, so the other cluster notices too. A replica deletes only after several
 * changes of its own, which have given a running source the time to write one.
 *
 * <p>Below the feature level of the tokens, the cluster counts as the only one. Thread-safe: the
 * lock orders the changes of the archiver and an operator's claim, and is held during both.
 */
final class Ownership {

  private static final Logger LOG = LoggerFactory.getLogger(Ownership.class);

  static final int CHANGES_BEFORE_DELETION = 4;

  private static final Duration LONGEST_INTERVAL = Duration.ofMinutes(10);

  private static final Pattern TOKEN = Pattern.compile("(\\p{XDigit}{16}) (\\p{XDigit}{16})\n");
  private static final int TOKEN_BYTES = 34;

  private final Group group;
  private final StoreMarker marker;
  private final long writer = ThreadLocalRandom.current().nextLong();

  /** Counts up to {@link #CHANGES_BEFORE_DELETION}. */
  private int changes;

  private long changedNanos;

  Ownership(Group group, StoreMarker marker) {
    this.group = group;
    this.marker = marker;
  }

  /** A step of the leader. It changes the token if that is due. */
  synchronized void step() throws ArchiveException {
    if (!group.provesStore() || !marker.isSettled()) {
      return;
    }
    long sinceMillis = TimeUnit.NANOSECONDS.toMillis(nanoTime() - changedNanos);
    if (changes == 0 || sinceMillis >= intervalMillis()) {
      look();
      change();
    }
  }

  /** What the last looks have shown. It makes no request. */
  synchronized boolean seemsSole() {
    return !group.provesStore()
        || (changes == CHANGES_BEFORE_DELETION && !group.storeRecord().getContested());
  }

  /**
   * Looks at the store once more. Call it after the decision to delete, and before the deletion.
   */
  synchronized boolean isSole() throws ArchiveException {
    if (group.provesStore() && seemsSole()) {
      look();
    }
    return seemsSole();
  }

  /**
   * An operator has decided. If the other cluster still runs, its next token contests the folder
   * again.
   */
  synchronized void claim() throws ArchiveException {
    changes = 0;
    change();
    group.changeStore(store -> store.setContested(false));
  }

  private void look() throws ArchiveException {
    marker.require();
    // The rows are read after the store, so they have every token that an earlier leader wrote. If
    // another one leads by then, the proposal fails.
    Optional<String> token = read();
    if (token.isEmpty()
        || group.storeRecord().getContested()
        || isKnown(token.get(), group.storeRecord())) {
      return;
    }
    group.changeStore(
        store -> store.setContested(!isKnown(token.get(), store) || store.getContested()));
    LOG.error(
        "another cluster with this cluster's id writes to {}/{}, so nothing is deleted there: stop the copy or give it a store of its own, and run `keelmq archive claim`",
        group.access().options.url(),
        group.folder().path());
  }

  private Optional<String> read() throws ArchiveException {
    try {
      return Optional.of(
          new String(
              group.store().get(group.folder().tokenName(), 0, TOKEN_BYTES),
              StandardCharsets.US_ASCII));
    } catch (ArchiveException e) {
      return switch (e.kind()) {
        case MISSING -> Optional.empty();
        case DAMAGED -> Optional.of("");
        case UNAVAILABLE -> throw e;
      };
    }
  }

  /** An old token is known too: a write can arrive late, and a copy of the store takes days. */
  private static boolean isKnown(String token, StoreRecordOrBuilder store) {
    Matcher parts = TOKEN.matcher(token);
    return parts.matches()
        && store.getTokensList().stream()
            .anyMatch(last ->
                last.getWriter() == HexFormat.fromHexDigitsToLong(parts.group(1))
                    && last.getSequence() >= HexFormat.fromHexDigitsToLong(parts.group(2)));
  }

  private void change() throws ArchiveException {
    long intervalMillis = intervalMillis();
    StoreRecord recorded =
        group.changeStore(store -> withNextToken(store).setTokenMillis(intervalMillis));
    String token =
        "%016x %016x\n".formatted(writer, recorded.getTokensList().getLast().getSequence());
    group.store().put(group.folder().tokenName(), token.getBytes(StandardCharsets.US_ASCII));
    changes = Math.min(changes + 1, CHANGES_BEFORE_DELETION);
    changedNanos = nanoTime();
  }

  private StoreRecord.Builder withNextToken(StoreRecord.Builder store) {
    List<OwnerToken> all = store.getTokensList();
    long sequence = all.isEmpty() ? 1 : all.getLast().getSequence() + 1;
    List<OwnerToken> others = all.stream().filter(token -> token.getWriter() != writer).toList();
    return store
        .clearTokens()
        .addAllTokens(
            others.subList(Math.max(0, others.size() + 1 - Limits.MAX_OWNER_TOKENS), others.size()))
        .addTokens(OwnerToken.newBuilder().setWriter(writer).setSequence(sequence));
  }

  /** A copy may have a shorter grace time than its source, so it begins at the source's pace. */
  private long intervalMillis() {
    long own =
        Math.min(
            LONGEST_INTERVAL.toMillis(),
            group.access().options.grace().toMillis() / CHANGES_BEFORE_DELETION);
    return changes == CHANGES_BEFORE_DELETION
        ? own
        : Math.max(own, group.storeRecord().getTokenMillis());
  }

  private long nanoTime() {
    return group.access().scheduler.nanoTime();
  }
}
