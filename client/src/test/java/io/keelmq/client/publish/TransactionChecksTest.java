package io.keelmq.client.publish;

import com.google.protobuf.ByteString;
import io.keelmq.testing.Progress;
import io.keelmq.v1.TransactionCheck;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class TransactionChecksTest {

  private final CompletableFuture<Void> listenerMayEnd = new CompletableFuture<>();
  private final AtomicInteger answered = new AtomicInteger();
  private final TransactionChecks checks =
      new TransactionChecks(
          Set.of("deals"),
          check -> {
            listenerMayEnd.join();
            answered.incrementAndGet();
            return CompletableFuture.completedFuture(null);
          });

  @AfterEach
  void stop() {
    checks.close();
  }

  @Test
  void dropsChecksWhileTooManyWaitForTheListener() {
    for (int i = 0; i < TransactionChecks.MAX_WAITING + 200; i++) {
      checks.arrived(TransactionCheck.getDefaultInstance());
    }

    listenerMayEnd.complete(null);

    Progress.untilEquals(TransactionChecks.MAX_WAITING, answered::get);
    checks.arrived(TransactionCheck.getDefaultInstance());
    Progress.untilEquals(TransactionChecks.MAX_WAITING + 1, answered::get);
  }

  @Test
  void dropsChecksWhileTheWaitingOnesAreTooLarge() {
    var half = ByteString.copyFrom(new byte[(int) TransactionChecks.MAX_WAITING_BYTES / 2]);
    for (int i = 0; i < 3; i++) {
      checks.arrived(TransactionCheck.newBuilder().setRecord(half).build());
    }
    checks.arrived(TransactionCheck.getDefaultInstance());

    listenerMayEnd.complete(null);

    // The third is missing; the last one is empty.
    Progress.untilEquals(3, answered::get);
  }
}
