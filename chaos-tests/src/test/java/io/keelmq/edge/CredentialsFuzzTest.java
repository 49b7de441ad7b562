package io.keelmq.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.common.ConfigurationException;
import io.keelmq.fuzz.Fuzz;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The users file, and the header with which clients sign their calls. */
class CredentialsFuzzTest {

  @Test
  void parsesOrRefusesTheAuthorizationHeader() {
    String rest = ", SignedHeaders=x-mq-date-time, Signature=" + "0aF9".repeat(10);

    Fuzz.of("MQv2-HMAC-SHA1 Credential=key" + rest, "MQv2-HMAC-SHA1 Credential=key/region/x" + rest)
        .refusing(IllegalArgumentException.class)
        .text(
            header -> {
              String accessKey = Authorization.accessKeyIn(header);
              assertEquals(accessKey, Authorization.parse(header).accessKey());
              return accessKey;
            });
  }

  @Test
  void readsOrRefusesTheUsersFile(@TempDir Path folder) {
    Fuzz.of("# users\nadmin=secret\n\napp = s3cr=t#1\r\n")
        .refusing(ConfigurationException.class)
        .inputs(400)
        .file(folder.resolve("users"), file -> Users.read(file).ofCluster().orElseThrow());
  }
}
