package io.keelmq.broker.archive;

import com.google.common.io.ByteStreams;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Objects in a bucket of S3 or a compatible store. Thread-safe. */
final class S3Store implements ObjectStore {
  private static final Duration ATTEMPT_TIME = Duration.ofSeconds(10);
  private static final int RANGE_NOT_SATISFIABLE = 416;
  private static final Pattern CONTENT_RANGE = Pattern.compile("bytes (\\d+)-\\d+/(\\d+)");

  /**
   * The answer to a request for a range.
   *
   * @param content empty if the object ends before the end of the range
   * @param objectBytes 0 if it ends before the beginning, and the store does not say where
   */
  @SuppressWarnings("ArrayRecordComponent")
  private record Range(byte[] content, long objectBytes) {}

  private final S3Calls calls;
  private final S3Bucket bucket;
  private final UnfinishedUploads unfinished;

  private S3Store(S3Calls calls) {
    this.calls = calls;
    this.bucket = calls.bucket();
    this.unfinished = new UnfinishedUploads(calls);
  }

  static ObjectStore open(S3Bucket bucket) {
    return open(bucket, ATTEMPT_TIME);
  }

  static ObjectStore open(S3Bucket bucket, Duration attemptTime) {
    return new S3Store(S3Calls.open(bucket, attemptTime));
  }

  @Override
  public Upload upload(String name) {
    return new S3Upload(calls, unfinished, name);
  }

  /** The answer to HEAD has no error code, so a missing bucket would look like a missing object. */
  @Override
  public long size(String name) throws ArchiveException {
    return fetch(name, 0, 1).objectBytes();
  }

  @Override
  public byte[] get(String name, long position, int bytes) throws ArchiveException {
    byte[] found = fetch(name, position, bytes).content();
    if (found.length < bytes) {
      throw ArchiveException.damaged(name, "it ends before byte " + (position + bytes));
    }
    return found;
  }

  @Override
  public List<String> list(String folder, String after) throws ArchiveException {
    var request =
        ListObjectsV2Request.builder()
            .bucket(bucket.name())
            .prefix(bucket.keyOf(folder) + "/")
            .delimiter("/")
            .maxKeys(MAX_LISTED)
            .startAfter(after.isEmpty() ? null : bucket.keyOf(after))
            .build();
    List<String> objects =
        calls.call(
            "list",
            folder,
            s3 ->
                s3.listObjectsV2Paginator(request).contents().stream()
                    .map(object -> bucket.objectOf(object.key()))
                    .filter(ObjectNames::isValid)
                    .limit(MAX_LISTED)
                    .toList());
    return Stream.concat(objects.stream(), unfinished.namesIn(folder).stream())
        .filter(name -> ObjectNames.isValid(name) && name.compareTo(after) > 0)
        .sorted()
        .distinct()
        .limit(MAX_LISTED)
        .toList();
  }

  @Override
  public void delete(String name) throws ArchiveException {
    String key = bucket.keyOf(name);
    if (unfinished.delete(name)) {
      return;
    }
    calls.run(
        "delete",
        name,
        s3 -> {
          try {
            s3.deleteObject(delete -> delete.bucket(bucket.name()).key(key));
          } catch (S3Exception e) {
            if (!S3Calls.hasCode(e, "NoSuchKey")) {
              throw e;
            }
          }
        });
  }

  @Override
  public void close() {
    calls.close();
  }

  private Range fetch(String name, long position, int bytes) throws ArchiveException {
    var request =
        GetObjectRequest.builder()
            .bucket(bucket.name())
            .key(bucket.keyOf(name))
            .range("bytes=" + position + "-" + (position + bytes - 1))
            .overrideConfiguration(calls.timeFor(bytes))
            .build();
    Optional<Range> range =
        calls.call(
            "read",
            name,
            s3 -> {
              try {
                return Optional.of(
                    s3.getObject(request, (answer, body) -> read(answer, body, position, bytes)));
              } catch (S3Exception e) {
                if (S3Calls.hasCode(e, "NoSuchKey")) {
                  return Optional.empty();
                }
                if (e.statusCode() == RANGE_NOT_SATISFIABLE) {
                  return Optional.of(new Range(new byte[0], 0));
                }
                throw e;
              }
            });
    return range.orElseThrow(() -> ArchiveException.missing(name));
  }

  /**
   * Only the store's own word makes an object too short: not a connection that breaks, nor the page
   * of a proxy. Alibaba's OSS answers a range that passes the end with the whole object.
   */
  private static Range read(
      GetObjectResponse answer, AbortableInputStream body, long position, int bytes) {
    Matcher range = CONTENT_RANGE.matcher(Objects.toString(answer.contentRange(), ""));
    boolean isRange = range.matches();
    if (isRange || isWholeObject(answer)) {
      long first = isRange ? Long.parseLong(range.group(1)) : 0;
      long objectBytes = isRange ? Long.parseLong(range.group(2)) : answer.contentLength();
      if (objectBytes < position + bytes) {
        body.abort();
        return new Range(new byte[0], objectBytes);
      }
      if (first == position) {
        return new Range(exactly(body, bytes), objectBytes);
      }
    }
    body.abort();
    throw new IllegalStateException(
        "the answer has the range %s, expected one from byte %d"
            .formatted(answer.contentRange(), position));
  }

  private static boolean isWholeObject(GetObjectResponse answer) {
    return answer.contentRange() == null
        && answer.contentLength() != null
        && answer.eTag() != null
        && !Objects.toString(answer.contentType(), "").startsWith("text/");
  }

  private static byte[] exactly(AbortableInputStream body, int bytes) {
    try {
      var found = new byte[bytes];
      ByteStreams.readFully(body, found);
      // Closing the stream would download the rest.
      if (body.read() >= 0) {
        body.abort();
      }
      return found;
    } catch (IOException e) {
      throw RetryableException.create("the connection ended inside the answer", e);
    }
  }
}
