package io.keelmq.edge.guard;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.access.Need;
import io.keelmq.access.Rights;
import io.keelmq.access.SecretKeys;
import io.keelmq.common.ConfigurationException;
import io.keelmq.fuzz.Fuzz;
import io.keelmq.v1.AccessRule;
import io.keelmq.v1.AccessRule.Action;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The users file, and the header with which clients sign their calls. */
class CredentialsFuzzTest {

  @Test
  void parsesOrRefusesTheAuthorizationHeader() {
    String rest = ", SignedHeaders=x-mq-date-time, Signature=" + "0aF9".repeat(10);

    Fuzz.of("MQv2-HMAC-SHA1 Credential=key" + rest, "MQv2-HMAC-SHA1 Credential=key/region/x" + rest)
        .refusing(IllegalArgumentException.class)
        .text(header -> {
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

  @Test
  void parsesOrRefusesBasicCredentials() {
    Fuzz.of("Basic YW5uYTpzZWNyZXQ=").text(Authorization::basic);
  }

  @Test
  void checksOrRefusesARule() {
    Fuzz.of("Topic:shop-* 10.0.0.0/8", "* fd00::/64", "group:%DLQ%a 127.0.0.1")
        .refusing(IllegalArgumentException.class)
        .text(text -> {
          List<String> parts = List.of(text.split(" ", -1));
          AccessRule rule =
              Rights.checked(
                  AccessRule.newBuilder()
                      .setResource(parts.get(0))
                      .addActions(Action.ALL)
                      .addAllSourceIps(parts.subList(1, parts.size()))
                      .build());
          assertEquals(rule, Rights.checked(rule));
          return List.of(
              new Rights(List.of(rule))
                  .allow(Need.topic("shop-a"), InetAddress.getLoopbackAddress()));
        });
  }

  @Test
  void readsOrRefusesTheKeyFile(@TempDir Path folder) {
    Fuzz.of("# keys\n" + "0a".repeat(32) + "\n" + "1B".repeat(32))
        .refusing(ConfigurationException.class)
        .inputs(200)
        .file(
            folder.resolve("key"),
            file -> {
              SecretKeys keys = SecretKeys.read(file);
              return keys.decrypt("a", keys.encrypt("a", "secret")).orElseThrow();
            });
  }
}
