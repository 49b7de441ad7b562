package io.keelmq.client.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import io.keelmq.client.doctor.Observation.AddressSeen;
import io.keelmq.client.doctor.Observation.Place;
import io.keelmq.v1.ServerDescription;
import java.util.List;
import org.junit.jupiter.api.Test;

class StableAddressFindingsTest {
  private static final String ADDRESS = "10.0.0.100:8081";

  private final SoundCluster cluster = new SoundCluster();

  @Test
  void productionNeedsTheSameStableAddressAtAllBrokers() {
    cluster.routes.get("n1").setStableAddress(ADDRESS);
    assertLinesMatch(List.of("has no stable address, .*"), gaps());

    cluster.routes.values().forEach(route -> route.setStableAddress(ADDRESS));
    assertEquals(List.of(), gaps());
  }

  @Test
  void anAddressThatNoBrokerHoldsIsReportedOnce() {
    cluster
        .routes
        .values()
        .forEach(route -> route.setStableAddress(ADDRESS).setHoldsStableAddress(true));
    cluster.addresses.put(ADDRESS, new AddressSeen(Place.REMOTE, ""));
    assertEquals(List.of(), AddressExamination.of(cluster.observation()));

    cluster.addresses.put(ADDRESS, new AddressSeen(Place.REMOTE, "No route to host"));
    assertLinesMatch(
        List.of("has the stable address 10.0.0.100:8081, .*: No route to host"),
        found(AddressExamination.of(cluster.observation())));
  }

  private List<String> gaps() {
    return found(
        ProductionExamination.of(
            cluster.observation().status(), server -> ServerDescription.getDefaultInstance()));
  }

  private static List<String> found(List<Finding> findings) {
    return findings.stream().map(Finding::found).toList();
  }
}
