package io.keelmq.broker.archive;

import io.keelmq.common.ConfigurationException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Where the credentials for S3 come from. The operator names one source, and the broker tries no
 * other. A chain of sources would end at a cloud's metadata address. Immutable.
 */
sealed interface S3Identity {
  /** From a file or the environment. */
  record Keys(Supplier<S3Keys> current) implements S3Identity {}

  /**
   * The role of a pod's service account, for whose token STS gives credentials.
   *
   * @param region of STS, if the platform names one
   */
  record WebIdentity(String roleArn, Path tokenFile, Optional<String> region)
      implements S3Identity {}

  /** The role of an ECS task, or of EKS Pod Identity. */
  record Container() implements S3Identity {}

  /** The instance profile of a machine. */
  record Instance() implements S3Identity {}

  /**
   * @param role a value of {@code archive.s3.role}
   * @throws ConfigurationException if the platform has not given this process such a role
   */
  static S3Identity ofRole(String role, Map<String, String> environment) {
    return switch (role) {
      case "web-identity" ->
          new WebIdentity(
              required(role, environment, "AWS_ROLE_ARN"),
              Path.of(required(role, environment, "AWS_WEB_IDENTITY_TOKEN_FILE")),
              first(environment, "AWS_REGION"));
      case "container" -> {
        required(
            role,
            environment,
            "AWS_CONTAINER_CREDENTIALS_FULL_URI",
            "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
        yield new Container();
      }
      case "instance" -> new Instance();
      default -> throw new IllegalArgumentException(role + " is not a kind of role");
    };
  }

  private static String required(String role, Map<String, String> environment, String... names) {
    return first(environment, names)
        .orElseThrow(() ->
            new ConfigurationException(
                "%s=%s: expected %s in the environment: give the pod or task a role, and start it again"
                    .formatted(ArchiveOptions.ROLE, role, String.join(" or ", names))));
  }

  private static Optional<String> first(Map<String, String> environment, String... names) {
    return Stream.of(names)
        .map(name -> environment.getOrDefault(name, "").strip())
        .filter(value -> !value.isEmpty())
        .findFirst();
  }
}
