package io.keelmq.broker.archive;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.auth.StsWebIdentityTokenFileCredentialsProvider;
import software.amazon.awssdk.utils.SdkAutoCloseable;

/**
 * The credentials of an {@link S3Identity}. Those of a role come from the SDK's provider, which
 * renews them before they expire. The client that uses them closes them. Thread-safe.
 *
 * @param source for errors, which must not blame the store
 */
record S3Credentials(String source, AwsCredentialsProvider provider, List<SdkAutoCloseable> owned)
    implements AwsCredentialsProvider, SdkAutoCloseable {

  /** Its message shows no secret. */
  static final class Unobtainable extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Unobtainable(String source, RuntimeException failure) {
      super(source + " gives no credentials: " + S3Calls.reason(failure));
    }
  }

  /** Makes no connection. */
  static S3Credentials open(S3Bucket bucket, Duration attemptTime) {
    return switch (bucket.identity()) {
      case S3Identity.Keys(var current) ->
          new S3Credentials("the file", () -> of(current.get()), List.of());
      case S3Identity.WebIdentity(var roleArn, var tokenFile, var region) -> {
        StsClient sts =
            S3Calls.configured(StsClient.builder(), region.orElse(bucket.region()), attemptTime)
                .credentialsProvider(AnonymousCredentialsProvider.create())
                .build();
        var provider =
            StsWebIdentityTokenFileCredentialsProvider.builder()
                .stsClient(sts)
                .roleArn(roleArn)
                .webIdentityTokenFile(tokenFile)
                .build();
        yield new S3Credentials("STS", provider, List.of(provider, sts));
      }
      case S3Identity.Container _ -> {
        var provider = ContainerCredentialsProvider.create();
        yield new S3Credentials("the container's agent", provider, List.of(provider));
      }
      case S3Identity.Instance _ -> {
        var provider =
            InstanceProfileCredentialsProvider.builder()
                .profileFile(ProfileFile.aggregator().build())
                .build();
        yield new S3Credentials("the machine's metadata service", provider, List.of(provider));
      }
    };
  }

  @Override
  public AwsCredentials resolveCredentials() {
    try {
      return provider.resolveCredentials();
    } catch (RuntimeException e) {
      throw new Unobtainable(source, e);
    }
  }

  /** The store has rejected these credentials. */
  @Override
  public CompletableFuture<Void> invalidate(AwsCredentialsIdentity rejected) {
    return provider.invalidate(rejected);
  }

  @Override
  public void close() {
    owned.forEach(SdkAutoCloseable::close);
  }

  private static AwsCredentials of(S3Keys keys) {
    return keys.sessionToken().isPresent()
        ? AwsSessionCredentials.create(keys.id(), keys.secret(), keys.sessionToken().get())
        : AwsBasicCredentials.create(keys.id(), keys.secret());
  }
}
