package io.keelmq.broker.replica.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.ReplicaControl.Peer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PeerWatchTest {

  private final List<String> reported = new ArrayList<>();
  private final PeerWatch watch =
      new PeerWatch(peer -> reported.add("lost " + peer), peer -> reported.add("back " + peer));

  @Test
  void reportsOnceThatAPeerIsLostAndOnceThatItIsBack() {
    probe(10, false);
    probe(10, true);

    assertEquals(List.of("lost b", "back b"), reported);
  }

  @Test
  void saysNothingOfAShortPause() {
    probe(PeerWatch.MISSES - 1, false);
    probe(1, true);
    probe(PeerWatch.MISSES - 1, false);

    assertEquals(List.of(), reported);
  }

  @Test
  void beginsAgainWhenItLeadsAgain() {
    probe(PeerWatch.MISSES, false);
    watch.observe(List.of());
    probe(PeerWatch.MISSES, false);

    assertEquals(List.of("lost b", "lost b"), reported);
  }

  private void probe(int times, boolean alive) {
    for (int i = 0; i < times; i++) {
      watch.observe(List.of(new Peer("a", true), new Peer("b", alive)));
    }
  }
}
