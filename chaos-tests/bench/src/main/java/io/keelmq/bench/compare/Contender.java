package io.keelmq.bench.compare;

import io.keelmq.local.ClusterFailure;
import io.keelmq.local.Distribution;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A broker with a client, as the command line names it: {@code KIND[,KEY=VALUE]...}. Immutable.
 *
 * @param jvm options of the brokers' JVMs
 * @param settings of the brokers
 * @param home another distribution of KeelMQ than this one
 * @param syncMillis added to each sync of the log
 * @param roundTripMillis added to each round trip between replicas
 * @param standbyMillis adds a standby with this round trip
 * @param toLeader whether the routes name the leader as the stable address
 */
record Contender(
    Kind kind,
    String name,
    List<String> jvm,
    List<String> clientJvm,
    Map<String, String> settings,
    Optional<Distribution> home,
    int syncMillis,
    int roundTripMillis,
    Optional<Integer> standbyMillis,
    boolean toLeader) {

  enum Kind {
    KEELMQ(ClientLibrary.KEELMQ),
    KEELMQ_REMOTING(ClientLibrary.REMOTING),
    KEELMQ_SDK(ClientLibrary.SDK),
    ROCKETMQ_HA(ClientLibrary.REMOTING),
    ROCKETMQ_HA_SYNC(ClientLibrary.REMOTING),
    KAFKA(ClientLibrary.KAFKA);

    final ClientLibrary library;

    Kind(ClientLibrary library) {
      this.library = library;
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  private static final Pattern OPTION =
      Pattern.compile("name=\\w[\\w.-]*|(client-)?jvm=.+|set=[^=]+=.*");
  private static final Pattern KEELMQ_OPTION =
      Pattern.compile("home=.+|stable=leader|(sync|round-trip|standby)-ms=\\d{1,3}");

  static Contender parse(String text) {
    List<String> words = List.of(text.split(",", -1));
    Kind kind =
        Stream.of(Kind.values())
            .filter(each -> each.toString().equals(words.get(0)))
            .findAny()
            .orElseThrow(
                () ->
                    new ClusterFailure(
                        ClusterFailure.Kind.USAGE,
                        "no contender \""
                            + words.get(0)
                            + "\": expected one of "
                            + List.of(Kind.values())));
    for (String option : words.subList(1, words.size())) {
      if (!OPTION.matcher(option).matches()
          && !(text.startsWith("keelmq") && KEELMQ_OPTION.matcher(option).matches())) {
        throw new ClusterFailure(
            ClusterFailure.Kind.USAGE,
            "\"" + option + "\" is not a valid option of " + kind + ": see --help");
      }
    }
    return new Contender(
        kind,
        last(words, "name=").orElse(kind.toString()),
        all(words, "jvm=").toList(),
        all(words, "client-jvm=").toList(),
        all(words, "set=")
            .map(each -> each.split("=", 2))
            .collect(
                Collectors.toUnmodifiableMap(
                    pair -> pair[0], pair -> pair[1], (earlier, later) -> later)),
        last(words, "home=").map(Path::of).map(Distribution::at),
        Integer.parseInt(last(words, "sync-ms=").orElse("0")),
        Integer.parseInt(last(words, "round-trip-ms=").orElse("0")),
        last(words, "standby-ms=").map(Integer::valueOf),
        words.contains("stable=leader"));
  }

  private static Optional<String> last(List<String> words, String prefix) {
    return all(words, prefix).reduce((earlier, later) -> later);
  }

  private static Stream<String> all(List<String> words, String prefix) {
    return words.stream()
        .filter(word -> word.startsWith(prefix))
        .map(word -> word.substring(prefix.length()));
  }
}
