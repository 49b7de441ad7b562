package io.keelmq.broker.archive;

import com.google.common.collect.ImmutableSortedMap;
import com.google.common.collect.Maps;
import io.keelmq.common.ConfigurationException;
import io.keelmq.server.Settings;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The settings of the archive. Immutable.
 *
 * @param location the settings that say where the store is, by their keys. They contain no secret
 *     and no name of a local file of credentials
 * @param after the age at which messages move to the archive. If it is empty, the broker reads what
 *     is archived, and adds nothing
 * @param grace how long an object stays after its last message was deleted
 * @param store creates the store, which the caller closes. This makes no connection
 */
public record ArchiveOptions(
    Map<String, String> location,
    Optional<Duration> after,
    Duration grace,
    Supplier<ObjectStore> store) {
  private static final String URL = "archive.url";
  private static final String AFTER = "archive.after";
  private static final String GRACE = "archive.grace";
  private static final String ENDPOINT = "archive.s3.endpoint";
  private static final String REGION = "archive.s3.region";
  private static final String STYLE = "archive.s3.style";
  static final String CREDENTIALS = "archive.s3.credentials";
  static final String ROLE = "archive.s3.role";

  private static final Pattern S3_URL =
      Pattern.compile("s3://([a-z0-9][a-z0-9.-]{1,61}[a-z0-9])(?:/(.+))?");

  public static final List<Settings.Key> KEYS =
      List.of(
          Settings.key(
              URL,
              "",
              "Where old messages are kept: s3://BUCKET/PREFIX or file:///FOLDER. It must be the same on all brokers."),
          Settings.key(
              AFTER,
              "",
              "Age at which messages move to archive.url. Without it, the archive is read but does not grow."),
          Settings.key(
              GRACE,
              "1d",
              "How long an object stays when no message needs it. A backup keeps its objects for longer."),
          Settings.key(
              ENDPOINT, "", "URL of the S3 service, such as https://s3.eu-west-1.amazonaws.com."),
          Settings.key(REGION, "us-east-1", "Region of the bucket."),
          Settings.key(
              STYLE,
              "path",
              "With path, requests name the bucket in their path. With host, they name it in the host name."),
          Settings.key(
              CREDENTIALS,
              "",
              "File with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Without it or a role, they come from the environment."),
          Settings.key(
              ROLE,
              "",
              "Takes the credentials from the role of the pod or machine: web-identity, container or instance."));

  public ArchiveOptions {
    location = ImmutableSortedMap.copyOf(location);
  }

  /** For a store that its URL alone locates. */
  public ArchiveOptions(
      String url, Optional<Duration> after, Duration grace, Supplier<ObjectStore> store) {
    this(Map.of(URL, url), after, grace, store);
  }

  /**
   * @return empty if there is no archive
   * @throws ConfigurationException naming the key, what was expected and found
   */
  public static Optional<ArchiveOptions> of(Settings settings, Map<String, String> environment) {
    refusePassword(settings, URL);
    refusePassword(settings, ENDPOINT);
    if (!settings.isSet(URL)) {
      refuse(settings, "archive.url is set", AFTER, ENDPOINT, CREDENTIALS, ROLE);
      return Optional.empty();
    }
    Optional<Duration> after =
        settings.isSet(AFTER)
            ? Optional.of(settings.duration(AFTER, Duration.ofSeconds(1), Duration.ofDays(3_650)))
            : Optional.empty();
    String url = settings.string(URL).replaceFirst("(?<=[^/])/$", "");
    Duration grace = settings.duration(GRACE, Duration.ofSeconds(1), Duration.ofDays(3_650));
    if (url.startsWith("file:///")) {
      return Optional.of(new ArchiveOptions(url, after, grace, files(settings, url)));
    }
    Supplier<ObjectStore> store = s3(settings, url, environment);
    var location = new HashMap<>(Maps.toMap(List.of(ENDPOINT, REGION, STYLE), settings::string));
    location.put(URL, url);
    return Optional.of(new ArchiveOptions(location, after, grace, store));
  }

  /** It has no slash at its end. */
  public String url() {
    return location.get(URL);
  }

  private static Supplier<ObjectStore> files(Settings settings, String url) {
    refuse(settings, "archive.url begins with s3://", ENDPOINT, CREDENTIALS, ROLE);
    Path folder = Path.of(url.substring("file://".length()));
    return () -> new TimedStore(new FileStore(folder), folder.toString(), TimedStore.CALL_TIME);
  }

  private static Supplier<ObjectStore> s3(
      Settings settings, String url, Map<String, String> environment) {
    Matcher parts = S3_URL.matcher(url);
    if (!parts.matches()) {
      throw settings.bad(
          URL,
          url.startsWith("s3://")
              ? "a bucket of 3 to 63 lower-case letters, digits, . and -"
              : "s3://BUCKET/PREFIX or file:///FOLDER");
    }
    String prefix = parts.group(2);
    if (prefix != null && !ObjectNames.isValid(prefix)) {
      throw settings.bad(URL, "a prefix of letters, digits, -, _ and ., in parts that / separates");
    }
    if (!settings.string(REGION).matches("[\\w-]{1,63}")) {
      throw settings.bad(REGION, "the name of a region, such as eu-west-1");
    }
    var bucket =
        new S3Bucket(
            endpoint(settings),
            settings.string(REGION),
            settings.oneOf(STYLE, "path", "host").equals("path"),
            parts.group(1),
            prefix == null ? "" : prefix + "/",
            identity(settings, environment));
    return () -> S3Store.open(bucket);
  }

  private static S3Identity identity(Settings settings, Map<String, String> environment) {
    if (!settings.isSet(ROLE)) {
      return new S3Identity.Keys(S3Keys.source(settings.path(CREDENTIALS), environment));
    }
    refuse(settings, ROLE + " is not set", CREDENTIALS);
    return S3Identity.ofRole(
        settings.oneOf(ROLE, "web-identity", "container", "instance"), environment);
  }

  private static URI endpoint(Settings settings) {
    String expected = "the URL of the S3 service, such as https://s3.eu-west-1.amazonaws.com";
    try {
      var endpoint = new URI(settings.isSet(ENDPOINT) ? settings.string(ENDPOINT) : "");
      if (endpoint.getHost() == null
          || endpoint.getPort() > 65_535
          || !endpoint.toString().matches("https?://[^?#]+")) {
        throw settings.bad(ENDPOINT, expected);
      }
      return endpoint;
    } catch (URISyntaxException e) {
      throw settings.bad(ENDPOINT, expected);
    }
  }

  /** The error leaves out the value, unlike all others. */
  private static void refusePassword(Settings settings, String key) {
    if (settings.isSet(key) && settings.string(key).matches("(?!file:).*@.*")) {
      throw new ConfigurationException(
          "%s has a user or a password: expected them in the file %s, or in the environment"
              .formatted(key, CREDENTIALS));
    }
  }

  private static void refuse(Settings settings, String unless, String... keys) {
    for (String key : keys) {
      if (settings.isSet(key)) {
        throw settings.bad(key, "no value, unless " + unless);
      }
    }
  }
}
