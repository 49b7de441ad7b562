package io.keelmq.failpoint;

import java.util.Optional;

/**
 * The named points at which a test can end the process. Each comment describes the state on disk at
 * that point; a replica's guarantees must hold in every one of them.
 *
 * <p>{@code -Dkeelmq.failpoint=ROLL_FORCED:3} ends the process at the third hit of that failpoint:
 * the process writes {@code FAILPOINT ROLL_FORCED hit 3} to standard error and halts with {@link
 * #EXIT_CODE}. Without the property, the JIT compiler reduces {@link #hit} to an empty method.
 *
 * <p>A new failpoint needs a constant here, a call of {@code hit()}, and a rig of {@code
 * FailpointRounds} that reaches it: tests fail until all three exist.
 */
public enum Failpoint {
  // ---- append

  /** No part of the batch has been written. */
  APPEND_BEGUN,
  /** The first part of a batch that is larger than the staging buffer is written, not forced. */
  APPEND_PARTLY_WRITTEN,
  /** The whole batch is written, not forced. */
  APPEND_WRITTEN,
  /** The batch is durable; the caller has not been notified. */
  APPEND_FORCED,

  // ---- roll and seal

  /** The full segment is written, not forced; the next one does not exist. */
  ROLL_FLUSHED,
  /** The full segment is durable and has no sidecar. */
  ROLL_FORCED,
  /** The sidecar has a temporary name and is not forced. */
  SEAL_WRITTEN,
  /** The sidecar is durable under a temporary name. */
  SEAL_FORCED,
  /** The sidecar has its final name, which is not durable. */
  SEAL_RENAMED,
  /** The sidecar is durable under its final name; no segment follows. */
  SEAL_PUBLISHED,
  /** The next segment's header has a temporary name and is not forced. */
  SEGMENT_WRITTEN,
  /** The next segment's header is durable under a temporary name. */
  SEGMENT_FORCED,
  /** The next segment has its final name, which is not durable. */
  SEGMENT_RENAMED,
  /** The next segment is durable under its final name, and empty. */
  SEGMENT_PUBLISHED,

  // ---- the log's bounds, first.meta

  /** The new bounds have a temporary name and are not forced. */
  BOUNDS_WRITTEN,
  /** The new bounds are durable under a temporary name. */
  BOUNDS_FORCED,
  /** The new bounds have their final name, which is not durable. */
  BOUNDS_RENAMED,
  /** The new bounds are durable; the change that they announce has not begun. */
  BOUNDS_PUBLISHED,

  // ---- truncate

  /** The durable floor is lowered; all entries still exist. */
  TRUNCATE_FLOOR_LOWERED,
  /** One segment after the new end of the log is deleted; others may still exist. */
  TRUNCATE_SEGMENT_GONE,
  /** The active segment is truncated, not durably. */
  TRUNCATE_CUT,
  /** The active segment is durably truncated; the caller has not been notified. */
  TRUNCATE_CUT_FORCED,
  /** The copy of a sealed segment's kept part has a temporary name and is not forced. */
  TRUNCATE_COPY_WRITTEN,
  /** The copy is durable under a temporary name; segment and sidecar are unchanged. */
  TRUNCATE_COPY_FORCED,
  /** The sealed segment's sidecar is deleted, not durably. */
  TRUNCATE_SIDECAR_DELETED,
  /** The sealed segment's sidecar is durably deleted. */
  TRUNCATE_SIDECAR_GONE,
  /** The copy has replaced the segment, not durably. */
  TRUNCATE_COPY_RENAMED,
  /** The copy has durably replaced the segment. */
  TRUNCATE_COPY_PUBLISHED,
  /** The log is durable; its logical first index has not moved yet. */
  PREFIX_FORCED,
  /** The logical first index has moved; the segments before it still exist. */
  PREFIX_MOVED,
  /** A segment's file is deleted, its sidecar is not; the deletion is not durable. */
  DELETE_SEGMENT,
  /** Segment and sidecar are deleted, not durably. */
  DELETE_SIDECAR,

  // ---- reset

  /** The old log; the reset has changed nothing. */
  RESET_BEGUN,
  /** The bounds say that a reset has begun; all segments exist. */
  RESET_ANNOUNCED,
  /** The bounds say that a reset has begun; the newest segments are deleted. */
  RESET_SEGMENT_GONE,
  /** The bounds say that a reset has begun; no segment exists. */
  RESET_SEGMENTS_GONE,
  /** The log is empty and the reset complete; the caller has not been notified. */
  RESET_DONE,

  // ---- snapshot: the log's part

  /** A segment is linked into the snapshot's folder; its sidecar is not. */
  SNAPSHOT_SEGMENT_LINKED,

  // ---- adopt

