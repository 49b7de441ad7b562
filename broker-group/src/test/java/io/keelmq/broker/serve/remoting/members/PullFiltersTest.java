package io.keelmq.broker.serve.remoting.members;

import static io.keelmq.broker.state.model.FilterText.Kind.SQL;
import static io.keelmq.broker.state.model.FilterText.Kind.TAG;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.serve.remoting.RecentCalls;
import io.keelmq.broker.state.model.FilterText;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class PullFiltersTest {

  private static final FilterText PAID = new FilterText(TAG, "paid");
  private static final FilterText SENT = new FilterText(TAG, "sent");
  private static final FilterText LARGE = new FilterText(SQL, "amount > 5");
  private static final Optional<FilterText> ALL = Optional.of(PullFilters.ALL);
  private static final Optional<Member> NO_HEARTBEAT = Optional.empty();

  private CompletableFuture<List<Member>> cluster =
      CompletableFuture.completedFuture(
          List.of(member("h1", PAID, 10), member("h2", SENT, 20), member("h2", LARGE, 30)));
  private long nanos;
  private int lookups;
  private final PullFilters filters =
      new PullFilters(
          group -> {
            lookups++;
            return cluster;
          },
          () -> nanos);

  @Test
  void takesTheFilterOfTheConnectionsHeartbeat() {
    assertEquals(Optional.of(SENT), find(TAG, 10, Optional.of(member("h1", SENT, 10))));
    assertEquals(Optional.of(LARGE), find(TAG, 0, Optional.of(member("h1", LARGE, 10))));
    assertEquals(0, lookups);
  }

  @Test
  void doesNotTrustAHeartbeatThatIsOlderThanThePull() {
    assertEquals(ALL, find(TAG, 11, Optional.of(member("h1", PAID, 10))));
    assertEquals(Optional.empty(), find(SQL, 31, Optional.of(member("h1", LARGE, 30))));
  }

  @Test
  void findsTheClientInTheClusterByItsVersionOrItsHost() {
    assertEquals(Optional.of(SENT), find(TAG, 20, NO_HEARTBEAT));
    assertEquals(Optional.of(LARGE), find(SQL, 30, NO_HEARTBEAT));
    assertEquals(Optional.of(PAID), find(TAG, 0, NO_HEARTBEAT));
    assertEquals(1, lookups);
  }

  @Test
  void neverTakesTheFilterOfAnotherMember() {
    cluster =
        CompletableFuture.completedFuture(List.of(member("h1", PAID, 10), member("h1", SENT, 10)));

    assertEquals(ALL, find(TAG, 9, NO_HEARTBEAT));
    assertEquals(ALL, find(TAG, 10, NO_HEARTBEAT));
    assertEquals(ALL, find(TAG, 0, NO_HEARTBEAT));
  }

  @Test
  void withoutALeaderOnlyPullsByTagsContinue() {
    assertEquals(Optional.of(LARGE), find(SQL, 30, NO_HEARTBEAT));
    cluster = CompletableFuture.failedFuture(new IllegalStateException("no leader"));
    nanos += RecentCalls.REUSE.toNanos();

    assertEquals(ALL, find(TAG, 10, NO_HEARTBEAT));
    assertEquals(Optional.empty(), find(SQL, 30, NO_HEARTBEAT));
  }

  @Test
  void aPullWithoutAVersionMayBeOneBySqlAndWaitsForItsFilter() {
    cluster = CompletableFuture.completedFuture(List.of(member("h2", LARGE, 30)));

    assertEquals(Optional.empty(), find(TAG, 0, NO_HEARTBEAT));
  }

  private Optional<FilterText> find(FilterText.Kind kind, long version, Optional<Member> own) {
    return filters.find(new PullFilters.Pull("h1", "billing", "orders", kind, version), own).join();
  }

  private static Member member(String host, FilterText filter, long version) {
    return new Member(
        new Client(host + "@" + version, host, 1, "JAVA", 409),
        false,
        Session.PUSH,
        "",
        Map.of("orders", new Member.Subscribed(filter, version)));
  }
}
