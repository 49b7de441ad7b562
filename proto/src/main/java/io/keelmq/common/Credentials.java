package io.keelmq.common;

import io.grpc.ClientInterceptor;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * A user of a cluster: its access key, and the secret with which it signs its calls. Immutable.
 * {@link #toString} omits the secret.
 */
public record Credentials(String accessKey, String secret) {

  /** The form of an access key. In its ASCII header a slash or a comma ends it. */
  public static final Pattern ACCESS_KEY = Pattern.compile("[!-~&&[^/,]]{1,128}");

  public static final String ACCESS_KEY_VARIABLE = "KEELMQ_ACCESS_KEY";
  public static final String SECRET_FILE_VARIABLE = "KEELMQ_SECRET_FILE";
  public static final String SECRET_VARIABLE = "KEELMQ_SECRET";

  private static final int MAX_SECRET_LENGTH = 1_024;

  /** What {@link #isSecret} asks for, for error messages. */
  public static final String SECRET_RULE = "1 to " + MAX_SECRET_LENGTH + " characters";

  private static final long MAX_FILE_BYTES = 4_096;

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);

  /**
   * @throws IllegalArgumentException with what was expected, without the secret
   */
  public Credentials {
    if (!ACCESS_KEY.matcher(accessKey).matches()) {
      throw new IllegalArgumentException(
          "access key \"%s\": expected 1 to 128 of the characters ! to ~, except comma and slash"
              .formatted(accessKey));
    }
    if (secret.isBlank()) {
      throw new IllegalArgumentException(
          "the secret of access key " + accessKey + " is empty: expected the one in users.file");
    }
  }

  /** Whether a cluster's catalogue takes it as the secret of a user. */
  public static boolean isSecret(String text) {
    return !text.isBlank() && text.length() <= MAX_SECRET_LENGTH;
  }

  /**
   * Reads credentials from environment variables: {@link #ACCESS_KEY_VARIABLE}, and {@link
   * #SECRET_FILE_VARIABLE} or, if that is not set, {@link #SECRET_VARIABLE}. Reads the secret file.
   *
   * @param variables gives the value of a variable, null if it is not set
   * @return empty if none of them is set
   * @throws IllegalArgumentException with what is missing or wrong, without the secret
   */
  public static Optional<Credentials> of(UnaryOperator<String> variables) {
    String accessKey = text(variables.apply(ACCESS_KEY_VARIABLE));
    String file = text(variables.apply(SECRET_FILE_VARIABLE));
    String secret = text(variables.apply(SECRET_VARIABLE));
    if (accessKey.isEmpty() && file.isEmpty() && secret.isEmpty()) {
      return Optional.empty();
    }
    if (accessKey.isEmpty()) {
      throw new IllegalArgumentException(
          "a secret without its access key: set " + ACCESS_KEY_VARIABLE + " too");
    }
    if (file.isEmpty() && secret.isEmpty()) {
      throw new IllegalArgumentException(
          "access key %s without its secret: set %s or %s too"
              .formatted(accessKey, SECRET_FILE_VARIABLE, SECRET_VARIABLE));
    }
    return Optional.of(
        new Credentials(accessKey, file.isEmpty() ? secret : readSecret(accessKey, file)));
  }

  /** A new secret of 192 random bits. */
  public static String randomSecret() {
    var bytes = new byte[24];
    new SecureRandom().nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  /** The system property that takes precedence over a variable of the client. */
  public static String propertyFor(String variable) {
    return variable.toLowerCase(Locale.ROOT).replace('_', '.');
  }

  private static String text(String value) {
    return value == null ? "" : value.strip();
  }

  /** Reads a file whose only line is the secret. Throws IllegalArgumentException. */
  public static String readSecret(String accessKey, String file) {
    return readSecret(accessKey, file, () -> {});
  }

  /**
   * @param blanksDropped runs if the line has blanks around the secret
   */
  public static String readSecret(String accessKey, String file, Runnable blanksDropped) {
    List<String> lines;
    try {
      lines = TextFile.lines("secret file " + file, Path.of(file), MAX_FILE_BYTES);
    } catch (InvalidPathException | ConfigurationException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
    String text = String.join("\n", lines).strip();
    if (text.isEmpty() || text.lines().count() > 1 || text.startsWith(accessKey + "=")) {
      throw new IllegalArgumentException(
          "secret file %s: expected one line with the secret of %s and nothing else"
              .formatted(file, accessKey));
    }
    if (!lines.contains(text)) {
      blanksDropped.run();
    }
    return text;
  }

  /**
   * Signs each call when it starts. The signed text names the call's method after the time, so a
   * signature that is read from the network is useless for other methods.
   *
   * @param clock gives the time to sign; servers do not compare it with their clocks
   */
  public ClientInterceptor signer(InstantSource clock) {
    byte[] key = secret.getBytes(StandardCharsets.UTF_8);
    return CallHeaders.changing((method, headers) -> {
      String text = TIME.format(clock.instant()) + " " + method;
      headers.put(CallSignature.DATE_TIME, text);
      headers.put(
          CallSignature.AUTHORIZATION,
          "%s Credential=%s, SignedHeaders=%s, Signature=%s"
              .formatted(
                  CallSignature.SCHEME,
                  accessKey,
                  CallSignature.SIGNED_HEADER,
                  HexFormat.of().formatHex(CallSignature.of(key, text))));
    });
  }

  @Override
  public String toString() {
    return accessKey;
  }
}
