package io.keelmq.local;

import io.keelmq.client.KeelClient;
import io.keelmq.client.KeelException;
import java.time.Duration;
import java.util.List;

/**
 * Runs {@code keelmq cluster init} and {@code keelmq cluster groups add} through the client
 * library. Stateless.
 */
public final class ClientBootstrap implements BrokerGroupBootstrap {

  private static final String GROUP = "g0";

  @Override
  public void initialize(String endpoints, List<String> nodes, Duration deadline) {
    try (var client = KeelClient.connect(endpoints)) {
      client.admin().initGroup(GROUP, nodes, deadline);
    } catch (KeelException e) {
      throw ClusterFailure.of(e, "cannot initialize the broker group");
    }
  }

  @Override
  public void addGroups(String endpoints, int groups, int replicas, Duration deadline) {
    try (var client = KeelClient.builder().endpoints(endpoints).callTimeout(deadline).build()) {
      int present = client.admin().brokerGroups().size();
      for (int number = present; number < groups; number++) {
        client.admin().addBrokerGroup("g" + number, List.of(), replicas, deadline);
      }
    } catch (KeelException e) {
      throw ClusterFailure.of(e, "cannot add a broker group");
    }
  }
}
