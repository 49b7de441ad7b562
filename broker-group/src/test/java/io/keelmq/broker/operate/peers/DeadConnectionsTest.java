package io.keelmq.broker.operate.peers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.v1.StableConnection;
import io.keelmq.v1.StableConnections;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Broker n1 looks for the holder among n2 and n3. */
class DeadConnectionsTest {

  /** By broker; it has one connection, whose port is the version. A missing broker is silent. */
  private final Map<String, Integer> holders = new HashMap<>(Map.of("n2", 0, "n3", 0));

  private final List<String> asked = new ArrayList<>();
  private final List<Integer> ended = new ArrayList<>();
  private int arrival;
  private boolean isElsewhere = true;
  private final DeadConnections connections =
      new DeadConnections(
          new DeadConnections.Address(() -> arrival, () -> isElsewhere),
          () -> List.of("n2", "n3"),
          this::answer,
          connection -> ended.add(connection.getClientPort()));

  @Test
  void endsTheLastKnownConnectionsOfASilentHolder() {
    holders.put("n3", 7);
    passSeconds(5);
    holders.put("n3", 8);
    passSeconds(5);
    holders.remove("n3");
    passSeconds(5);
    assertEquals(List.of(), ended);

    arrive();
    connections.poll();
    assertEquals(List.of(8), ended);

    passSeconds(10);
    assertEquals(Collections.nCopies(DeadConnections.ATTEMPTS, 8), ended);
  }

  @Test
  void asksOnlyTheHolderAndFollowsTheAddress() {
    holders.put("n3", 7);
    passSeconds(5);
    asked.clear();
    passSeconds(2);
    assertEquals(List.of("n3", "n3"), asked);

    holders.putAll(Map.of("n2", 9, "n3", 0));
    passSeconds(5);
    arrive();
    connections.poll();

    assertEquals(List.of(9), ended);
  }

  @Test
  void brokersOfOneMachineAskNothing() {
    isElsewhere = false;

    passSeconds(5);

    assertEquals(List.of(), asked);
  }

  private void arrive() {
    arrival++;
    isElsewhere = false;
  }

  private void passSeconds(int seconds) {
    for (int i = 0; i < seconds * DeadConnections.POLLS_BETWEEN; i++) {
      connections.poll();
    }
  }

  private CompletableFuture<StableConnections> answer(String broker, long knownVersion) {
    asked.add(broker);
    if (!holders.containsKey(broker)) {
      return CompletableFuture.failedFuture(new IOException("silent"));
    }
    int port = holders.get(broker);
    var list = StableConnections.newBuilder().setHeld(port > 0).setVersion(port);
    if (port > 0 && port != knownVersion) {
      list.addConnections(StableConnection.newBuilder().setClientPort(port));
    }
    return CompletableFuture.completedFuture(list.build());
  }
}