  /** The snapshot's segments are checked; the old log is unchanged. */
  ADOPT_CHECKED,
  /** The log's folder contains a hard link that only tests whether links work. */
  ADOPT_PROBED,
  /** The bounds say that an adoption has begun; the old segments exist. */
  ADOPT_ANNOUNCED,
  /** The bounds say that an adoption has begun; some old segments are deleted, not durably. */
  ADOPT_SEGMENT_DELETED,
  /** The bounds say that an adoption has begun; no segment exists. */
  ADOPT_SEGMENTS_GONE,
  /** A file of the snapshot is linked into the log's folder; its name is not durable. */
  ADOPT_LINKED,
  /** The copy of the snapshot's last segment has a temporary name and is not forced. */
  ADOPT_TAIL_WRITTEN,
  /** The copy of the snapshot's last segment is durable under a temporary name. */
  ADOPT_TAIL_FORCED,
  /** The copy has its final name, which is not durable. */
  ADOPT_TAIL_RENAMED,
  /** All files of the snapshot are durably installed; the bounds still say ADOPTING. */
  ADOPT_FILES_IN,
  /** The log is replaced by the snapshot's; the caller has not been notified. */
  ADOPT_DONE,

  // ---- trim

  /** The oldest index that rows need is known; nothing is deleted. */
  TRIM_DECIDED,
  /** The oldest segment is about to be deleted. */
  TRIM_BEGUN,
  /** The oldest segment is durably deleted; others that may be deleted still exist. */
  TRIM_SEGMENT_GONE,

  // ---- recovery of the log

  /** The temporary files of a crashed process are removed. */
  RECOVERY_LEFTOVERS_GONE,
  /** A torn tail is truncated, not durably. */
  RECOVERY_TAIL_CUT,
  /** The records that are not proven durable are rewritten, not forced. */
  RECOVERY_REWRITTEN,
  /** The active segment is durable as found; the durable floor is the old one. */
  RECOVERY_FORCED,
  /** The segments of an interrupted reset or adoption are deleted; the bounds are unchanged. */
  RECOVERY_GIVEN_UP_GONE,
  /** A closing log has forced its entries; the durable floor is the old one. */
  CLOSE_FORCED,

  // ---- rows

  /** A new store is complete under a temporary name. */
  ROWS_CREATED,
  /** A batch of rows is in memory only. */
  ROWS_COMMITTED,
  /** A flush has begun and may have written any part. */
  ROWS_FLUSH_BEGUN,
  /** A flush has ended: the rows are durable. */
  ROWS_FLUSHED,
  /** The rows are durable; the checkpoint's folder does not exist. */
  CHECKPOINT_BEGUN,
  /** The checkpoint is complete, but not part of a snapshot yet. */
  CHECKPOINT_MADE,
  /** A file of a checkpoint is linked or copied into the new store's folder. */
  SWAP_FILE_PREPARED,
  /** The new store exists beside the old one, complete and durable. */
  SWAP_PREPARED,
  /** The old store is closed and renamed: no store has the final name. */
  SWAP_OLD_ASIDE,
  /** The new store has its final name, which is not durable. */
  SWAP_RENAMED,
  /** The new store is durable under its final name; the old one still exists. */
  SWAP_PUBLISHED,
  /** The old store is deleted. */
  SWAP_DONE,

  // ---- raft meta: term and vote

  /** A new vote has a temporary name and is not forced. */
  VOTE_WRITTEN,
  /** A new vote is durable under a temporary name. */
  VOTE_FORCED,
  /** A new vote has its final name, which is not durable. */
  VOTE_RENAMED,
  /** A new vote is durable; Raft has not been notified. */
  VOTE_PUBLISHED,

  // ---- incarnation: who a replica is

  /** A new identity has a temporary name and is not forced. */
  IDENTITY_WRITTEN,
  /** A new identity is durable under a temporary name. */
  IDENTITY_FORCED,
  /** A new identity has its final name, which is not durable. */
  IDENTITY_RENAMED,
  /** A new identity is durable; its copy is the old one. */
  IDENTITY_PUBLISHED,
  /** The leader has assigned an incarnation; the folder does not contain it. */
  INCARNATION_GIVEN,
  /** The folder contains the incarnation; Raft has not started with it. */
  INCARNATION_TAKEN,
  /** The quarantine folder exists and is empty. */
  ASIDE_FOLDER_MADE,
  /** The quarantine folder contains the former identity; the data folder is unchanged. */
  ASIDE_NAMED,
  /** The identity says that the folder is being emptied; all files are still there. */
  ASIDE_ANNOUNCED,
  /** The first entry of the data folder is moved to the quarantine folder, the others are not. */
  ASIDE_ENTRY_MOVED,
  /** All entries are moved; the identity still says that the folder is being emptied. */
  ASIDE_MOVED,

