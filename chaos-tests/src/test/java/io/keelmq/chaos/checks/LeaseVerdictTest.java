package io.keelmq.chaos.checks;

import static io.keelmq.chaos.checks.LeaseScript.MAX_ATTEMPTS;
import static io.keelmq.chaos.checks.LeaseScript.PLAIN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.chaos.checks.Event.Outcome;
import io.keelmq.chaos.checks.Event.Settling;
import io.keelmq.chaos.checks.LeaseScript.Taken;
import io.keelmq.chaos.checks.RedeliveryExplained.Cause;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Goal: the checks of leases accept every valid history and report every violation. Method: short
 * histories. Each invalid one has a single fault.
 */
class LeaseVerdictTest extends LeaseVerdictFixture {

  @Test
  void acceptsAcknowledgedDeliveries() {
    script.at(0).joins(1, PLAIN).sends(PLAIN, 2).polls(1);
    script.at(10).acks(script.took(1, PLAIN, 0, 1)).acks(script.took(1, PLAIN, 1, 1));

    holds();
    assertEquals(2, script.verdict().deliveries());
  }

  @Test
  void reportsADeliveryAfterTheAcknowledgement() {
    script.at(0).joins(1, PLAIN).joins(2, PLAIN).sends(PLAIN, 1);
    script.at(10).acks(script.took(1, PLAIN, 0, 1));
    script.at(9_000).took(2, PLAIN, 0, 2);

    breaks(RedeliveryExplained.class);
  }

  @Test
  void acceptsARedeliveryAfterTheDeadline() {
    script.at(0).joins(1, PLAIN).joins(2, PLAIN).sends(PLAIN, 1);
    script.at(10).took(1, PLAIN, 0, 1);
    script.at(2_010).acks(script.took(2, PLAIN, 0, 2));

    holds();
    assertEquals(Map.of(Cause.DEADLINE, 1L), script.verdict().redeliveries());
  }

  @Test
  void reportsARedeliveryBeforeTheDeadline() {
    script.at(0).joins(1, PLAIN).joins(2, PLAIN).sends(PLAIN, 1);
    script.at(10).took(1, PLAIN, 0, 1);
    script.at(1_800).acks(script.took(2, PLAIN, 0, 2));

    breaks(RedeliveryExplained.class);
  }

  @Test
  void reportsARedeliveryDuringARenewedLease() {
    script.at(0).joinsRenewing(1, PLAIN).joins(2, PLAIN).sends(PLAIN, 1);
    script.at(10).took(1, PLAIN, 0, 1);
    script.at(5_000).acks(script.took(2, PLAIN, 0, 2));

    breaks(RedeliveryExplained.class);
  }

  @Test
  void acceptsARedeliveryAfterAKill() {
    script.at(0).joinsRenewing(1, PLAIN).joinsRenewing(2, PLAIN).sends(PLAIN, 2);
    script.at(10).took(1, PLAIN, 0, 1);
    script.at(20).took(2, PLAIN, 1, 1);
    script.at(500).dies(1);
    script.at(1_600).acks(script.took(2, PLAIN, 0, 2));
    script.pause(2_000, 4_000).at(3_900).acks(script.took(2, PLAIN, 1, 1));

    holds();
    assertEquals(Map.of(Cause.CONSUMER_LEFT, 1L, Cause.PAUSE, 1L), script.verdict().redeliveries());
  }

  @Test
  void acceptsARedeliveryAfterTheDelayOfANack() {
    script.at(0).joins(1, PLAIN).sends(PLAIN, 1);
    script.at(10).settles(script.took(1, PLAIN, 0, 1), Settling.NACK, 1_000, Outcome.OK);
    script.at(1_020).acks(script.took(1, PLAIN, 0, 2));

    holds();
  }

  @Test
  void reportsARedeliveryDuringTheDelayOfANack() {
    script.at(0).joins(1, PLAIN).sends(PLAIN, 1);
    script.at(10).settles(script.took(1, PLAIN, 0, 1), Settling.NACK, 1_000, Outcome.OK);
    script.at(500).acks(script.took(1, PLAIN, 0, 2));

    breaks(RedeliveryExplained.class);
  }

