package io.keelmq.broker.archive;

import java.net.HttpURLConnection;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * The multipart uploads of a bucket. S3 keeps and bills their parts until they are aborted, and
 * does not list them as objects. Here they have the name of their object with a suffix, like the
 * unfinished files in a folder, so the same sweep deletes both.
 *
 * <p>Listing and aborting them needs rights of its own. The archive works without these, and a rule
 * of the bucket must then abort them. Thread-safe.
 */
final class UnfinishedUploads {
  private static final Logger LOG = LoggerFactory.getLogger(UnfinishedUploads.class);

  private final S3Calls calls;
  private final S3Bucket bucket;
  private final AtomicBoolean hasWarned = new AtomicBoolean();

  UnfinishedUploads(S3Calls calls) {
    this.calls = calls;
    this.bucket = calls.bucket();
  }

  /** Those of the store's first page. The others follow when these are deleted. */
  List<String> namesIn(String folder) throws ArchiveException {
    String prefix = bucket.keyOf(folder) + "/";
    return list(folder, prefix).stream()
        .map(MultipartUpload::key)
        .filter(key -> key.startsWith(prefix) && key.indexOf('/', prefix.length()) < 0)
        .map(key -> bucket.objectOf(key) + ObjectNames.UNFINISHED)
        .toList();
  }

  /** Aborts the uploads that are listed under this name. Returns whether there were any. */
  boolean delete(String listedName) throws ArchiveException {
    if (!listedName.endsWith(ObjectNames.UNFINISHED)) {
      return false;
    }
    String name = listedName.substring(0, listedName.lastIndexOf(ObjectNames.UNFINISHED));
    String key = bucket.keyOf(name);
    List<MultipartUpload> uploads =
        list(name, key).stream().filter(upload -> upload.key().equals(key)).toList();
    for (MultipartUpload upload : uploads) {
      abort(name, upload.uploadId());
    }
    return !uploads.isEmpty();
  }

  /** Aborts an upload, or leaves that to a later {@link #delete}. */
  void abandon(String name, String uploadId) {
    try {
      abort(name, uploadId);
    } catch (ArchiveException e) {
      LOG.debug("an unfinished upload stays: {}", e.getMessage());
    }
  }

  private List<MultipartUpload> list(String name, String prefix) throws ArchiveException {
    return calls.call(
        "list the uploads of",
        name,
        s3 -> {
          try {
            return s3.listMultipartUploads(list -> list.bucket(bucket.name()).prefix(prefix))
                .uploads();
          } catch (S3Exception e) {
            tolerate(e);
            return List.of();
          }
        });
  }

  private void abort(String name, String uploadId) throws ArchiveException {
    calls.run(
        "abort the upload of",
        name,
        s3 -> {
          try {
            s3.abortMultipartUpload(
                abort -> abort.bucket(bucket.name()).key(bucket.keyOf(name)).uploadId(uploadId));
          } catch (S3Exception e) {
            if (!S3Calls.hasCode(e, "NoSuchUpload")) {
              tolerate(e);
            }
          }
        });
  }

  /** Returns if the user or the store cannot make this call, so that no retry would help. */
  private void tolerate(S3Exception refusal) {
    boolean isPassing =
        refusal.isThrottlingException()
            || (refusal.statusCode() >= HttpURLConnection.HTTP_INTERNAL_ERROR
                && refusal.statusCode() != HttpURLConnection.HTTP_NOT_IMPLEMENTED);
    if (isPassing) {
      throw refusal;
    }
    if (!hasWarned.getAndSet(true)) {
      LOG.warn(
          "the broker cannot remove interrupted uploads from the bucket {}, because {}: allow"
              + " s3:ListBucketMultipartUploads and s3:AbortMultipartUpload, or give the bucket a"
              + " rule that aborts incomplete multipart uploads",
          bucket.name(),
          S3Calls.reason(refusal));
    }
  }
}
