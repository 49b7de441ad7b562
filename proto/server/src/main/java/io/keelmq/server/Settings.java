package io.keelmq.server;

import io.keelmq.common.ConfigurationException;
import io.keelmq.common.HostPort;
import io.keelmq.common.ProcessCharset;
import io.keelmq.common.Quantities;
import io.keelmq.v1.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * The configuration of a program: defaults, then a properties file ({@code --config FILE}), then
 * {@code key=value} arguments. Later values override earlier ones. Immutable.
 *
 * <p>An unknown key is an error, so that a misspelt key is not ignored. So is a key that the file
 * sets twice. The getters validate values: read all of them before the program starts anything.
 */
public final class Settings {

  static final int MAX_LIST_LENGTH = 64;

  /**
   * A key that a program accepts.
   *
   * @param defaultValue as it would be written in the file; empty: not set
   * @param meaning one line for the operator
   */
  public record Key(String name, String defaultValue, String meaning) {

    public Key {
      if (!name.matches("[a-z0-9.]+")) {
        throw new IllegalArgumentException("key \"" + name + "\" is not of [a-z0-9.]+");
      }
    }
  }

  private record Value(String text, String source) {}

  private final Map<String, Value> values;

  private Settings(Map<String, Value> values) {
    this.values = values;
  }

  public static Key key(String name, String defaultValue, String meaning) {
    return new Key(name, defaultValue, meaning);
  }

  /**
   * Reads the arguments of a program: {@code [--config FILE] [key=value ...]}.
   *
   * @throws ConfigurationException naming the key or argument, what was found and what was expected
   */
  public static Settings parse(List<Key> known, List<String> arguments) {
    var values = new LinkedHashMap<String, Value>();
    for (Key key : known) {
      if (values.put(key.name(), new Value(key.defaultValue(), "default")) != null) {
        throw new IllegalArgumentException("key " + key.name() + " is listed twice");
      }
    }
    ProcessCharset.require("the working folder", System.getProperty("user.dir"));
    arguments.forEach(each -> ProcessCharset.require("argument \"" + each + "\"", each));
    Optional<Path> file = Optional.empty();
    // Arguments override the file wherever --config stands, so they are applied after it.
    var given = new LinkedHashMap<String, String>();
    for (int i = 0; i < arguments.size(); i++) {
      String argument = arguments.get(i);
      if (argument.equals("--config") || argument.startsWith("--config=")) {
        if (file.isPresent()) {
          throw new ConfigurationException("--config is given twice: expected one file");
        }
        boolean next = argument.equals("--config");
        if (next && i + 1 == arguments.size()) {
          throw new ConfigurationException("--config is the last argument: expected --config FILE");
        }
        file =
            Optional.of(
                Path.of(next ? arguments.get(++i) : argument.substring("--config=".length())));
        continue;
      }
      int equals = argument.indexOf('=');
      if (equals <= 0) {
        throw new ConfigurationException(
            "argument \"" + argument + "\": expected [--config FILE] [key=value ...]");
      }
      given.put(argument.substring(0, equals).strip(), argument.substring(equals + 1).strip());
    }
    file.ifPresent(found ->
        SettingsFile.read(found)
            .forEach(line -> put(values, line.name(), line.text(), line.source())));
    // A shell removes quotes; compose files and service units may leave them.
    given.forEach(
        (name, text) -> put(values, name, SettingsFile.withoutQuotes(text), "command line"));
    return new Settings(values);
  }

  public static Settings parse(List<Key> known, String... arguments) {
    return parse(known, Arrays.asList(arguments));
  }

  private static void put(Map<String, Value> values, String name, String text, String source) {
    if (!values.containsKey(name)) {
      throw new ConfigurationException(
          "unknown key \"%s\" (%s): expected one of %s"
              .formatted(name, source, String.join(", ", new TreeSet<>(values.keySet()))));
    }
    if (text.startsWith("~")) {
      throw SettingsFile.bad(name, text, source, "the full path, because only a shell replaces ~");
    }
    if (text.indexOf('\0') >= 0) {
      throw SettingsFile.bad(
          name, text.replace("\0", "\\u0000"), source, "text without the character NUL");
    }
    ProcessCharset.require("%s=%s (%s)".formatted(name, text, source), text);
    values.put(name, new Value(text, source));
  }

  /** Whether the key has a value that is not empty. */
  public boolean isSet(String key) {
    return !value(key).text().isEmpty();
  }

  /** The text, which is not empty. */
  public String string(String key) {
    String text = value(key).text();
    if (text.isEmpty()) {
      throw bad(key, "a value");
    }
    return text;
  }

  /** The text, if it is one of {@code allowed}. */
  public String oneOf(String key, String... allowed) {
    String text = string(key);
    if (!Arrays.asList(allowed).contains(text)) {
      throw bad(key, "one of " + String.join(", ", allowed));
    }
    return text;
  }