  // ---- snapshot: save and publish

  /** The unpublished snapshot contains the rows. */
  SNAPSHOT_ROWS_SAVED,
  /** The unpublished snapshot contains the rows and links to the log. */
  SNAPSHOT_LOG_LINKED,
  /** The unpublished snapshot is complete; its file names are not durable. */
  SNAPSHOT_FILES_WRITTEN,
  /** The unpublished snapshot is durable except for its listing. */
  SNAPSHOT_SAVED,
  /** The snapshot is published and has no seal. */
  SNAPSHOT_PUBLISHED,
  /** The listing's seal has a temporary name and is not forced. */
  SNAPSHOT_SEAL_WRITTEN,
  /** The listing's seal is durable under a temporary name. */
  SNAPSHOT_SEAL_FORCED,
  /** The listing's seal has its final name, which is not durable. */
  SNAPSHOT_SEAL_RENAMED,
  /** The snapshot is published and sealed; the caller has not been notified. */
  SNAPSHOT_SEALED,

  // ---- free disk space

  /** The queues that are too large are known; nothing is proposed. */
  QUEUE_TRIM_DECIDED,
  /** Queues have lost their oldest rows; the log still contains their messages. */
  QUEUES_TRIMMED,
  /** The bodies that must outlive their segments are read; no copy is proposed. */
  RELOCATION_DECIDED,
  /** A copy of the bodies has been proposed, and may be in any state. */
  RELOCATION_PROPOSED,
  /** The rows refer to the copy; the log contains the bodies twice. */
  RELOCATED,
  /**
   * Segments that no row needs are deleted but not counted; the last snapshot still contains them.
   */
  LOG_FREED,

  // ---- archive
  /** An upload has all bodies, and is not finished; the store may have parts of it. */
  ARCHIVE_WRITTEN,
  /** The store has the object, which is not verified. */
  ARCHIVE_UPLOADED,
  /** The object is verified; nothing is proposed. */
  ARCHIVE_VERIFIED,
  /** The rows list the object; the log still contains its bodies. */
  ARCHIVE_COMMITTED,
  /** The object is known to have this replica's bodies; no segment is deleted for it. */
  ARCHIVE_CHECKED,
  /** Objects that no row needs are retired; their grace time has begun. */
  ARCHIVE_RETIRED,
  /** Retired objects have left the rows; the store still has them. */
  ARCHIVE_FORGOTTEN,
  /** An object that the rows do not list is deleted; others may still exist. */
  ARCHIVE_DELETED,

  // ---- snapshot: download and load

  /**
   * The leader's listing is known; the unpublished folder contains the files of an earlier attempt.
   */
  DOWNLOAD_BEGUN,
  /** Some files of the snapshot are downloaded, verified and durable. */
  DOWNLOAD_FILE_HERE,
  /** All files are downloaded and durable; the folder still has a temporary name. */
  DOWNLOAD_COMPLETE,
  /** The downloaded snapshot is published; log and rows are the old ones. */
  DOWNLOAD_PUBLISHED,
  /** A published snapshot is about to be installed. */
  LOAD_BEGUN,
  /** All files of the snapshot are verified; log and rows are the old ones. */
  LOAD_CHECKED,
  /** The log is the snapshot's; the rows are the old ones. */
  LOAD_LOG_ADOPTED,
  /**
   * A note that the rows come from another replica is written, not forced; the rows are the old
   * ones.
   */
  INHERITED_WRITTEN,
  INHERITED_FORCED,
  INHERITED_RENAMED,
  INHERITED_PUBLISHED,
  /** Log and rows are the snapshot's; the caller has not been notified. */
  LOAD_ROWS_RESTORED;

  /** {@code NAME} or {@code NAME:hit}. */
  public static final String PROPERTY = "keelmq.failpoint";

  /**
   * The exit code of a process that ended at a failpoint; no JVM, signal or program of ours uses
   * it.
   */
  public static final int EXIT_CODE = 86;

  private static final Optional<Armed> ARMED = Armed.parse(armed());

  /** A constant for the JIT compiler, which removes the body of {@link #hit} if it is false. */
  private static final boolean ON = ARMED.isPresent();

  /** Ends the process here, if this failpoint is armed. */
  public void hit() {
    if (ON) {
      ARMED.orElseThrow().reached(this);
    }
  }

  /** The failpoint that this process was started with, as given in the property. */
  public static Optional<String> armed() {
    return Optional.ofNullable(System.getProperty(PROPERTY));
  }

  /** The line that a process writes before it exits. */
  public static String line(Failpoint failpoint, long hit) {
    return "FAILPOINT " + failpoint + " hit " + hit;
  }
}
