package io.keelmq.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.keelmq.common.ConfigurationException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SecretKeysTest {

  private static final String OLD = "0a".repeat(32);
  private static final String NEW = "1b".repeat(32);

  @TempDir Path folder;

  @Test
  void encryptsWithTheFirstKeyAndDecryptsWithAny() throws IOException {
    ByteString byOld = keys(OLD).encrypt("anna", "pässword");
    ByteString byBoth = keys(NEW + "\r\n# the one before\r\n" + OLD).encrypt("anna", "pässword");

    assertEquals(Optional.of("pässword"), keys(NEW + "\n" + OLD).decrypt("anna", byOld));
    assertEquals(Optional.of("pässword"), keys(NEW).decrypt("anna", byBoth));
    assertEquals(Optional.empty(), keys(NEW).decrypt("anna", byOld));
  }

  @Test
  void refusesTheSecretOfAnotherUserAndEveryDamagedOne() throws IOException {
    SecretKeys keys = keys(OLD);
    ByteString whole = keys.encrypt("anna", "secret");

    assertEquals(Optional.empty(), keys.decrypt("bob", whole));
    for (int at = 0; at < whole.size(); at++) {
      byte[] damaged = whole.toByteArray();
      damaged[at] ^= 1;
      assertEquals(Optional.empty(), keys.decrypt("anna", ByteString.copyFrom(damaged)));
      assertEquals(Optional.empty(), keys.decrypt("anna", whole.substring(0, at)));
    }
  }

  @Test
  void anErrorShowsNoKey() {
    String message = assertThrows(ConfigurationException.class, () -> keys(OLD + "0")).getMessage();

    assertTrue(message.contains("64 hexadecimal digits") && !message.contains("0a0a"), message);
  }

  private SecretKeys keys(String text) throws IOException {
    return SecretKeys.read(Files.writeString(folder.resolve("key"), text));
  }
}
