package io.keelmq.edge.guard;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.access.SecretKeys;
import io.keelmq.common.CallSignature;
import io.keelmq.common.ConfigurationException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Users and authorization headers. {@link SignedCallsTest} tests that a server refuses calls. */
class UsersTest {

  private static final String TIME = "20261126T040000Z";

  /** {@code printf TIME | openssl dgst -sha1 -hmac secret-1}. */
  private static final String SIGNATURE = "51993021D8B2BD76F138C21C2B6E60965780642C";

  @TempDir Path folder;

  @Test
  void verifiesSignatures() throws Exception {
    Users users = users("# ours\n\nalice=secret-1\nbob = secret=2 \n");

    assertTrue(hasSigned(users, signed("alice", SIGNATURE), TIME));
    assertTrue(hasSigned(users, signed("alice", SIGNATURE.toLowerCase(Locale.ROOT)), TIME));
    assertTrue(hasSigned(users, signed("alice/region/RocketMQ", SIGNATURE), TIME));
    assertFalse(hasSigned(users, signed("alice", SIGNATURE), "20261126T040001Z"));
    assertFalse(hasSigned(users, signed("bob", SIGNATURE), TIME));
    assertFalse(hasSigned(users, signed("eve", SIGNATURE), TIME));
    assertFalse(hasSigned(users, signed("alice", "0".repeat(40)), TIME));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "MQv2-HMAC-SHA1 Credential=,",
        "MQv2-HMAC-SHA1 Credential=, SignedHeaders=x-mq-date-time, Signature=00",
        "Basic YTpi",
        "MQv2-HMAC-SHA1 Credential=alice, SignedHeaders=x-mq-date-time, Signature=xyz",
        "MQv2-HMAC-SHA1 Credential=alice, SignedHeaders=host,"
            + " Signature=0000000000000000000000000000000000000000",
        "MQv2-HMAC-SHA1 Credential=alice, SignedHeaders=x-mq-date-time,"
            + " Signature=000000000000000000000000000000000000000000"
      })
  void refusesOtherHeaders(String header) {
    String message =
        assertThrows(IllegalArgumentException.class, () -> Authorization.parse(header))
            .getMessage();

    assertTrue(message.startsWith("authorization: expected "), message);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "# none\n", "alice\n", "=x\n", "a=1\na=2\n", "a,b=1\n", "a=\n"})
  void refusesFilesWithoutValidUsers(String text) throws Exception {
    String message = assertThrows(ConfigurationException.class, () -> users(text)).getMessage();

    assertTrue(message.startsWith("users.file="), message);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "anna=\"geheim\"",
        "anna='geheim'",
        "\"anna=geheim\"",
        "anna=geheim # Anna",
        "anna=geheim\t# Anna",
        "anna= # none yet",
        "gr\u00f6\u00dfe=geheim",
        "anna: geheim"
      })
  void refusesQuotesAndCommentsInUserLines(String line) throws Exception {
    String message =
        assertThrows(ConfigurationException.class, () -> users("bob=x\n" + line + "\n"))
            .getMessage();

    assertTrue(message.contains(", line 2: expected "), message);
    assertEquals(-1, message.indexOf("geheim"), message);
  }

  @Test
  void acceptsSpecialCharactersInSecrets() throws Exception {
    Users users = users("alice=secret-1\nbob=a#b'c\"d=e f\r\n");

    assertTrue(hasSigned(users, signed("alice", SIGNATURE), TIME));
    assertTrue(
        hasSigned(
            users,
            signed(
                "bob",
                HexFormat.of().formatHex(CallSignature.of("a#b'c\"d=e f".getBytes(UTF_8), TIME))),
            TIME));
  }

  @Test
  void skipsAByteOrderMark() throws Exception {
    assertTrue(hasSigned(users("\ufeffalice=secret-1\n"), signed("alice", SIGNATURE), TIME));
  }

  @Test
  void errorsContainNoSecrets() throws Exception {
    String message =
        assertThrows(ConfigurationException.class, () -> users("hush\nhush=sesame\n")).getMessage();

    assertEquals(-1, message.indexOf("sesame"));
  }

  private Users users(String text) throws Exception {
    return Users.read(Files.writeString(folder.resolve("users"), text));
  }

  private static Authorization signed(String credential, String signature) {
    return Authorization.parse(
        "MQv2-HMAC-SHA1 Credential="
            + credential
            + ", SignedHeaders=x-mq-date-time, Signature="
            + signature);
  }

  private static boolean hasSigned(Users users, Authorization signed, String time) {
    return new Accounts(users, SecretKeys.NONE)
        .proven(signed.accessKey(), secret -> signed.isSignedWith(secret, time))
        .isPresent();
  }
}