  @Test
  void acceptsALateAcknowledgementIfNoOtherConsumerGotTheMessage() {
    script.at(0).joins(1, PLAIN).sends(PLAIN, 1);
    Taken taken = script.at(10).took(1, PLAIN, 0, 1);
    script.at(3_000).acks(taken);

    holds();
  }

  @Test
  void reportsALateAcknowledgementIfAnotherConsumerGotTheMessage() {
    script.at(0).joins(1, PLAIN).joins(2, PLAIN).sends(PLAIN, 1);
    Taken first = script.at(10).took(1, PLAIN, 0, 1);
    Taken second = script.at(2_100).took(2, PLAIN, 0, 2);
    script.at(2_200).acks(first).acks(second);

    breaks(RedeliveryExplained.class);
  }

  @Test
  void reportsARefusedAcknowledgementOfAValidLease() {
    script.at(0).joins(1, PLAIN).joins(2, PLAIN).sends(PLAIN, 1);
    script.at(10).settles(script.took(1, PLAIN, 0, 1), Settling.ACK, 0, Outcome.FAIL);
    script.at(2_100).acks(script.took(2, PLAIN, 0, 2));

    breaks(RedeliveryExplained.class);
  }

  @Test
  void acceptsADeliveryAfterTheEndOfItsLease() {
    script.at(0).joins(1, PLAIN).joins(2, PLAIN).sends(PLAIN, 1);
    var early = script.lease();
    script.at(2_100).acks(script.took(2, PLAIN, 0, 2));
    script.at(2_150).tookLate(1, PLAIN, 0, 1, early, -10);
    script.pause(0, 5);

    holds();
    assertEquals(1, script.verdict().redeliveries().get(Cause.HANDED_OUT_LATE));
  }

  @Test
  void reportsTwoLeasesThatAreValidAtTheSameTime() {
    script.at(0).joins(1, PLAIN).joins(2, PLAIN).sends(PLAIN, 1);
    var early = script.lease();
    Taken second = script.at(100).took(2, PLAIN, 0, 1);
    script.at(150).tookLate(1, PLAIN, 0, 1, early, 1_900);
    script.acks(second);

    breaks(RedeliveryExplained.class);
  }

  @Test
  void acceptsARedeliveryAfterAnExtendedLease() {
    script.at(0).joins(1, PLAIN).joins(2, PLAIN).sends(PLAIN, 1);
    Taken taken = script.at(10).took(1, PLAIN, 0, 1);
    script.at(1_000).settles(taken, Settling.EXTEND, 4_000, Outcome.OK);
    script.at(5_100).acks(script.took(2, PLAIN, 0, 2));

    holds();
  }

  @Test
  void reportsARedeliveryDuringAnExtendedLease() {
    script.at(0).joins(1, PLAIN).joins(2, PLAIN).sends(PLAIN, 1);
    Taken taken = script.at(10).took(1, PLAIN, 0, 1);
    script.at(1_000).settles(taken, Settling.EXTEND, 4_000, Outcome.OK);
    script.at(2_500).acks(script.took(2, PLAIN, 0, 2));

    breaks(RedeliveryExplained.class);
  }

  @Test
  void acceptsTheExtendedLeaseInsteadOfItsAnswer() {
    script.at(0).joins(1, PLAIN).sends(PLAIN, 1);
    script.at(10).reports(script.took(1, PLAIN, 0, 1), Settling.EXTEND, 3_500);
    script.at(600).acks(script.tookLate(1, PLAIN, 0, 1, script.lease(), 2_970));

    holds();
  }

  @ParameterizedTest
  @CsvSource({"OK, 1, 2970", "UNKNOWN, 2, 2970", "UNKNOWN, 1, 2000"})
  void reportsOtherRedeliveriesAfterAnExtension(Outcome answer, int consumer, long leftMillis) {
    script.at(0).joins(1, PLAIN).joins(2, PLAIN).sends(PLAIN, 1);
    script.at(10).settles(script.took(1, PLAIN, 0, 1), Settling.EXTEND, 3_500, answer);
    script.at(600).acks(script.tookLate(consumer, PLAIN, 0, 1, script.lease(), leftMillis));

    assertEquals(List.of("RedeliveryExplained", "AttemptsExact"), script.verdict().broken());
  }

