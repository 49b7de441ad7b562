package io.keelmq.bench.access;

import io.keelmq.client.KeelClient;
import io.keelmq.common.Credentials;
import io.keelmq.local.ScratchCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures what users, rights and TLS cost a producer. */
@Command(
    name = "security-cost",
    showDefaultValues = true,
    description = "Throughput with and without users, rights and TLS, as JSON.")
public final class SecurityCostBench implements Callable<Integer> {

  private static final String TEAM = "shop";
  private static final String TOPIC = "shop-bench";
  private static final Duration DEADLINE = Duration.ofMinutes(5);

  @Option(names = "--rounds", description = "Each one writes 200 MiB to the disk.")
  int rounds = 70;

  @Option(
      names = "--tls",
      negatable = true,
      defaultValue = "true",
      fallbackValue = "true",
      description = "--no-tls: only users and rights.")
  boolean tls;

  @Override
  public Integer call() throws IOException {
    SecureSetup setup = SecureSetup.temporary();
    Map<String, String> settings = setup.settings();
    settings.keySet().removeIf(key -> !tls && key.startsWith("tls."));
    try (setup;
        var with = ScratchCluster.create(options -> options.withBrokerSettings(settings));
        var without = ScratchCluster.create(options -> options)) {
      SecureSetup.start(
          with.cluster(), 1, DEADLINE, tls ? setup.variables() : setup.plainVariables());
      without.cluster().start(DEADLINE);
      KeelClient.Builder clients =
          tls
              ? setup.client(with.cluster())
              : KeelClient.builder().endpoints(with.cluster().endpoints());
      String secret = Credentials.randomSecret();
      try (KeelClient root = clients.user(SecureSetup.ROOT, setup.rootSecret()).build()) {
        SecureSetup.createTeam(with.cluster(), root, TEAM, secret);
      }
      try (KeelClient on = clients.user(TEAM, secret).build();
          KeelClient off = KeelClient.connect(without.cluster().endpoints())) {
        List.of(on, off).forEach(client -> client.admin().createTopic(TOPIC, 4));
        System.out.println(AlternatingRuns.compare(on, off, TOPIC, 1_024, rounds).put("tls", tls));
      }
    }
    return 0;
  }
}
