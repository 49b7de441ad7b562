package io.keelmq.broker.replica.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.error.RaftError;
import io.keelmq.broker.Leadership;
import io.keelmq.broker.Leadership.Role;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

/** The leader commits one entry in each millisecond. */
class TransfersTest {

  private final List<Long> attempts = new ArrayList<>();
  private long millis;
  private long lag;
  private Status answer = Status.OK();
  private Leadership leadership =
      new Leadership(Role.LEADER, 1, Optional.of("n1"), Optional.empty());
  private final Transfers transfers =
      new Transfers(
          new FakeRaft(), () -> leadership, "n1", () -> millis * 1_000_000, Duration.ofSeconds(1));

  @Test
  void waitsUntilTheTargetIsCloseBehind() {
    lag = 2_000;
    var done = begin();
    runUntil(4_000);
    lag = 300;
    runUntil(5_000);
    leadership = new Leadership(Role.FOLLOWER, 2, Optional.of("n2"), Optional.empty());
    transfers.check();

    assertEquals(List.of(4_300L), attempts);
    assertEquals(leadership, done.getNow(null));
    assertFalse(transfers.isPending());
  }

  @Test
  void neverPausesForATargetThatStaysBehind() {
    lag = 60_000;
    var done = begin();
    runUntil(9_000);

    assertEquals(List.of(), attempts);
    assertRefused("within 9 s: the chosen replica is behind", done);
  }

  @Test
  void servesBetweenAttemptsHoweverManyCallersWait() {
    var done = begin();
    for (int i = 1; i < Transfers.MAX_WAITING; i++) {
      assertFalse(begin().isDone());
    }
    assertRefused("waiting already", begin());
    runUntil(9_000);

    assertEquals(List.of(0L, 2_100L, 4_200L, 6_300L), attempts);
    assertRefused("was not elected", done);
  }

  @Test
  void waitsForAChangeOfMembersButNotForATargetThatIsRefused() {
    answer = new Status(RaftError.EBUSY, "Changing the configuration");
    var done = begin();
    assertFalse(done.isDone());

    answer = new Status(RaftError.EINVAL, "Not in current configuration");
    transfers.check();

    assertRefused("Not in current configuration", done);
  }

  @Test
  void endsWhenItsCallerCancelsIt() {
    begin().cancel(false);
    runUntil(5_000);

    assertEquals(List.of(0L), attempts);
    assertFalse(transfers.isPending());
  }

  private CompletableFuture<Leadership> begin() {
    var done = new CompletableFuture<Leadership>();
    transfers.begin(Optional.of(new PeerId("127.0.0.1", 2)), done);
    return done;
  }

  private void runUntil(long endMillis) {
    while (millis < endMillis) {
      millis += 100;
      transfers.check();
    }
  }

  private static void assertRefused(String reason, CompletableFuture<Leadership> done) {
    String message = assertThrows(CompletionException.class, () -> done.getNow(null)).getMessage();
    assertTrue(message.contains(reason), message);
  }

  private final class FakeRaft implements Transfers.Raft {
    @Override
    public long committedIndex() {
      return millis;
    }

    @Override
    public boolean hasApplied(PeerId follower, long index) {
      return millis - lag >= index;
    }

    @Override
    public Status attempt(Optional<PeerId> target) {
      attempts.add(millis);
      return answer;
    }
  }
}