  @Test
  void reportsARepeatedAttemptNumber() {
    script.at(0).joins(1, PLAIN).sends(PLAIN, 1);
    script.at(10).settles(script.took(1, PLAIN, 0, 1), Settling.NACK, 0, Outcome.OK);
    script.at(20).acks(script.took(1, PLAIN, 0, 1));

    breaks(AttemptsExact.class);
  }

  @Test
  void reportsASkippedAttempt() {
    script.at(0).joins(1, PLAIN).sends(PLAIN, 1);
    script.at(10).settles(script.took(1, PLAIN, 0, 1), Settling.NACK, 0, Outcome.OK);
    script.at(20).acks(script.took(1, PLAIN, 0, 3));

    breaks(AttemptsExact.class);
  }

  @Test
  void acceptsASkippedAttemptWhoseLeaseEndedAtTheConsumer() {
    script.at(0).joins(1, PLAIN).sends(PLAIN, 1);
    script.at(10).settles(script.took(1, PLAIN, 0, 1), Settling.NACK, 0, Outcome.OK);
    script.at(2_020).acks(script.took(1, PLAIN, 0, 3));

    holds();
    assertEquals(1, script.verdict().unseenAttempts());
  }

  @Test
  void reportsASkippedAttemptIfTheConsumerRenewsItsLeases() {
    script.at(0).joinsRenewing(1, PLAIN).sends(PLAIN, 1);
    script.at(10).settles(script.took(1, PLAIN, 0, 1), Settling.NACK, 0, Outcome.OK);
    script.at(2_020).acks(script.took(1, PLAIN, 0, 3));

    breaks(AttemptsExact.class);
  }

  /** The reader has not seen the message yet when its second attempt arrives. */
  @ParameterizedTest
  @CsvSource({"3000, true", "5000, false"})
  void acceptsALostFirstAttemptOnlyWithinOneLeaseOfAPause(long atMillis, boolean accepted) {
    script.at(0).joinsRenewing(1, PLAIN).pause(1_000, 2_000);
    script.at(atMillis).sends(PLAIN, 1).acks(script.took(1, PLAIN, 0, 2));
    assertEquals(accepted ? List.of() : List.of("AttemptsExact"), script.verdict().broken());
  }

  @Test
  void acceptsASkippedAttemptOfADeadConsumer() {
    script.at(0).joins(1, PLAIN).joins(2, PLAIN).sends(PLAIN, 1);
    script.at(10).dies(2);
    script.at(1_500).acks(script.took(1, PLAIN, 0, 2));

    holds();
    assertEquals(1, script.verdict().unseenAttempts());
  }

  @Test
  void acceptsASkippedAttemptShortlyAfterAConsumerDied() {
    script.at(0).joins(1, PLAIN).joins(2, PLAIN).dies(1);
    script.at(900).sends(PLAIN, 1);
    script.at(1_000).acks(script.took(2, PLAIN, 0, 2));

    holds();
    assertEquals(1, script.verdict().unseenAttempts());
  }

  @Test
  void reportsASkippedAttemptLongAfterAConsumerDied() {
    script.at(0).joins(1, PLAIN).joins(2, PLAIN).dies(1);
    script.at(1_100).sends(PLAIN, 1);
    script.at(1_200).acks(script.took(2, PLAIN, 0, 2));

    breaks(AttemptsExact.class);
  }

  @Test
  void acceptsTheSameAttemptAfterARelease() {
    script.at(0).joins(1, PLAIN).sends(PLAIN, 1);
    script.at(10).settles(script.took(1, PLAIN, 0, 1), Settling.RELEASE, 0, Outcome.OK);
    script.at(20).acks(script.took(1, PLAIN, 0, 1));

    holds();
  }

