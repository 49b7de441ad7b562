package io.keelmq.chaos.run;

import static io.keelmq.bench.load.Arguments.require;

import io.keelmq.chaos.faults.Fault;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.Seed;
import io.keelmq.sdk.SdkLoad;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** The options that the faults of {@code scripts/chaos} share. Not changed after parsing. */
public final class ChaosOptions {

  private static final List<String> DEFAULT_CLIENTS =
      List.of("java", "go", "python", "node", "keel");
  private static final List<String> REMOTING_CLIENTS =
      List.of(
          "remoting", "remoting-4.5", "remoting-5.5", SdkLoad.REMOTING_GO, SdkLoad.REMOTING_PYTHON);
  private static final List<String> CLIENTS =
      Stream.concat(DEFAULT_CLIENTS.stream(), REMOTING_CLIENTS.stream()).toList();
  private static final int MAX_GROUPS = 16;

  /** The histories of the clients must fit into the heap. */
  private static final int MAX_MINUTES = 8 * 60;

  @Option(
      names = "--faults",
      split = ",",
      paramLabel = "FAULT",
      description = "The faults, from the list below (default: mixed).")
  private List<String> faults = List.of("mixed");

  @Option(
      names = "--minutes",
      paramLabel = "N",
      description = "Repeat the faults for this time, in random order. Each drill gets this time.")
  private Optional<Double> minutes = Optional.empty();

  @Option(
      names = "--rounds",
      paramLabel = "N",
      description =
          "How often each fault occurs (default: 3, once at each broker; drills have their own numbers).")
  private Optional<Integer> rounds = Optional.empty();

  @Option(
      names = "--seconds",
      paramLabel = "N",
      description = "How long a fault lasts, but at least until a leader is elected (default: 15).")
  private int seconds = 15;

  @Option(
      names = "--settle",
      paramLabel = "SECONDS",
      description =
          "The wait before each fault, after its leader is chosen. RocketMQ's clients need 30 to learn of that leader (default: 0).")
  private int settleSeconds;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Seed of all random choices (default: a new one).")
  private long seed = Seed.fresh().value();

  @Option(
      names = "--groups",
      paramLabel = "N",
      description = "Broker groups on the three brokers (default: 1).")
  private int groups = 1;

  @Option(
      names = "--clients",
      split = ",",
      paramLabel = "CLIENT",
      description =
          "Some of java, go, python, node, keel, remoting (4.9), remoting-4.5, remoting-5.5, remoting-go and remoting-python, or none to measure only elections (default: those of the first five that this machine can run).")
  private List<String> clients = List.of();

  @Option(
      names = "--all-consumers",
      description =
          "Remoting clients also have a broadcast consumer. Those of Java also have an assigning and (5.5) a POP consumer, and all their consumers restart.")
  private boolean allConsumers;

  @Option(
      names = "--no-restarts",
      description =
          "The consumers of --all-consumers do not restart, so that their pauses can be measured.")
  private boolean noRestarts;

  @Option(
      names = "--slowdown",
      paramLabel = "N",
      description = "Each client sends about 50 / N messages a second (default: 2).")
  private int slowdown = 2;

  @Option(
      names = "--no-stable-address",
      description =
          "Clients get the brokers' own addresses. By default, the brokers hold a stable address.")
  private boolean noStableAddress;

  @Option(
      names = "--keepalived",
      description =
          "Each broker has a network namespace, also if no fault needs that, and keepalived moves the stable address. It needs root.")
  private boolean keepalived;

  @Option(
      names = "--haproxy",
      description =
          "All clients reach the brokers through HAProxy, and no send of an SDK may fail. It needs root.")
  private boolean haproxy;

  @Option(
      names = "--request-seconds",
      paramLabel = "N",
      description =
          "The request timeout of the SDKs, for a busy machine (default: 3, as in all SDKs).")
  private int requestSeconds = 3;

