package io.keelmq.chaos.archive;

import io.keelmq.local.Distribution;
import io.keelmq.local.Sandbox;
import io.keelmq.sdk.Processes;
import io.keelmq.testing.MissingTools;
import io.keelmq.testing.Tools;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a store asks the source of credentials that {@code archive.s3.role} names, and no other.
 * Method: {@link RolesRun} has the variables of all three platforms at once. They point to its own
 * stand-in, in a namespace that has only loopback.
 */
@Tag("system")
@ExtendWith(MissingTools.class)
class RolesTest {
  @TempDir Path folder;

  @Test
  void usesOnlyTheRoleThatIsSet() throws Exception {
    Optional<String> obstacle = Sandbox.obstacle();
    Tools.require(obstacle.isEmpty(), "root with iproute2 and nftables: " + obstacle.orElse(""));
    String token = Files.writeString(folder.resolve("token"), RolesRun.TOKEN).toString();

    Processes.run(
        folder,
        Map.of(
            "AWS_ENDPOINT_URL_STS",
            RolesRun.URL,
            "AWS_ROLE_ARN",
            "arn:aws:iam::123456789012:role/keelmq",
            "AWS_WEB_IDENTITY_TOKEN_FILE",
            token,
            "AWS_CONTAINER_CREDENTIALS_FULL_URI",
            RolesRun.URL + "/container",
            "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE",
            token,
            "AWS_EC2_METADATA_SERVICE_ENDPOINT",
            RolesRun.URL),
        folder.resolve("run.log"),
        Duration.ofMinutes(3),
        // No variable of this machine may name another source, or switch one off.
        List.of(
            "env",
            "--unset=AWS_ACCESS_KEY_ID",
            "--unset=AWS_CONTAINER_AUTHORIZATION_TOKEN",
            "--unset=AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
            "--unset=AWS_EC2_METADATA_DISABLED",
            "--unset=AWS_IGNORE_CONFIGURED_ENDPOINT_URLS",
            Distribution.jdk("java"),
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            RolesRun.class.getName()));
  }
}