  @Test
  void acceptsTheSameAttemptAfterTheConsumerClosed() {
    script.at(0).joins(1, PLAIN).joins(2, PLAIN).sends(PLAIN, 1);
    script.at(10).closes(1);
    script.at(11).took(1, PLAIN, 0, 1);
    script.at(20).acks(script.took(2, PLAIN, 0, 1));

    holds();
  }

  @Test
  void acceptsTheSameAttemptAfterTheConsumerDied() {
    script.at(0).joins(1, PLAIN).joins(2, PLAIN).sends(PLAIN, 1);
    script.at(10).took(1, PLAIN, 0, 1);
    script.at(20).dies(1);
    script.at(1_100).acks(script.took(2, PLAIN, 0, 1));

    holds();
  }

  @Test
  void reportsAReleaseThatCountsAsAnAttempt() {
    script.at(0).joins(1, PLAIN).sends(PLAIN, 1);
    script.at(10).settles(script.took(1, PLAIN, 0, 1), Settling.RELEASE, 0, Outcome.OK);
    script.at(20).acks(script.took(1, PLAIN, 0, 2));

    breaks(AttemptsExact.class);
  }

  @Test
  void reportsTooManyAttempts() {
    script.at(0).joins(1, PLAIN).sends(PLAIN, 1);
    for (int attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
      Taken taken = script.at(10L * attempt).took(1, PLAIN, 0, attempt);
      script.settles(taken, Settling.NACK, 0, Outcome.OK);
    }
    script.at(100).acks(script.took(1, PLAIN, 0, MAX_ATTEMPTS + 1));

    breaks(AttemptsExact.class);
  }

  @Test
  void acceptsDeadLettersAfterTheLastAttemptOrOnRequest() {
    script.at(0).joins(1, PLAIN).sends(PLAIN, 2);
    for (int attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
      Taken taken = script.at(10L * attempt).took(1, PLAIN, 0, attempt);
      script.settles(taken, Settling.NACK, 0, Outcome.OK);
    }
    script.settles(script.took(1, PLAIN, 1, 1), Settling.DEAD_LETTER, 0, Outcome.OK);
    script.dead(PLAIN, 0, 1);

    holds();
  }

  @Test
  void reportsAMessageThatIsNeverSettled() {
    script.at(0).joins(1, PLAIN).sends(PLAIN, 1);
    script.at(10).settles(script.took(1, PLAIN, 0, 1), Settling.NACK, 0, Outcome.OK);

    breaks(EveryMessageEnds.class);
  }

  @Test
  void reportsAnEarlyOrDuplicateDeadLetter() {
    script.at(0).joins(1, PLAIN).sends(PLAIN, 1);
    script.at(10).settles(script.took(1, PLAIN, 0, 1), Settling.NACK, 0, Outcome.OK);
    script.dead(PLAIN, 0, 0);

    breaks(EveryMessageEnds.class);
    assertTrue(script.verdict().problems().get(0).contains("(2 times)"));
  }

  @Test
  void reportsADeadLetterThatWasAcknowledged() {
    script.at(0).joins(1, PLAIN).sends(PLAIN, 1);
    script.at(10).acks(script.took(1, PLAIN, 0, 1)).dead(PLAIN, 0);

    breaks(EveryMessageEnds.class);
  }

  @Test
  void acceptsAnAcknowledgementWithAnUnknownOutcome() {
    script.at(0).joins(1, PLAIN).sends(PLAIN, 1);
    script.at(10).settles(script.took(1, PLAIN, 0, 1), Settling.ACK, 0, Outcome.UNKNOWN);

    var verdict = script.verdict();

    assertEquals(List.of(), verdict.problems());
    assertEquals(1, verdict.maybeAcked());
  }

  @Test
  void refusesAHistoryOfAConsumerThatNeverJoined() {
    script.at(0).sends(PLAIN, 1).took(7, PLAIN, 0, 1);

    assertTrue(script.verdict().problems().get(0).startsWith("BROKEN: the history is well-formed"));
  }
}
