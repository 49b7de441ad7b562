package io.keelmq.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.v1.Quota;
import java.util.List;
import org.junit.jupiter.api.Test;

class QuotasTest {

  private static final long SECOND = 1_000_000_000;

  private long nanos;
  private final Quotas quotas = new Quotas(() -> nanos);

  @Test
  void aRateAllowsOneSecondAtOnceAndThenRepaysItsDebt() {
    Meter meter = sendMessages(100);

    meter.charge(100);
    assertEquals(0, meter.waitNanos());
    meter.charge(300);
    assertEquals(3 * SECOND, meter.waitNanos());
    nanos += 2 * SECOND;
    assertEquals(SECOND, meter.waitNanos());
  }

  @Test
  void aLongPauseSavesNoMoreThanOneSecond() {
    Meter meter = sendMessages(100);
    nanos += 3_600 * SECOND;

    meter.charge(200);

    assertEquals(SECOND, meter.waitNanos());
  }

  @Test
  void aChangedLimitKeepsItsUse() {
    sendMessages(100).charge(400);

    assertEquals(SECOND, sendMessages(200).waitNanos());
    quotas.replace(List.of());
    assertTrue(quotas.isEmpty());
  }

  private Meter sendMessages(long limit) {
    quotas.replace(List.of(Quota.newBuilder().setSubject("User:a").setSendMessages(limit).build()));
    return quotas.of("User:a").get(0);
  }
}