  /** Empty if the key is not set. */
  public Optional<Path> path(String key) {
    return isSet(key) ? Optional.of(Path.of(string(key))) : Optional.empty();
  }

  /**
   * @param min inclusive
   * @param max inclusive
   */
  public int integer(String key, int min, int max) {
    return parsed(key, text -> (int) Quantities.count(text, min, max));
  }

  /** A size as {@link Quantities#size(String)} reads it, in bytes. */
  public long bytes(String key) {
    return parsed(key, Quantities::size);
  }

  /**
   * As {@link #bytes(String)}, within bounds.
   *
   * @param min inclusive
   * @param max inclusive
   */
  public long bytes(String key, long min, long max) {
    return parsed(key, text -> Quantities.size(text, min, max));
  }

  /** A duration as {@link Quantities#duration(String)} reads it. */
  public Duration duration(String key) {
    return parsed(key, Quantities::duration);
  }

  /**
   * As {@link #duration(String)}, within bounds.
   *
   * @param min inclusive
   * @param max inclusive
   */
  public Duration duration(String key, Duration min, Duration max) {
    return parsed(key, text -> Quantities.duration(text, min, max));
  }

  /** A percentage from 0 to {@code max}, inclusive. Returns 5 for 5%. */
  public double percent(String key, int max) {
    return parsed(key, text -> Quantities.percent(text, max));
  }

  private <T> T parsed(String key, Function<String, T> parser) {
    try {
      return parser.apply(string(key));
    } catch (Quantities.Refused e) {
      throw bad(key, e.expected(), e);
    }
  }

  /**
   * An address for gRPC and HTTP, to listen on or to connect to. With port 0 a listener uses any
   * free port.
   */
  public HostPort hostPort(String key) {
    return address(key, HostPort::parseForClients);
  }

  /** As {@link #hostPort}, for Raft, which connects to any host that the system resolves. */
  public HostPort raftHostPort(String key) {
    return address(key, HostPort::parse);
  }

  private HostPort address(String key, Function<String, HostPort> parser) {
    try {
      return parser.apply(string(key));
    } catch (IllegalArgumentException e) {
      throw bad(key, "host:port; " + e.getMessage(), e);
    }
  }

  /**
   * A list as {@link HostPort#parseList} reads it, without repeats; empty if the key is not set.
   */
  public List<HostPort> hostPorts(String key) {
    String expected =
        "a comma separated list of host:port without repeats, at most " + MAX_LIST_LENGTH;
    if (!isSet(key)) {
      return List.of();
    }
    List<HostPort> found;
    try {
      found = HostPort.parseList(string(key));
    } catch (IllegalArgumentException e) {
      throw bad(key, expected + "; " + e.getMessage(), e);
    }
    if (found.isEmpty()
        || found.size() > MAX_LIST_LENGTH
        || found.stream().distinct().count() < found.size()
        || found.stream().anyMatch(address -> address.port() == 0)) {
      throw bad(key, expected);
    }
    return List.copyOf(found);
  }

  /**
   * The error for a program's own rule about a value, in the form of all other errors.
   *
   * @param expected completes "expected ..."
   */
  public ConfigurationException bad(String key, String expected) {
    return bad(key, expected, null);
  }

  private ConfigurationException bad(String key, String expected, Exception cause) {
    Value value = value(key);
    return new ConfigurationException(
        "%s=%s (%s): expected %s".formatted(key, value.text(), value.source(), expected), cause);
  }

  private Value value(String key) {
    Value value = values.get(key);
    if (value == null) {
      throw new IllegalArgumentException("the program asks for a key that it did not list: " + key);
    }
    return value;
  }

  /**
   * All keys and values on one line, for the log at startup. A * marks values that are not
   * defaults.
   */
  public String describe() {
    var text = new StringBuilder();
    values.forEach((name, value) ->
        text.append(text.isEmpty() ? "" : " ")
            .append(name)
            .append('=')
            .append(value.text())
            .append(value.source().equals("default") ? "" : "*"));
    return text.toString();
  }

  /** The keys with their meanings and defaults, one per line, for a program's help. */
  public static String help(List<Key> known) {
    var text = new StringBuilder();
    for (Key key : known) {
      text.append(
          "  %-24s %s%s%n"
              .formatted(
                  key.name(),
                  key.meaning(),
                  key.defaultValue().isEmpty() ? "" : " (" + key.defaultValue() + ")"));
    }
    return text.toString();
  }

  /** Every setting with its value, for operators. */
  public List<ServerProcess.Setting> list() {
    return values.entrySet().stream()
        .map(each ->
            ServerProcess.Setting.newBuilder()
                .setKey(each.getKey())
                .setValue(each.getValue().text())
                .setIsDefault(each.getValue().source().equals("default"))
                .build())
        .toList();
  }
}
