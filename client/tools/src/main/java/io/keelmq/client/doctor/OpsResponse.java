package io.keelmq.client.doctor;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keelmq.common.Credentials;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.HttpURLConnection;
import java.net.URI;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** What an ops port has answered in plain HTTP. Immutable. */
public record OpsResponse(int status, List<String> lines) {

  /**
   * A metrics page has a few hundred lines for each group, and its series by topic; a much longer
   * answer is something else.
   */
  private static final int MAX_LINES = 300_000;

  /**
   * Blocks.
   *
   * @param timeout for the connection, and for each read
   * @param wanted the lines to keep
   * @return empty if no HTTP server answers there in time
   */
  public static Optional<OpsResponse> get(
      String address, String path, Duration timeout, Predicate<String> wanted) {
    return get(address, path, Optional.empty(), timeout, wanted);
  }

  /**
   * The same with a login. The secret travels as plain text, so this is for addresses on this
   * machine.
   */
  public static Optional<OpsResponse> get(
      String address,
      String path,
      Optional<Credentials> user,
      Duration timeout,
      Predicate<String> wanted) {
    HttpURLConnection connection = null;
    try {
      connection =
          (HttpURLConnection) URI.create("http://" + address + path).toURL().openConnection();
      connection.setConnectTimeout((int) timeout.toMillis());
      connection.setReadTimeout((int) timeout.toMillis());
      if (user.isPresent()) {
        byte[] login = (user.get().accessKey() + ":" + user.get().secret()).getBytes(UTF_8);
        connection.setRequestProperty(
            "Authorization", "Basic " + Base64.getEncoder().encodeToString(login));
      }
      int status = connection.getResponseCode();
      InputStream body = status < 400 ? connection.getInputStream() : connection.getErrorStream();
      if (body == null) {
        return Optional.of(new OpsResponse(status, List.of()));
      }
      try (var text = new BufferedReader(new InputStreamReader(body, UTF_8))) {
        return Optional.of(
            new OpsResponse(status, text.lines().limit(MAX_LINES).filter(wanted).toList()));
      }
    } catch (IOException | RuntimeException e) {
      return Optional.empty();
    } finally {
      if (connection != null) {
        connection.disconnect();
      }
    }
  }

  public boolean isOk() {
    return status == 200;
  }
}
