package io.keelmq.broker.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.common.ConfigurationException;
import io.keelmq.server.Settings;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ArchiveOptionsTest {
  private static final String S3 = "archive.url=s3://old/a archive.s3.endpoint=http://127.0.0.1";

  @TempDir Path folder;

  @Test
  void thereIsNoArchiveByDefault() {
    assertEquals(
        Optional.empty(), ArchiveOptions.of(Settings.parse(ArchiveOptions.KEYS), Map.of()));
  }

  @Test
  void readsAFolder() {
    ArchiveOptions options = of("archive.url=file:///mnt/old/ archive.after=2d", Map.of());

    assertEquals("file:///mnt/old", options.url());
    assertEquals(Optional.of(Duration.ofDays(2)), options.after());
    assertInstanceOf(TimedStore.class, options.store().get());
  }

  /** The JUnit extension has no SDK. */
  @Test
  void aFolderNeedsNoClassOfTheSdk() throws Exception {
    var jars = new ArrayList<URL>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      if (!entry.contains("awssdk")) {
        jars.add(Path.of(entry).toUri().toURL());
      }
    }
    try (var withoutSdk =
        new URLClassLoader(jars.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      Constructor<?> test = withoutSdk.loadClass(getClass().getName()).getDeclaredConstructor();
      Method readsAFolder = test.getDeclaringClass().getDeclaredMethod("readsAFolder");
      AccessibleObject.setAccessible(new AccessibleObject[] {test, readsAFolder}, true);

      readsAFolder.invoke(test.newInstance());

      assertThrows(
          ClassNotFoundException.class,
          () -> withoutSdk.loadClass("software.amazon.awssdk.services.s3.S3Client"));
    }
  }

  @Test
  void takesCredentialsFromTheEnvironmentOrAFile() throws IOException {
    var environment = Map.of("AWS_ACCESS_KEY_ID", "id", "AWS_SECRET_ACCESS_KEY", "hunter2");
    Path file =
        Files.writeString(
            folder.resolve("keys"),
            "[default]\r\naws_access_key_id = a\r\nexport AWS_SECRET_ACCESS_KEY='b/+='\r\n");

    assertEquals(
        "{archive.s3.endpoint=http://127.0.0.1, archive.s3.region=us-east-1, archive.s3.style=path, archive.url=s3://old/a}",
        of(S3, environment).location().toString());
    assertEquals(
        new S3Keys("a", "b/+=", Optional.empty()),
        S3Keys.source(Optional.of(file), environment).get());
    assertFalse(S3Keys.source(Optional.empty(), environment).get().toString().contains("hunter2"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "archive.after=1d | no value, unless archive.url is set",
        "archive.url=/mnt/old | s3://BUCKET/PREFIX or file:///FOLDER",
        "archive.url=file://old | s3://BUCKET/PREFIX or file:///FOLDER",
        "archive.url=s3://Old | a bucket of 3 to 63",
        "archive.url=s3://old/a/../b | a prefix of",
        "archive.url=s3://old | archive.s3.endpoint= (default): expected the URL",
        "archive.url=s3://old archive.s3.endpoint=127.0.0.1:8333 | expected the URL",
        "archive.url=file:///old archive.after=0s | archive.after=0s",
        "archive.url=file:///old archive.s3.credentials=keys | unless archive.url begins with s3",
        "archive.url=s3://id:hunter2@old | archive.url has a user or a password",
        "archive.s3.endpoint=http://id:hunter2@127.0.0.1 | endpoint has a user or a password",
        S3 + " | expected AWS_ACCESS_KEY_ID in the environment",
        S3 + " archive.s3.style=dns | one of path, host",
        S3 + " archive.s3.credentials=absent | there is no such file",
        S3 + " archive.s3.role=pod | one of web-identity, container, instance",
        S3 + " archive.s3.role=instance archive.s3.credentials=keys | unless archive.s3.role",
        S3 + " archive.s3.role=web-identity | expected AWS_ROLE_ARN in the environment",
        S3 + " archive.s3.role=container | expected AWS_CONTAINER_CREDENTIALS_FULL_URI or",
        "archive.url=file:///old archive.s3.role=instance | unless archive.url begins with s3"
      })
  void saysWhatItExpected(String settings, String expected) {
    assertRefused(settings, expected);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\uFEFFAWS_ACCESS_KEY_ID=id\r\nAWS_SECRET_ACCESS_KEY=a#b;/+=\r\n",
        "AWS_ACCESS_KEY_ID=id\n\uFEFFAWS_SECRET_ACCESS_KEY=a#b;/+=",
        "# AWS_ACCESS_KEY_ID=old\nAWS_ACCESS_KEY_ID=id # new\nAWS_SECRET_ACCESS_KEY=a#b;/+=\t#x",
        "export AWS_ACCESS_KEY_ID=\"id\" # \"new\"\nexport AWS_SECRET_ACCESS_KEY='a#b;/+='  ",
        "[a]\raws_access_key_id = id ; new\raws_secret_access_key = a#b;/+=\raws_session_token = # no",
        "SET AWS_ACCESS_KEY_ID=id\n$Env:AWS_SECRET_ACCESS_KEY=\"a#b;/+=\"\nAWS_SESSION_TOKEN="
      })
  void readsCredentialsAsPeopleSaveThem(String text) throws IOException {
    Path file = Files.writeString(folder.resolve("keys"), text);

    assertEquals(
        new S3Keys("id", "a#b;/+=", Optional.empty()),
        S3Keys.source(Optional.of(file), Map.of()).get());
  }

  @Test
  void refusesABadFileOfCredentialsWithoutShowingIt() throws IOException {
    Path file = folder.resolve("keys");

    Files.writeString(file, "AWS_ACCESS_KEY_ID=id\nhunter2\n");
    assertRefused(S3 + " archive.s3.credentials=" + file, "expected AWS_SECRET_ACCESS_KEY in");
    Files.writeString(file, "aws_secret_access_key=hunter2\n[other]\naws_secret_access_key=x");
    assertRefused(S3 + " archive.s3.credentials=" + file, "sets AWS_SECRET_ACCESS_KEY twice");
    Files.writeString(file, "AWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=\"hunter2\n");
    assertRefused(S3 + " archive.s3.credentials=" + file, "line 2: expected a closing quote");
    Files.writeString(file, "AWS_SECRET_ACCESS_KEY=hunter2", StandardCharsets.UTF_16);
    assertRefused(S3 + " archive.s3.credentials=" + file, "save the file as UTF-8");
  }

  private static void assertRefused(String settings, String expected) {
    String message =
        assertThrows(ConfigurationException.class, () -> of(settings, Map.of())).getMessage();
    assertTrue(message.contains(expected), message);
    assertFalse(message.contains("hunter2"), message);
  }

  private static ArchiveOptions of(String settings, Map<String, String> environment) {
    String[] arguments = settings.split(" (?=archive)", -1);
    return ArchiveOptions.of(Settings.parse(ArchiveOptions.KEYS, arguments), environment)
        .orElseThrow();
  }
}
