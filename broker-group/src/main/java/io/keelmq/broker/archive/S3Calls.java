package io.keelmq.broker.archive;

import com.google.common.base.Throwables;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.awscore.client.builder.AwsClientBuilder;
import software.amazon.awssdk.awscore.client.builder.AwsSyncClientBuilder;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkServiceException;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Calls to a bucket through the SDK: their time limits, retries and errors. Thread-safe. */
final class S3Calls implements AutoCloseable {
  static final int MAX_ATTEMPTS = 3;

  /** A transfer gets the time of an attempt once more for so many bytes. */
  private static final int BYTES_PER_ATTEMPT_TIME = 5 << 20;

  private final S3Bucket bucket;
  private final Duration attemptTime;
  private final S3Client client;

  private S3Calls(S3Bucket bucket, Duration attemptTime, S3Client client) {
    this.bucket = bucket;
    this.attemptTime = attemptTime;
    this.client = client;
  }

  static S3Calls open(S3Bucket bucket, Duration attemptTime) {
    S3Client client =
        configured(S3Client.builder(), bucket.region(), attemptTime)
            .endpointOverride(bucket.endpoint())
            .credentialsProvider(S3Credentials.open(bucket, attemptTime))
            .forcePathStyle(bucket.isPathStyle())
            // Other stores reject the SDK's own checksums, and the encoding that carries them.
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
            .build();
    return new S3Calls(bucket, attemptTime, client);
  }

  /**
   * For whatever is not set here, the SDK would search the machine's files, and ask the metadata
   * address of a cloud. The JDK's HTTP client is not used, because it cannot abort a write over
   * TLS.
   */
  static <B extends AwsClientBuilder<B, C> & AwsSyncClientBuilder<B, C>, C> B configured(
      B builder, String region, Duration attemptTime) {
    return builder
        .region(Region.of(region))
        .defaultsMode(DefaultsMode.STANDARD)
        .dualstackEnabled(false)
        .fipsEnabled(false)
        .httpClientBuilder(
            Apache5HttpClient.builder()
                .proxyConfiguration(
                    ProxyConfiguration.builder().useEnvironmentVariableValues(false).build())
                .connectionTimeout(attemptTime)
                .socketTimeout(attemptTime.multipliedBy(3)))
        .overrideConfiguration(all ->
            all.defaultProfileFile(ProfileFile.aggregator().build())
                .apiCallAttemptTimeout(attemptTime)
                .retryStrategy(
                    AwsRetryStrategy.standardRetryStrategy().toBuilder()
                        .maxAttempts(MAX_ATTEMPTS)
                        .build()));
  }

  S3Bucket bucket() {
    return bucket;
  }

  /**
   * @param verb what the call does to the object, for its error
   */
  <T> T call(String verb, String name, Function<S3Client, T> request) throws ArchiveException {
    try {
      return request.apply(client);
    } catch (RuntimeException e) {
      throw ArchiveException.unavailable(
          "cannot %s s3://%s/%s at %s: %s"
              .formatted(verb, bucket.name(), bucket.keyOf(name), bucket.endpoint(), reason(e)));
    }
  }

  /** A {@link #call} without a result. */
  void run(String verb, String name, Consumer<S3Client> request) throws ArchiveException {
    call(
        verb,
        name,
        s3 -> {
          request.accept(s3);
          return s3;
        });
  }

  /** The time limit of a request that moves so many bytes. */
  Consumer<AwsRequestOverrideConfiguration.Builder> timeFor(long bytes) {
    return request ->
        request.apiCallAttemptTimeout(
            attemptTime
                .multipliedBy(BYTES_PER_ATTEMPT_TIME + bytes)
                .dividedBy(BYTES_PER_ATTEMPT_TIME));
  }

  @Override
  public void close() {
    client.close();
  }

  static boolean hasCode(S3Exception refusal, String code) {
    return code.equals(refusal.awsErrorDetails().errorCode());
  }

  /** The text of a refusal may repeat the credentials, so only its code is kept. */
  static String reason(Throwable failure) {
    for (Throwable cause : Throwables.getCausalChain(failure)) {
      if (cause instanceof S3Credentials.Unobtainable) {
        return cause.getMessage();
      }
      if (cause instanceof SdkServiceException refusal) {
        String code =
            refusal instanceof AwsServiceException aws ? aws.awsErrorDetails().errorCode() : null;
        return "it answers %d %s"
            .formatted(refusal.statusCode(), Objects.toString(code, ""))
            .strip();
      }
    }
    return Throwables.getRootCause(failure).toString();
  }
}
