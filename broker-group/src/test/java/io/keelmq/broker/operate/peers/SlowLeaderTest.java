package io.keelmq.broker.operate.peers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.v1.ReplicaStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SlowLeaderTest {
  private final List<Long> transferMinutes = new ArrayList<>();
  private long minutes;
  private boolean isSlow = true;
  private final SlowLeader leader =
      new SlowLeader(
          () -> Optional.of(ReplicaStatus.getDefaultInstance()).filter(faster -> isSlow),
          to -> transferMinutes.add(minutes),
          () -> TimeUnit.MINUTES.toNanos(minutes));

  private void pollUntil(long minute) {
    for (; minutes < minute; minutes++) {
      leader.poll();
    }
  }

  @Test
  void transfersEverMoreRarelyUntilItsDiskHasBeenFastForLong() {
    pollUntil(70);
    isSlow = false;
    pollUntil(200);
    isSlow = true;
    pollUntil(203);

    assertEquals(List.of(0L, 1L, 6L, 36L, 66L, 200L, 201L), transferMinutes);
  }
}
