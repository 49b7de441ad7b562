package io.keelmq.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Metadata;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RepeatedRoutesTest {

  private final AtomicLong clockMillis = new AtomicLong(1_000);
  private final RepeatedRoutes repeated = new RepeatedRoutes(clockMillis::get);

  private static Caller caller(Sdk sdk, String clientId) {
    return new Caller(clientId, sdk, "5.2.0", "", new Metadata());
  }

  @Test
  void countsRepeatedQueriesOfAJavaClient() {
    Caller java = caller(Sdk.JAVA, "a");

    assertEquals(0, repeated.next(java, "orders"));
    assertEquals(1, repeated.next(java, "orders"));
    assertEquals(2, repeated.next(java, "orders"));
    assertEquals(0, repeated.next(java, "refunds"));
    assertEquals(0, repeated.next(caller(Sdk.JAVA, "b"), "orders"));
    clockMillis.addAndGet(RepeatedRoutes.WITHIN_MILLIS + 1);
    assertEquals(0, repeated.next(java, "orders"));
  }

  @Test
  void ignoresOtherSdks() {
    Caller node = caller(Sdk.NODE, "a");

    assertEquals(0, repeated.next(node, "orders"));
    assertEquals(0, repeated.next(node, "orders"));
  }

  @Test
  void forgetsTheOldestQueryFirst() {
    for (int i = 0; i <= RepeatedRoutes.MAX_ROUTES; i++) {
      repeated.next(caller(Sdk.JAVA, "c" + i), "orders");
    }

    assertEquals(0, repeated.next(caller(Sdk.JAVA, "c0"), "orders"));
    assertEquals(1, repeated.next(caller(Sdk.JAVA, "c9999"), "orders"));
  }
}
