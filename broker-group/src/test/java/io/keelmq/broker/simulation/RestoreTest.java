package io.keelmq.broker.simulation;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.simulation.cluster.Tampering;
import io.keelmq.broker.simulation.oracle.Promise;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.testing.Seeds;
import java.util.EnumSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Goal: after a restore, a running consumer skips nothing and does not start over. */
class RestoreTest {

  static LongStream seeds() {
    return LongStream.of(Seeds.series(1, Seeds.rounds(4, 200)));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void runningConsumersContinue(long seed) {
    new RestorePlay(
            seed,
            EnumSet.of(
                Promise.RESUMED_AFTER_RESTORE, Promise.NOTHING_LOST, Promise.NO_FINAL_ERRORS),
            Tampering.NONE)
        .run();
  }

  @Test
  void findsARestoreWithoutAGap() {
    Tampering fault =
        new Tampering() {
          @Override
          public void restore(Tables rows, long nowMillis) {}
        };

    assertSkips(fault);
  }

  @Test
  void findsAGapThatDoesNotGrow() {
    Tampering fault =
        new Tampering() {
          @Override
          public void restore(Tables rows, long nowMillis) {
            Tampering.super.restore(rows, 0);
          }
        };

    assertSkips(fault);
  }

  private static void assertSkips(Tampering fault) {
    String found = RestorePlay.find(Promise.NOTHING_LOST, fault).orElseThrow().getMessage();
    assertTrue(found.contains("never gets"), found);
  }
}
