package io.keelmq.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.common.ChecksumReport.Difference;
import io.keelmq.common.ChecksumReport.Kind;
import io.keelmq.v1.ReplicaStatus;
import io.keelmq.v1.StateDigest;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ChecksumReportTest {

  private static final Map<Long, String> A_B = Map.of(10L, "a", 20L, "b");
  private static final ChecksumReport OWN = made(A_B, Map.of(15L, "r"));

  private static ChecksumReport made(Map<Long, String> digests, Map<Long, String> sums) {
    return inherited(0, digests, sums);
  }

  private static ChecksumReport made(Map<Long, String> digests) {
    return made(digests, Map.of());
  }

  private static ChecksumReport inherited(
      long upTo, Map<Long, String> digests, Map<Long, String> sums) {
    return new ChecksumReport("n", "p", new TreeMap<>(digests), new TreeMap<>(sums), upTo);
  }

  private static Optional<Difference> outvoted(
      ChecksumReport accused, int voters, ChecksumReport... others) {
    return accused.outvotedBy(List.of(others), voters, inheritor -> OptionalLong.empty());
  }

  private static Optional<Difference> digestAt(long entry) {
    return Optional.of(new Difference(entry, Kind.DIGEST));
  }

  private static Optional<Difference> sumAt(long entry) {
    return Optional.of(new Difference(entry, Kind.SUM));
  }

  @Test
  void assignsEachDigestToTheLastEntryThatItCovers() {
    var checksumReport =
        ChecksumReport.of(
            ReplicaStatus.newBuilder()
                .setNode("n1")
                .setPeerId("h:1:2")
                .setAppliedIndex(1_024)
                .setDigest("dd")
                .addDigests(StateDigest.newBuilder().setIndex(1_024).setDigest("cc"))
                .addRowSums(StateDigest.newBuilder().setIndex(900).setDigest("rr"))
                .setInheritedUpTo(7)
                .build());

    assertEquals(Map.of(1_023L, "cc", 1_024L, "dd"), checksumReport.digests());
    assertEquals(Map.of(900L, "rr"), checksumReport.sums());
    assertEquals(
        "n1 h:1:2 7",
        checksumReport.node()
            + " "
            + checksumReport.peerId()
            + " "
            + checksumReport.inheritedUpTo());
    assertEquals(Map.of(), ChecksumReport.of(ReplicaStatus.getDefaultInstance()).digests());
  }

  @Test
  void isWrongIfAMajorityAgreesOnAnotherChecksum() {
    var c = made(Map.of(10L, "a", 20L, "c"));

    assertEquals(digestAt(20), outvoted(OWN, 3, c, made(Map.of(20L, "c"))));
    assertEquals(
        digestAt(10), outvoted(OWN, 3, made(Map.of(10L, "x")), made(Map.of(10L, "x", 20L, "c"))));
    var rows = made(A_B, Map.of(15L, "other"));
    assertEquals(
        sumAt(15), outvoted(OWN, 3, rows, rows), "the sums differ although all digests are equal");
  }

  @Test
  void decidesNothingWithoutAMajority() {
    var c = made(Map.of(20L, "c"));
    assertEquals(Optional.empty(), outvoted(OWN, 3, c, made(Map.of())));
    assertEquals(Optional.empty(), outvoted(OWN, 3, c, made(Map.of(20L, "d"))));
    assertEquals(Optional.empty(), outvoted(OWN, 5, c, c));
    assertEquals(Optional.empty(), outvoted(OWN, 3, made(Map.of(20L, "b")), c));
    assertEquals(
        Optional.empty(), outvoted(OWN, 3, made(Map.of(30L, "c")), made(Map.of(30L, "c"))));
  }

  @Test
  void votesForADigestAndForASumAreCountedSeparately() {
    var digest = made(Map.of(20L, "c"), Map.of());
    var sum = made(Map.of(), Map.of(15L, "c"));

    assertEquals(Optional.empty(), outvoted(OWN, 3, digest, sum));
  }

  @Test
  void aCopyDoesNotCountAsASecondVote() {
    // The copy repeats the rows of its source, so the source alone may be wrong.
    var source = made(Map.of(10L, "x", 20L, "y"));
    var copy = inherited(5, Map.of(10L, "x", 20L, "y"), Map.of());

    assertEquals(Optional.empty(), outvoted(OWN, 3, source, copy));
    assertEquals(Optional.empty(), outvoted(source, 3, OWN, copy));
  }

  @Test
  void aCopyOfWrongRowsDoesNotCountEvenIfItsDigestsWereEqual() {
    // No digest covered the wrong row when it was copied. Entry 30 reads this row.
    var own = made(Map.of(10L, "a", 20L, "b", 30L, "c"), Map.of(15L, "r"));
    var source = made(Map.of(10L, "a", 20L, "b", 30L, "x"), Map.of(15L, "w"));
    var copy = inherited(5, Map.of(10L, "a", 20L, "b", 30L, "x"), Map.of(15L, "w"));

    assertEquals(Optional.empty(), outvoted(own, 3, source, copy));
    assertFalse(copy.isConfirmedBy(List.of(own, source), 3));
    assertFalse(own.isUpheldAgainst(source, List.of(source, copy), 3));
    assertFalse(source.isUpheldAgainst(own, List.of(own, copy), 3), "the copy repeats its source");
  }

  @Test
  void aCopyCountsAfterAnEntryWithEqualRows() {
    var own = made(Map.of(20L, "b", 30L, "c"), Map.of(15L, "r"));
    var source = made(Map.of(20L, "b", 30L, "x"));
    var copy = inherited(14, Map.of(20L, "b", 30L, "x"), Map.of(15L, "r"));

    assertEquals(digestAt(30), outvoted(own, 3, source, copy));

    var later = inherited(15, Map.of(20L, "b", 30L, "x"), Map.of(15L, "r"));
    assertEquals(
        Optional.empty(),
        outvoted(own, 3, source, later),
        "the rows were equal only at the last copied entry");
    assertEquals(
        digestAt(30),
        own.outvotedBy(List.of(source, later), 3, inheritor -> OptionalLong.of(16)),
        "an earlier comparison found equal rows at entry 16");
  }

  @Test
  void aWrongCopyCanBeOutvoted() {
    var copy = inherited(5, Map.of(10L, "x", 20L, "y"), Map.of());

    assertEquals(digestAt(10), outvoted(copy, 3, OWN, OWN));
  }

  @Test
  void copiedRowsAreConfirmedByAMajorityWithOwnRowsOrByAllVoters() {
    var copy = inherited(12, A_B, Map.of(15L, "r"));
    var silent = made(A_B);

    assertTrue(copy.isConfirmedBy(List.of(OWN, OWN), 3));
    assertTrue(copy.isConfirmedBy(List.of(OWN, copy), 3), "all voters have the same rows");
    assertFalse(copy.isConfirmedBy(List.of(OWN), 3), "the silent voter may have other rows");
    assertFalse(
        copy.isConfirmedBy(List.of(OWN, silent), 3), "a voter without a sum confirms nothing");
    assertFalse(
        copy.isConfirmedBy(List.of(OWN, OWN, copy), 5),
        "only two of five voters have rows of their own");
    assertTrue(copy.isConfirmedBy(List.of(OWN, OWN, OWN, silent), 5));
    assertFalse(OWN.isConfirmedBy(List.of(OWN, OWN), 3), "it has no copied rows");
  }

  @Test
  void copiedRowsAreNotConfirmedWhileAVoterDiffers() {
    var copy = inherited(12, A_B, Map.of(15L, "r"));

    assertFalse(copy.isConfirmedBy(List.of(OWN, OWN, OWN, made(Map.of(20L, "c"))), 5));
    assertFalse(copy.isConfirmedBy(List.of(OWN, OWN, OWN, made(A_B, Map.of(15L, "x"))), 5));
  }

  @Test
  void copiedRowsAreNotConfirmedByChecksumsOfCopiedEntries() {
    var copy = inherited(15, A_B, Map.of(15L, "r"));

    assertFalse(copy.isConfirmedBy(List.of(OWN, OWN), 3));
  }

  @Test
  void aCopyDoesNotCountUpToTheFirstEntryWithEqualRows() {
    // The row that was wrong at entry 15 was overwritten before entry 25, so all have the same rows
    // again.
    var own = made(A_B, Map.of(15L, "r", 25L, "s"));
    var source = made(A_B, Map.of(15L, "w", 25L, "s"));
    var copy = inherited(5, A_B, Map.of(15L, "w", 25L, "s"));

    assertEquals(Optional.empty(), outvoted(own, 3, source, copy));

    var later = inherited(5, Map.of(30L, "x"), Map.of(15L, "w", 25L, "s"));
    var laterSource = made(Map.of(30L, "x"), Map.of(15L, "w", 25L, "s"));
    var laterOwn = made(Map.of(30L, "c"), Map.of(15L, "r", 25L, "s"));
    assertEquals(
        digestAt(30), outvoted(laterOwn, 3, laterSource, later), "after entry 25 the copy counts");
  }

  @Test
  void digestsOfCopiedEntriesDoNotCount() {
    var own = made(Map.of(10L, "a"), Map.of(25L, "s"));
    var source = made(Map.of(10L, "x"), Map.of(25L, "s"));
    var copy = inherited(20, Map.of(10L, "x"), Map.of(25L, "s"));

    assertEquals(Optional.empty(), outvoted(own, 3, source, copy));
    assertEquals(
        Optional.empty(),
        own.outvotedBy(List.of(source, copy), 3, inheritor -> OptionalLong.of(25)));
  }

  @Test
  void isCorrectIfAMajorityWithOwnRowsAgrees() {
    var wrong = made(Map.of(10L, "a", 20L, "x"));

    assertTrue(OWN.isUpheldAgainst(wrong, List.of(OWN, wrong), 3));
    assertFalse(OWN.isUpheldAgainst(wrong, List.of(wrong), 3));
    assertFalse(
        OWN.isUpheldAgainst(wrong, List.of(wrong), 2), "one of two voters is not a majority");
    var copy = inherited(5, A_B, Map.of(15L, "r"));
    assertFalse(
        OWN.isUpheldAgainst(wrong, List.of(copy, wrong), 3), "the copy may come from this voter");
    assertFalse(copy.isUpheldAgainst(wrong, List.of(OWN, wrong), 3));
    assertTrue(
        copy.isUpheldAgainst(wrong, List.of(OWN, OWN, OWN, wrong), 5),
        "the others are a majority without the copy");
    assertFalse(OWN.isUpheldAgainst(OWN, List.of(OWN, wrong), 3), "the two voters do not differ");
  }

  @Test
  void comparesLaterChecksumsOfTheSameKindOnly() {
    var other = made(Map.of(20L, "b"), Map.of(15L, "x"));

    assertTrue(OWN.agreesBehind(new Difference(10, Kind.DIGEST), other));
    assertFalse(OWN.agreesBehind(new Difference(20, Kind.DIGEST), other));
    assertFalse(OWN.agreesBehind(new Difference(10, Kind.SUM), other));
  }
}