  /**
   * @throws ClusterFailure if an option has no valid value
   */
  public void check() {
    require(
        minutes.orElse(1.0) > 0 && minutes.orElse(1.0) <= MAX_MINUTES,
        "--minutes: expected more than 0, and at most " + MAX_MINUTES);
    require(rounds.orElse(1) > 0, "--rounds: expected at least 1");
    require(requestSeconds > 0, "--request-seconds: expected at least 1");
    require(seconds >= 0, "--seconds: expected at least 0");
    require(settleSeconds >= 0, "--settle: expected at least 0");
    require(groups >= 1 && groups <= MAX_GROUPS, "--groups: expected 1 to " + MAX_GROUPS);
    require(
        CLIENTS.containsAll(clients) || clients.equals(List.of("none")),
        "--clients %s: expected none, or some of %s".formatted(String.join(",", clients), CLIENTS));
    require(!faults().isEmpty(), "--faults: expected at least one fault");
    require(groups > 1 || !faults().contains(Fault.MOVE), "move needs --groups 2 or more");
    require(
        !clients().isEmpty()
            || !(faults().contains(Fault.MOVE) || faults().contains(Fault.BROKEN_CONNECTIONS)),
        "move and broken-connections need clients");
    require(slowdown > 0, "--slowdown: expected at least 1");
    require(
        !allConsumers
            || (clients.stream().anyMatch(REMOTING_CLIENTS::contains)
                && !clients.contains("remoting-4.5")),
        "--all-consumers needs a Remoting client in --clients, and not remoting-4.5");
    require(allConsumers || !noRestarts, "--no-restarts needs --all-consumers");
    require(
        !haproxy
            || (!allConsumers
                && !hostNames()
                && faults().stream().allMatch(Fault::takesOutBrokers)),
        "--haproxy: expected only the faults kill, kill-follower, power, restart, rolling-restart, freeze and silent-*, and not --all-consumers");
    require(
        !keepalived || holdsStableAddress(),
        "--keepalived: expected neither --haproxy, --no-stable-address nor rolling-update");
  }

  public List<Fault> faults() {
    try {
      return faults.stream()
          .flatMap(name -> Fault.named(name, groups).stream())
          .distinct()
          .toList();
    } catch (IllegalArgumentException e) {
      throw new ClusterFailure(ClusterFailure.Kind.USAGE, e.getMessage(), e);
    }
  }

  public Optional<Duration> time() {
    return minutes.map(value -> Duration.ofMillis((long) (value * 60_000)));
  }

  /** The number of rounds. With only {@code --minutes}, the time alone limits them. */
  public int rounds(int byDefault) {
    return rounds.orElse(minutes.isPresent() ? Integer.MAX_VALUE : byDefault);
  }

  /** The number of rounds for a drill that plans them in advance. */
  public int fixedRounds(int byDefault) {
    return rounds.orElse(byDefault);
  }

  /** Tests whether {@code --minutes} have not passed since this call. */
  public BooleanSupplier hasTime() {
    long beganNanos = System.nanoTime();
    return () -> time().stream().allMatch(time -> System.nanoTime() - beganNanos < time.toNanos());
  }

  /** Tests whether a round begins after that many are done. The time counts from this call. */
  public IntPredicate continues(int defaultRounds) {
    BooleanSupplier hasTime = hasTime();
    return done -> done == 0 || (done < rounds(defaultRounds) && hasTime.getAsBoolean());
  }

  public Duration faultLasts() {
    return Duration.ofSeconds(seconds);
  }

  public Duration settleTime() {
    return Duration.ofSeconds(settleSeconds);
  }

  public Duration requestTimeout() {
    return Duration.ofSeconds(requestSeconds);
  }

  public Seed seed() {
    return new Seed(seed);
  }

  public int groups() {
    return groups;
  }

  public List<String> clients() {
    return clients.isEmpty()
        ? DEFAULT_CLIENTS
        : CLIENTS.stream().filter(clients::contains).toList();
  }

  /** Whether the user has named the clients, so that none may be left out. */
  public boolean namesClients() {
    return !clients.isEmpty();
  }

  public SdkLoad.Consumers consumers() {
    if (!allConsumers) {
      return SdkLoad.Consumers.USUAL;
    }
    return noRestarts ? SdkLoad.Consumers.ALL : SdkLoad.Consumers.RESTARTING;
  }

  public int slowdown() {
    return slowdown;
  }

  public boolean hasHaproxy() {
    return haproxy;
  }

  /** Whether the brokers hold a stable address. A rolling update replaces their machines. */
  public boolean holdsStableAddress() {
    return !noStableAddress && !haproxy && !hostNames();
  }

  /** Whether the options ask for network namespaces, even if no fault does. */
  public boolean needsNetwork() {
    return haproxy || keepalived;
  }

  public boolean hostNames() {
    return faults().contains(Fault.ROLLING_UPDATE);
  }
}
