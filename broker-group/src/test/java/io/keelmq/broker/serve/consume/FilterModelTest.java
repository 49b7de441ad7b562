package io.keelmq.broker.serve.consume;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.rows.LeaseKeys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.broker.state.testing.PassingTables;
import io.keelmq.testing.Seeds;
import java.util.HashSet;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Goal: with any mix of filters in one group, each message reaches a consumer that matches it, and
 * is skipped only if no filter of the group matches it. Method: {@link FilterPlay}, and faults
 * injected into the rows to verify that it detects them.
 */
class FilterModelTest {

  private static final int STEPS = 1_500;

  /** Length of a lease key before the letter that gives the row's type. */
  private static final int PREFIX_BYTES = 20;

  static LongStream seeds() {
    return LongStream.of(Seeds.series(1, Seeds.rounds(2, 50)));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void losesNothingThatAFilterWants(long seed) {
    var play = new FilterPlay(seed, seed % 2 == 0, tables -> tables);

    play.play(STEPS);
    play.drain();

    for (String what : List.of("join", "leave", "expired", "leased", "ACK", "waiting", "skipped")) {
      assertTrue(play.happened.getOrDefault(what, 0) > 0, what + " in " + play.happened);
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aFifoGroupKeepsItsOrderAndItsUnclaimedMessagesFromTheMomentOfAnUpgrade(long seed) {
    var happened = new HashSet<String>();
    List<String> rare = List.of("unordered", "claimed", "overtaken");
    for (int run = 0; run < 10 || (run < 200 && !happened.containsAll(rare)); run++) {
      var play =
          new FilterPlay(seed * 10 + run, true, Feature.QUEUE_ORDER.level() - 1, tables -> tables);

      play.play(30 + 10 * (run % 10));
      play.raise();
      play.play(400);
      play.drain();

      happened.addAll(play.happened.keySet());
    }
    assertTrue(happened.containsAll(rare), happened::toString);
  }

  /** A store that loses some lease rows. */
  private record Losing(Tables tables, BiPredicate<Character, byte[]> lost)
      implements PassingTables {

    @Override
    public void put(Table table, byte[] key, byte[] value) {
      if (table != Table.LEASES || !lost.test((char) key[PREFIX_BYTES], key)) {
        tables.put(table, key, value);
      }
    }
  }

  private void assertFound(boolean fifo, boolean lies, BiPredicate<Character, byte[]> fault) {
    long seed = Seeds.one(1);
    String found =
        IntStream.range(0, 20)
            .mapToObj(run -> {
              var play = new FilterPlay(seed + run, fifo, tables -> new Losing(tables, fault));
              play.lies = lies;
              try {
                play.play(STEPS);
                play.drain();
                return "";
              } catch (AssertionError | RuntimeException fails) {
                return fails.toString();
              }
            })
            .filter(one -> !one.isEmpty())
            .findFirst()
            .orElse("");

    assertTrue(!found.isEmpty(), "the fault is not found");
    System.out.println("found: " + found);
  }

  @Test
  void findsMessagesThatWereNotComparedWithTheNewestFilter() {
    assertFound(false, true, (letter, key) -> false);
  }

  @Test
  void findsWaitingMessagesThatAreLost() {
    assertFound(false, false, (letter, key) -> letter == 'W');
  }

  @Test
  void findsWaitingMessagesWithoutAnIndex() {
    assertFound(false, false, (letter, key) -> letter == 'V');
  }

  @Test
  void findsAnUnclaimedMessageThatIsDeliveredAfterALaterOne() {
    assertFound(
        true,
        false,
        (letter, key) -> letter == LeaseKeys.DELIVERED || letter == LeaseKeys.DELIVERED_AT);
  }
}
