package io.keelmq.client.cli.base;

import io.keelmq.common.Credentials;
import io.keelmq.common.Json;
import io.keelmq.tls.ClientTls;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** The options of {@code keelmq} that all commands share, and what they select. For one thread. */
public abstract class SharedOptions {
  private static final String DEFAULT_ENDPOINTS = "127.0.0.1:9876";

  /** The output format. */
  protected enum Form {
    TABLE,
    JSON
  }

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORM",
      scope = ScopeType.INHERIT,
      defaultValue = "table",
      description = "table (default) or json, one object per line")
  protected Form form;

  @Option(
      names = "--profile",
      paramLabel = "NAME",
      scope = ScopeType.INHERIT,
      description =
          "take endpoints and user from this profile, not from variables; default: KEELMQ_PROFILE")
  private String profile;

  @Option(
      names = "--endpoints",
      paramLabel = "HOST:PORT,...",
      scope = ScopeType.INHERIT,
      description =
          "name servers; default: KEELMQ_ENDPOINTS, else NAMESRV_ADDR, else " + DEFAULT_ENDPOINTS)
  private String endpoints;

  @Option(
      names = "--access-key",
      paramLabel = "KEY",
      scope = ScopeType.INHERIT,
      description =
          "user that makes the calls, if the cluster has users; default: KEELMQ_ACCESS_KEY")
  private String accessKey;

  @Option(
      names = "--secret-file",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description =
          "file with the secret of the access key; default: KEELMQ_SECRET_FILE, else the secret in"
              + " KEELMQ_SECRET")
  private String secretFile;

  @Option(
      names = "--tls-ca",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = "connect with TLS, and trust this authority; default: KEELMQ_TLS_CA")
  private String tlsAuthority;

  @Option(
      names = "--tls-certificate",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description =
          "a user's certificate, instead of an access key; default: KEELMQ_TLS_CERTIFICATE")
  private String tlsCertificate;

  @Option(
      names = "--tls-key",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = "its private key; default: KEELMQ_TLS_KEY")
  private String tlsKey;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      scope = ScopeType.INHERIT,
      defaultValue = "10s",
      description =
          "time limit of a call, e.g. 500ms, 10s; default 10s; also how long to wait until a name"
              + " server answers, by default 2s")
  private Duration timeout;

  private final Console console;
  private final Session.Connector connector;

  /** The variables, or after {@link #connect} what a profile has in their place. */
  private Map<String, String> defaults;

  protected SharedOptions(Console console, Session.Connector connector) {
    this.console = console;
    this.connector = connector;
    this.defaults = console.variables();
  }

  public Console console() {
    return console;
  }

  public boolean json() {
    return form == Form.JSON;
  }

  /**
   * Whether a user can answer a question. A script that was started from a terminal shows itself by
   * capturing the output, by asking for JSON, or by {@code KEELMQ_YES}.
   */
  public boolean isInteractive() {
    String yes = console.variables().getOrDefault("KEELMQ_YES", "");
    return console.inIsTerminal()
        && console.outIsTerminal()
        && console.errIsTerminal()
        && !json()
        && (yes.isEmpty() || yes.equals("0") || yes.equalsIgnoreCase("false"));
  }

  /** The time limit of a call. */
  public Duration timeout() {
    return timeout;
  }

  /** Empty if no profile is chosen. */
  public String profileName() {
    return profile != null
        ? profile
        : console.variables().getOrDefault("KEELMQ_PROFILE", "").strip();
  }

  /** The options of this command line that a profile can have. */
  public Map<Profiles.Key, String> connectionOptions() {
    var given = new HashMap<Profiles.Key, String>();
    given.put(Profiles.Key.ENDPOINTS, endpoints);
    given.put(Profiles.Key.ACCESS_KEY, accessKey);
    given.put(Profiles.Key.SECRET_FILE, secretFile);
    given.put(Profiles.Key.TLS_CA, tlsAuthority);
    given.put(Profiles.Key.TLS_CERTIFICATE, tlsCertificate);
    given.put(Profiles.Key.TLS_KEY, tlsKey);
    given.values().removeIf(Objects::isNull);
    return given;
  }

  public Session connect() {
    return connect(this::endpoints);
  }

  /** Connects to other servers than those of {@code --endpoints}, as the same user. */
  public Session connectTo(List<String> servers) {
    return connect(() -> String.join(",", servers));
  }

  private Session connect(Supplier<String> endpoints) {
    if (timeout.isZero()) {
      throw CliError.usage("--timeout 0: give a time above zero, e.g. 10s");
    }
    useProfile();
    setUser();
    try {
      return connector.connect(endpoints.get(), timeout);
    } catch (IllegalArgumentException e) {
      throw CliError.usage(e.getMessage() + ": give --endpoints HOST:PORT,HOST:PORT");
    }
  }

  /** A profile replaces all variables, so that one cluster never gets the user of another. */
  private void useProfile() {
    String name = profileName();
    if (name.isEmpty()) {
      return;
    }
    var values = new HashMap<String, String>();
    new Profiles(console.variables())
        .get(name)
        .forEach((key, value) -> values.put(key.variable(), value));
    defaults = values;
    boolean hasUser = accessKey != null || values.containsKey(Credentials.ACCESS_KEY_VARIABLE);
    if (hasUser && secretFile == null && !values.containsKey(Credentials.SECRET_FILE_VARIABLE)) {
      throw CliError.usage(
          "profile %s has no secret: run `keelmq profile set %s --secret-file FILE`"
              .formatted(name, name));
    }
    // No property can hide this variable from the client library.
    if (!hasUser && !console.variables().getOrDefault(Credentials.SECRET_VARIABLE, "").isBlank()) {
      throw CliError.usage(
          "profile %s has no user, but KEELMQ_SECRET is set: unset it".formatted(name));
    }
  }

  /**
   * Passes options and profile on as system properties, which the client library prefers to the
   * variables.
   */
  private void setUser() {
    var given = new HashMap<>(defaults);
    connectionOptions().forEach((key, value) -> given.put(key.variable(), value));
    for (Profiles.Key key : Profiles.Key.values()) {
      String value = given.getOrDefault(key.variable(), "");
      boolean replacesVariable =
          connectionOptions().containsKey(key)
              || !value.equals(console.variables().getOrDefault(key.variable(), ""));
      if (key != Profiles.Key.ENDPOINTS && replacesVariable) {
        System.setProperty(Credentials.propertyFor(key.variable()), value);
      }
    }
    try {
      ClientTls.of(given::get);
    } catch (IllegalArgumentException e) {
      throw CliError.usage(e.getMessage() + " (see --tls-ca, --tls-certificate and --tls-key)");
    }
    try {
      Credentials.of(given::get);
    } catch (IllegalArgumentException e) {
      throw CliError.usage(e.getMessage() + " (or give --access-key KEY and --secret-file FILE)");
    }
  }

  public String endpoints() {
    if (endpoints != null) {
      return endpoints;
    }
    for (String variable : new String[] {"KEELMQ_ENDPOINTS", "NAMESRV_ADDR"}) {
      String value = defaults.get(variable);
      if (value != null && !value.isBlank()) {
        return value;
      }
    }
    return DEFAULT_ENDPOINTS;
  }

  /** Prints a line to standard error, and with {@code -o json} also a JSON object. */
  public void report(String line, String code) {
    console.err().println("keelmq: " + Table.printable(line));
    if (json()) {
      console.err().println(new Json().put("error", line).put("code", code));
    }
  }
}
