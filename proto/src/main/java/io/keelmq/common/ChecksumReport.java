package io.keelmq.common;

import io.keelmq.v1.ReplicaStatus;
import io.keelmq.v1.StateDigest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The checksum report of one voter, and the rules by which other voters prove its state wrong.
 * Voters with equal digests have made the same changes up to that entry; voters with equal sums of
 * rows have the same rows. Immutable.
 *
 * @param peerId address and incarnation
 * @param digests checksums of all row changes, in hex, by the last entry that each covers
 * @param sums checksums of all rows that exist after an entry, in hex, by that entry
 * @param inheritedUpTo rows up to this entry are, as far as is known, copied from another replica;
 *     0: none are
 */
public record ChecksumReport(
    String node,
    String peerId,
    SortedMap<Long, String> digests,
    SortedMap<Long, String> sums,
    long inheritedUpTo) {

  /** An entry after which two voters differ, and the kind of checksum that differs. */
  public record Difference(long entry, Kind kind) {}

  /** The kinds of checksums. */
  public enum Kind {
    DIGEST("digest"),
    SUM("sum of rows");

    private final String text;

    Kind(String text) {
      this.text = text;
    }

    public String text() {
      return text;
    }
  }

  /** Reads the report from a replica's status. */
  public static ChecksumReport of(ReplicaStatus status) {
    var digests = new TreeMap<Long, String>();
    for (StateDigest digest : status.getDigestsList()) {
      digests.put(digest.getIndex() - 1, digest.getDigest());
    }
    if (status.getAppliedIndex() > 0 && !status.getDigest().isEmpty()) {
      digests.put(status.getAppliedIndex(), status.getDigest());
    }
    var sums = new TreeMap<Long, String>();
    for (StateDigest sum : status.getRowSumsList()) {
      sums.put(sum.getIndex(), sum.getDigest());
    }
    return new ChecksumReport(
        status.getNode(), status.getPeerId(), digests, sums, status.getInheritedUpTo());
  }

  public SortedMap<Long, String> of(Kind kind) {
    return kind == Kind.DIGEST ? digests : sums;
  }

  /** Whether the voter derived all of its rows from the log itself. */
  public boolean madeItsOwn() {
    return inheritedUpTo == 0;
  }

  /**
   * The first entry after the copied state of another voter at which both have the same rows. Each
   * of the two applies later entries independently; up to there the other voter may only repeat
   * what it copied. Equal digests are not enough: they do not cover a wrong row that was copied.
   */
  public OptionalLong sharesRowsWith(ChecksumReport inheritor) {
    return inheritor.sums.tailMap(inheritor.inheritedUpTo + 1).entrySet().stream()
        .filter(sum -> sum.getValue().equals(sums.get(sum.getKey())))
        .mapToLong(Map.Entry::getKey)
        .min();
  }

  /** The first entry at which the two voters differ. */
  public Optional<Difference> differenceFrom(ChecksumReport other) {
    return differencesFrom(other).min(Comparator.comparingLong(Difference::entry));
  }

  private Stream<Difference> differencesFrom(ChecksumReport other) {
    return Stream.of(Kind.values())
        .flatMap(kind ->
            of(kind).entrySet().stream()
                .filter(own -> differs(own.getValue(), other.of(kind).get(own.getKey())))
                .map(own -> new Difference(own.getKey(), kind)));
  }

  private static boolean differs(String own, String theirs) {
    return theirs != null && !theirs.equals(own);
  }

  /**
   * The first entry at which a majority of all voters agrees on a checksum that differs from this
   * voter's. The state of this voter is then wrong. A voter with copied rows repeats the checksums
   * of another one. It counts only for entries after one at which it had the same rows as this
   * voter.
   *
   * @param others reports of the other voters, as far as they are known
   * @param voters number of voters in the group
   * @param shared for a voter with copied rows, a remembered entry at which it has since had the
   *     same rows as this voter; empty: none
   */
  public Optional<Difference> outvotedBy(
      Collection<ChecksumReport> others,
      int voters,
      Function<ChecksumReport, OptionalLong> shared) {
    List<Evidence> testimonies = new ArrayList<>();
    for (ChecksumReport other : others) {
      if (other.madeItsOwn()) {
        testimonies.add(new Evidence(other, 0));
      } else {
        LongStream.concat(sharesRowsWith(other).stream(), shared.apply(other).stream())
            .min()
            .ifPresent(entry -> testimonies.add(new Evidence(other, entry)));
      }
    }
    return testimonies.stream()
        .flatMap(evidence -> differencesFrom(evidence.of()))
        .distinct()
        .filter(difference -> outvoted(difference, testimonies, voters))
        .min(Comparator.comparingLong(Difference::entry));
  }

  /** The report of a voter, which counts for entries after {@code behind}. */
  private record Evidence(ChecksumReport of, long behind) {}

  private boolean outvoted(Difference at, List<Evidence> testimonies, int voters) {
    Map<String, Integer> votes = new HashMap<>();
    for (Evidence evidence : testimonies) {
      String vote = evidence.of().of(at.kind()).get(at.entry());
      if (at.entry() > evidence.behind() && differs(of(at.kind()).get(at.entry()), vote)) {
        votes.merge(vote, 1, Integer::sum);
      }
    }
    return votes.values().stream().anyMatch(count -> count * 2 > voters);
  }

  /**
   * Whether the copied state of this voter is the state of the group. After it, this voter has the
   * same rows as a majority that derived theirs from the log, or as all voters, and no voter
   * differs.
   *
   * @param others reports of the other voters, as far as they are known
   * @param voters number of voters in the group
   */
  public boolean isConfirmedBy(Collection<ChecksumReport> others, int voters) {
    if (madeItsOwn() || others.stream().anyMatch(other -> differenceFrom(other).isPresent())) {
      return false;
    }
    List<ChecksumReport> same =
        others.stream().filter(other -> other.sharesRowsWith(this).isPresent()).toList();
    long own = same.stream().filter(ChecksumReport::madeItsOwn).count();
    return own * 2 > voters || same.size() == voters - 1;
  }

  /**
   * Whether another voter is known to be wrong where the two differ: a majority that derived its
   * rows from the log has the same checksum as this voter.
   *
   * @param others reports of the other voters, as far as they are known
   * @param voters number of voters in the group
   */
  public boolean isUpheldAgainst(
      ChecksumReport other, Collection<ChecksumReport> others, int voters) {
    return differencesFrom(other).anyMatch(at -> isConfirmedByMajority(at, others, voters));
  }

  private boolean isConfirmedByMajority(
      Difference at, Collection<ChecksumReport> others, int voters) {
    String word = of(at.kind()).get(at.entry());
    long same =
        Stream.concat(Stream.of(this), others.stream())
            .filter(ChecksumReport::madeItsOwn)
            .filter(each -> word.equals(each.of(at.kind()).get(at.entry())))
            .count();
    return same * 2 > voters;
  }

  /**
   * Whether the two voters have equal checksums of the same kind at an entry after a difference.
   */
  public boolean agreesBehind(Difference before, ChecksumReport other) {
    return of(before.kind()).tailMap(before.entry() + 1).entrySet().stream()
        .anyMatch(own -> own.getValue().equals(other.of(before.kind()).get(own.getKey())));
  }
}
