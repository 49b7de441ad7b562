package io.keelmq.broker.archive;

import com.google.common.base.Throwables;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Objects in a bucket of S3 or a compatible store. Only this class uses the SDK. Thread-safe. */
final class S3Store implements ObjectStore {
  static final int MAX_ATTEMPTS = 3;

  private static final Duration ATTEMPT_TIME = Duration.ofSeconds(10);

  /** A transfer gets more time for its size. */
  private static final int LEAST_BYTES_PER_SECOND = 512 << 10;

  private static final int RANGE_NOT_SATISFIABLE = 416;

  private final S3Bucket bucket;
  private final Duration attemptTime;
  private final S3Client client;

  private S3Store(S3Bucket bucket, Duration attemptTime, S3Client client) {
    this.bucket = bucket;
    this.attemptTime = attemptTime;
    this.client = client;
  }

  static ObjectStore open(S3Bucket bucket) {
    return open(bucket, ATTEMPT_TIME);
  }

  /**
   * For whatever is not set here, the SDK would search the machine's files, and ask the metadata
   * address of a cloud.
   */
  static ObjectStore open(S3Bucket bucket, Duration attemptTime) {
    S3Client client =
        S3Client.builder()
            .endpointOverride(bucket.endpoint())
            .region(Region.of(bucket.region()))
            .credentialsProvider(() -> credentials(bucket.keys().get()))
            .defaultsMode(DefaultsMode.STANDARD)
            .dualstackEnabled(false)
            .fipsEnabled(false)
            .forcePathStyle(bucket.isPathStyle())
            // Other stores reject the SDK's own checksums, and the encoding that carries them.
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
            .httpClientBuilder(
                UrlConnectionHttpClient.builder()
                    .proxyConfiguration(proxy -> proxy.useEnvironmentVariablesValues(false))
                    .connectionTimeout(attemptTime)
                    .socketTimeout(attemptTime.multipliedBy(3)))
            .overrideConfiguration(all ->
                all.defaultProfileFile(ProfileFile.aggregator().build())
                    .apiCallAttemptTimeout(attemptTime)
                    .retryStrategy(
                        AwsRetryStrategy.standardRetryStrategy().toBuilder()
                            .maxAttempts(MAX_ATTEMPTS)
                            .build()))
            .build();
    return new S3Store(bucket, attemptTime, client);
  }

  @Override
  public Upload upload(String name) {
    String key = key(name);
    var content = new ByteArrayOutputStream();
    return new Upload() {
      @Override
      public void write(byte[] bytes) {
        content.writeBytes(bytes);
      }

      @Override
      public void finish() throws ArchiveException {
        try {
          client.putObject(
              put ->
                  put.bucket(bucket.name())
                      .key(key)
                      .overrideConfiguration(
                          call -> call.apiCallAttemptTimeout(timeFor(content.size()))),
              RequestBody.fromBytes(content.toByteArray()));
        } catch (RuntimeException e) {
          throw failed("write", name, e);
        }
      }

      @Override
      public void close() {}
    };
  }

  /** The answer to HEAD has no error code, so it shows no difference between key and bucket. */
  @Override
  public long size(String name) throws ArchiveException {
    String key = key(name);
    try {
      return client.headObject(head -> head.bucket(bucket.name()).key(key)).contentLength();
    } catch (RuntimeException e) {
      if (e instanceof S3Exception) {
        get(name, 0, 1);
      }
      throw failed("read", name, e);
    }
  }

  @Override
  public byte[] get(String name, long position, int bytes) throws ArchiveException {
    String key = key(name);
    String range = position + "-" + (position + bytes - 1);
    byte[] found = {};
    try {
      found =
          client.getObject(
              get ->
                  get.bucket(bucket.name())
                      .key(key)
                      .range("bytes=" + range)
                      .overrideConfiguration(call -> call.apiCallAttemptTimeout(timeFor(bytes))),
              (response, body) -> range(response, body, position, bytes));
    } catch (RuntimeException e) {
      if (hasCode(e, "NoSuchKey")) {
        throw ArchiveException.missing(name);
      }
      if (!(e instanceof S3Exception refusal && refusal.statusCode() == RANGE_NOT_SATISFIABLE)) {
        throw failed("read", name, e);
      }
    }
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
            .prefix(key(folder) + "/")
            .delimiter("/")
            .maxKeys(MAX_LISTED)
            .startAfter(after.isEmpty() ? null : key(after))
            .build();
    try {
      return client.listObjectsV2Paginator(request).contents().stream()
          .map(object -> object.key().substring(bucket.prefix().length()))
          .filter(ObjectNames::isValid)
          .limit(MAX_LISTED)
          .toList();
    } catch (RuntimeException e) {
      throw failed("list", folder, e);
    }
  }

  @Override
  public void delete(String name) throws ArchiveException {
    String key = key(name);
    try {
      client.deleteObject(delete -> delete.bucket(bucket.name()).key(key));
    } catch (RuntimeException e) {
      if (!hasCode(e, "NoSuchKey")) {
        throw failed("delete", name, e);
      }
    }
  }

  @Override
  public void close() {
    client.close();
  }

  /** A connection that breaks must not look like an object that is too short. */
  private static byte[] range(
      GetObjectResponse response, AbortableInputStream body, long position, int bytes)
      throws IOException {
    String range = response.contentRange();
    if (range == null || !range.startsWith("bytes " + position + "-")) {
      body.abort();
      throw new IllegalStateException(
          "the answer has the range %s, expected one from byte %d".formatted(range, position));
    }
    long last = Long.parseLong(range.substring(range.indexOf('-') + 1, range.indexOf('/')));
    var found = new byte[(int) Math.min(bytes, last - position + 1)];
    try {
      if (body.readNBytes(found, 0, found.length) < found.length) {
        throw new IOException("the connection ended inside the answer");
      }
    } catch (IOException e) {
      throw RetryableException.create(e.getMessage(), e);
    }
    return found;
  }

  private static AwsCredentials credentials(S3Keys keys) {
    return keys.sessionToken().isPresent()
        ? AwsSessionCredentials.create(keys.id(), keys.secret(), keys.sessionToken().get())
        : AwsBasicCredentials.create(keys.id(), keys.secret());
  }

  private Duration timeFor(long bytes) {
    return attemptTime.plusSeconds(bytes / LEAST_BYTES_PER_SECOND);
  }

  private String key(String name) {
    return bucket.prefix() + ObjectNames.checked(name);
  }

  private static boolean hasCode(RuntimeException failure, String code) {
    return failure instanceof S3Exception refusal
        && code.equals(refusal.awsErrorDetails().errorCode());
  }

  /** The text of a refusal may repeat the credentials, so only its code is kept. */
  private ArchiveException failed(String verb, String name, RuntimeException failure) {
    String why =
        failure instanceof S3Exception refusal
            ? "it answers %d %s"
                .formatted(
                    refusal.statusCode(),
                    Objects.toString(refusal.awsErrorDetails().errorCode(), ""))
                .strip()
            : Throwables.getRootCause(failure).toString();
    return ArchiveException.unavailable(
        "cannot %s s3://%s/%s at %s: %s"
            .formatted(verb, bucket.name(), key(name), bucket.endpoint(), why));
  }
}
