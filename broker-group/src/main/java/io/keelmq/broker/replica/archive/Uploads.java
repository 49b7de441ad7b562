package io.keelmq.broker.replica.archive;

import io.keelmq.broker.archive.ArchiveObject;
import io.keelmq.broker.archive.ObjectWriter;
import io.keelmq.broker.replica.retention.LiveBodies;
import io.keelmq.broker.replica.retention.SegmentStart;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.model.Timeline;
import io.keelmq.failpoint.Failpoint;
import io.keelmq.v1.log.ArchivedObject;
import io.keelmq.v1.log.ChangeArchive;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes objects, verifies them in the store, and commits them. Owned by the archiver's thread. */
record Uploads(Group group, StoreMarker marker, ArchiveChecks checks, Pace pace) {
  private static final Logger LOG = LoggerFactory.getLogger(Uploads.class);

  /** Takes the bodies of an object, by queue and offset. */
  interface Writer {
    void add(LiveBodies.Body body, ByteBuffer bytes) throws IOException;
  }

  /** Finds the body of each row in the range of an object. */
  interface Content {
    void writeTo(Writer writer) throws IOException;
  }

  /** Archives the oldest due segment, or seals one. Returns whether another one may be due. */
  boolean next(ObjectList list, DueSegments.Due due, Duration after) throws IOException {
    if (due.isActiveDue()) {
      group.apply(SegmentStart.COMMAND);
    }
    if (due.toIndex() == 0 || !keepRecentLocal(due.toIndex(), after)) {
      return false;
    }
    upload(list, list.endIndex(), due.toIndex(), ownBodies(list.endIndex(), due.toIndex()));
    return true;
  }

  /** Replaces an object by one in this group's folder that has only the live bodies. */
  void rewrite(ObjectList list, ArchivedObject object) throws IOException {
    replace(list, object, ownBodies(object.getFromIndex(), object.getToIndex()));
  }

  /** Like {@link #rewrite}, with bodies from elsewhere. */
  void replace(ObjectList list, ArchivedObject object, Content content) throws IOException {
    upload(list, object.getFromIndex(), object.getToIndex(), content);
  }

  /** The bodies as this replica reads them, from its log or from the archive. */
  private Content ownBodies(long fromIndex, long toIndex) {
    return writer -> {
      group.log().loadIntoPageCache(fromIndex, toIndex, _ -> pace.passed(0));
      group
          .bodies()
          .visit(fromIndex, toIndex, body -> writer.add(body, group.messages().await(body.run())));
    };
  }

  /**
   * Copies the pending messages, and those that have just become due, to the end of the log. Their
   * delivery must not wait for the store, and neither must the recent messages behind them.
   *
   * @return false if some may be left
   */
  private boolean keepRecentLocal(long toIndex, Duration after) {
    Timeline timeline = group.state().timeline();
    long nowMillis = group.host().logTimeMillis();
    return group
        .bodies()
        .relocate(
            toIndex,
            body ->
                body.run().source().isEmpty()
                    && (body.isPending()
                        || !timeline.isExpired(
                            body.run().timeMillis(), after.toMillis(), nowMillis)),
            group.host()::propose);
  }

  private void upload(ObjectList list, long fromIndex, long toIndex, Content content)
      throws IOException {
    marker.require();
    ArchivedObject object =
        store(group.folder().newName(list.version(), fromIndex), fromIndex, toIndex, content);
    Failpoint.ARCHIVE_UPLOADED.hit();
    Optional<String> problem = checks.problemOf(object, pace::passed);
    if (problem.isPresent()) {
      throw new IOException("an upload is not used, because " + problem.get());
    }
    Failpoint.ARCHIVE_VERIFIED.hit();
    group.change(list, ChangeArchive.newBuilder().setAdd(object));
    Failpoint.ARCHIVE_COMMITTED.hit();
    LOG.info(
        "archived entries, from_index={} to_index={} body_bytes={} stored_bytes={} object={}",
        fromIndex,
        toIndex,
        object.getBodyBytes(),
        object.getStoredBytes(),
        object.getName());
  }

  private ArchivedObject store(String name, long fromIndex, long toIndex, Content content)
      throws IOException {
    // A body that several rows share is visited for each, and counted once by the ledger.
    long liveBytes =
        group.bodies().stretches().stream()
            .filter(stretch -> stretch.highIndex() >= fromIndex && stretch.lowIndex() < toIndex)
            .mapToLong(LiveBodies.Stretch::bytes)
            .sum();
    var visitedBytes = new AtomicLong();
    group.requireLeadership();
    try (ObjectWriter writer = ObjectWriter.create(group.store(), name)) {
      content.writeTo((body, bytes) -> {
        group.requireLeadership();
        StoredRun run = body.run();
        writer.add(body.topicId(), body.queue(), run.address(), bytes);
        visitedBytes.addAndGet(run.storedBytes());
        pace.passed(run.storedBytes());
      });
      Failpoint.ARCHIVE_WRITTEN.hit();
      ArchiveObject written = writer.finish();
      return ArchivedObject.newBuilder()
          .setName(name)
          .setFromIndex(fromIndex)
          .setToIndex(toIndex)
          .setStoredBytes(written.bytes())
          .setBodyBytes(Math.min(liveBytes, visitedBytes.get()))
          .setFooterBytes(written.footerBytes())
          .setChecksum(written.checksum())
          .build();
    }
  }
}
