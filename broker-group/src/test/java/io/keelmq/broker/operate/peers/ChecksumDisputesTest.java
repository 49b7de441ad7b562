package io.keelmq.broker.operate.peers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.common.ChecksumReport;
import io.keelmq.common.ChecksumReport.Difference;
import io.keelmq.common.ChecksumReport.Kind;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ChecksumDisputesTest {

  private static final List<String> VOTERS = List.of("n1", "n2", "n3");
  private static final ChecksumReport OWN =
      checksumReport("n1", 0, Map.of(10L, "a"), Map.of(12L, "r"));
  private static final ChecksumReport OTHER = checksumReport("n2", 0, Map.of(10L, "x"), Map.of());

  private final ChecksumDisputes disputes = new ChecksumDisputes();

  private static ChecksumReport checksumReport(
      String node, long inheritedUpTo, Map<Long, String> digests, Map<Long, String> sums) {
    return new ChecksumReport(
        node, node + ":1:1", new TreeMap<>(digests), new TreeMap<>(sums), inheritedUpTo);
  }

  private void probe(ChecksumReport... reported) {
    disputes.evaluate(OWN, List.of(reported), VOTERS);
  }

  @Test
  void isReportedWhenItIsSeenTwiceRunning() {
    var agreeing = anotherIncarnation(checksumReport("n2", 0, Map.of(10L, "a"), Map.of()));

    probe(OTHER);
    assertEquals(Optional.empty(), disputes.undecided());
    probe(agreeing);
    probe(OTHER);
    assertEquals(Optional.empty(), disputes.undecided());
    probe(OTHER);
    assertEquals(Optional.of(new Difference(10, Kind.DIGEST)), disputes.undecided());
    probe(agreeing);
    assertEquals(Optional.empty(), disputes.undecided());
  }

  private static ChecksumReport anotherIncarnation(ChecksumReport of) {
    return new ChecksumReport(of.node(), of.peerId() + "1", of.digests(), of.sums(), 0);
  }

  @Test
  void whoDoesNotAnswerTakesNothingBack() {
    probe(OTHER);
    probe(OTHER);
    probe();
    assertTrue(disputes.undecided().isPresent());

    disputes.evaluate(OWN, List.of(), List.of("n1", "n3"));
    assertEquals(Optional.empty(), disputes.undecided(), "it votes no more");
  }

  @Test
  void aDifferenceThatIsKeptNoMoreIsStillThereUntilALaterSumAgrees() {
    var wrong = checksumReport("n2", 0, Map.of(10L, "a"), Map.of(12L, "w"));
    probe(wrong);
    probe(wrong);

    probe(checksumReport("n2", 0, Map.of(10L, "a"), Map.of()));
    assertEquals(Optional.of(new Difference(12, Kind.SUM)), disputes.undecided());

    var own = checksumReport("n1", 0, Map.of(10L, "a"), Map.of(12L, "r", 13L, "s"));
    disputes.evaluate(own, List.of(checksumReport("n2", 0, Map.of(), Map.of(13L, "s"))), VOTERS);
    assertEquals(Optional.empty(), disputes.undecided());
  }

  @Test
  void whatAMajorityDecidesIsNotReported() {
    var third = checksumReport("n3", 0, Map.of(10L, "a"), Map.of());

    probe(OTHER, third);
    probe(OTHER, third);

    assertEquals(Optional.empty(), disputes.undecided());
  }

  @Test
  void whoOnceHadTheSameRowsIsKnownByTheFirstEntryWhenTheirSumsHaveGone() {
    var copy = checksumReport("n3", 11, Map.of(), Map.of(12L, "r"));
    var later = checksumReport("n3", 11, Map.of(), Map.of(99L, "s"));
    assertEquals(OptionalLong.empty(), disputes.sharedWith(copy));

    probe(copy);
    probe();

    assertEquals(OptionalLong.of(12), disputes.sharedWith(later));
    disputes.evaluate(checksumReport("n1", 0, Map.of(), Map.of(99L, "s")), List.of(later), VOTERS);
    assertEquals(OptionalLong.of(12), disputes.sharedWith(later), "the first one");
    var laterCopy = checksumReport("n3", 12, Map.of(), Map.of());
    assertEquals(OptionalLong.empty(), disputes.sharedWith(laterCopy));
    var laterIncarnation = new ChecksumReport("n3", "n3:1:2", copy.digests(), copy.sums(), 11);
    assertEquals(OptionalLong.empty(), disputes.sharedWith(laterIncarnation));
  }

  @Test
  void whoTakesOtherRowsItselfKnowsOfNoAgreement() {
    var copy = checksumReport("n3", 11, Map.of(), Map.of(12L, "r"));
    probe(copy);
    var other = checksumReport("n1", 20, Map.of(), Map.of());

    disputes.evaluate(other, List.of(), VOTERS);

    assertEquals(OptionalLong.empty(), disputes.sharedWith(copy));
  }

  @Test
  void whatWasTheSameBeforeItTookItsRowsSaysNothing() {
    probe(checksumReport("n3", 12, Map.of(10L, "a"), Map.of(12L, "r")));

    assertEquals(
        OptionalLong.empty(), disputes.sharedWith(checksumReport("n3", 12, Map.of(), Map.of())));
  }
}
