package io.keelmq.broker.serve.consume;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.serve.consume.OwnedLeases.Owned;
import io.keelmq.broker.serve.consume.OwnedLeases.Owner;
import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.OffsetSet;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class OwnedLeasesTest {

  private static final Owner OWNER = new Owner("c", "");

  private final OwnedLeases leases = new OwnedLeases(3);

  private static LeaseKey lease(int number) {
    return new LeaseKey(0, 0, new LeaseId(number, 0));
  }

  private Owned add(int number, int messages, long checkNanos) {
    return leases.add(lease(number), OWNER, OffsetSet.range(0, messages), 0, checkNanos);
  }

  @Test
  void hasALeaseUntilAllIsSettled() {
    Owned owned = add(1, 2, 0);

    leases.settled(owned, OffsetSet.of(0));
    assertEquals(List.of(lease(1)), leases.of(OWNER));

    leases.settled(owned, OffsetSet.of(1));
    assertEquals(List.of(), leases.of(OWNER));
    assertTrue(leases.find(lease(1)).isEmpty());
  }

  @Test
  void checksEachLeaseWhenItIsDue() {
    add(1, 1, 30);
    add(2, 1, 10);
    leases.checkAt(add(3, 1, 5), 20);
    var checked = new ArrayList<LeaseKey>();

    leases.check(
        20,
        owned -> {
          checked.add(owned.lease);
          return owned.lease.equals(lease(2)) ? OptionalLong.of(40) : OptionalLong.empty();
        });

    assertEquals(List.of(lease(2), lease(3)), checked);
    assertEquals(List.of(lease(1), lease(2)), leases.of(OWNER));
    assertEquals(30, leases.nextCheckNanos(100));
    assertEquals(25, leases.nextCheckNanos(25));
  }

  @Test
  void forgetsTheOldestBeyondItsBound() {
    for (int number = 1; number <= 4; number++) {
      add(number, 1, 0);
    }
    add(2, 1, 0);
    add(5, 1, 0);

    assertEquals(List.of(lease(4), lease(2), lease(5)), leases.of(OWNER));
  }
}
