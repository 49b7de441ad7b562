package io.keelmq.chaos.drills;

import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.chaos.checks.DigestsAgree;
import io.keelmq.chaos.drills.UpgradePlan.Side;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The verdict on an upgrade itself, in addition to the promises to its clients. Observations are
 * recorded during the steps and judged at the end. Owned by one thread.
 */
final class UpgradeVerdict {

  /** The messages by which a release reports that a group is newer than itself. */
  private static final List<String> CLEAR =
      List.of(
          "this group runs at feature level",
          "start the version that wrote it",
          "was written by a newer version");

  /** The outcome of a request for a topic with a size limit for its queues. */
  enum Size {
    REFUSED,
    TAKEN,
    /** By a release that does not know the setting: the topic exists and retains everything. */
    OVERLOOKED
  }

  private final DigestsAgree digests;
  private final List<String> flaws = new ArrayList<>();
  private final Set<Side> ledWhileMixed = EnumSet.noneOf(Side.class);
  private final Set<Side> cameBySnapshot = EnumSet.noneOf(Side.class);
  private final Map<Side, Size> sizeWhileMixed = new EnumMap<>(Side.class);
  private int leadersKilledWhileMixed;
  private int wentBack;
  private int oldest = LevelRange.FIRST;
  private int reached;
  private int newest;
  private Size sizeAfterRise = Size.REFUSED;
  private String oldReleaseOutput = "";
  private String refusal = "";

  UpgradeVerdict(int replicas) {
    digests = new DigestsAgree(replicas);
  }

  /** Sets the highest level that the old release supports; 0 if it has no feature levels. */
  void supportedByOld(int level) {
    oldest = Math.max(LevelRange.FIRST, level);
  }

  /** Records a level while any broker still has the old release. */
  void levelBeforeRise(String node, int level) {
    if (level > oldest) {
      flaws.add(
          "%s is at feature level %d while a broker of the old release runs, expected %d"
              .formatted(node, level, oldest));
    }
  }

  void ledWhileMixed(Side side) {
    ledWhileMixed.add(side);
  }

  void leaderKilledWhileMixed() {
    leadersKilledWhileMixed++;
  }

  /** A replica of this side installed a snapshot from a leader of the other side. */
  void cameBySnapshot(Side receiver) {
    cameBySnapshot.add(receiver);
  }

  void sizeWhileMixed(Side leader, Size what) {
    sizeWhileMixed.put(leader, what);
  }

  /** A broker moved back to the old release, became a voter there and caught up. */
  void wentBack() {
    wentBack++;
  }

  /**
   * @param level of the group, with all brokers on the new release
   * @param newestLevel the highest level that this release supports
   */
  void reached(int level, int newestLevel) {
    reached = level;
    newest = newestLevel;
  }

  void sizeAfterRise(Size what) {
    sizeAfterRise = what;
  }

  /**
   * Records how a broker of the old release exited on a folder of the upgraded group.
   *
   * @param output its last lines; empty if it did not exit
   */
  void oldOneEnded(String output) {
    oldReleaseOutput = output;
    refusal =
        output
            .lines()
            .filter(line -> CLEAR.stream().anyMatch(line::contains))
            .map(String::strip)
            .findFirst()
            .orElse("");
  }

  /** The line with the reason for its refusal; empty if there was none. */
  String refusal() {
    return refusal;
  }

  Map<Side, Size> sizesWhileMixed() {
    return new EnumMap<>(sizeWhileMixed);
  }

  void digest(String node, long index, String digest) {
    digests.digest(node, index, digest);
  }

  void sum(String node, long index, String sum) {
    digests.sum(node, index, sum);
  }

  /** Records a node in a wrong state after a step. */
  void flaw(String what) {
    flaws.add(what);
  }

  /** All broken or undemonstrated requirements; empty if there are none. */
  List<String> problems() {
    var problems = new ArrayList<>(flaws);
    for (Side side : Side.values()) {
      require(
          ledWhileMixed.contains(side),
          problems,
          "no %s broker led the mixed group".formatted(side));
      require(
          cameBySnapshot.contains(side),
          problems,
          "no %s replica installed a snapshot from a leader of the other release".formatted(side));
    }
    require(leadersKilledWhileMixed > 0, problems, "no leader of the mixed group was killed");
    require(wentBack > 0, problems, "no broker was downgraded to the old release");
    sizesWhileMixed(problems);
    require(
        newest > oldest && reached == newest,
        problems,
        "the group reached feature level %d, expected %d".formatted(reached, newest));
    require(
        sizeAfterRise == Size.TAKEN,
        problems,
        "retention by size at feature level %d: %s, expected TAKEN"
            .formatted(reached, sizeAfterRise));
    require(
        !oldReleaseOutput.isEmpty(),
        problems,
        "a broker of the old release was started on a folder of the upgraded group, and did not"
            + " end");
    require(
        oldReleaseOutput.isEmpty() || !refusal.isEmpty(),
        problems,
        "a broker of the old release ended on a folder of the upgraded group without one of %s: %s"
            .formatted(CLEAR, oldReleaseOutput));
    digests.end();
    digests.examples().forEach(example -> problems.add("the digests do not agree: " + example));
    return problems;
  }

  /**
   * In a mixed group, the features of the current level work, and those of a higher level do not.
   */
  private void sizesWhileMixed(List<String> problems) {
    boolean known = oldest >= Feature.RETENTION_BY_SIZE.level();
    Size expected = known ? Size.TAKEN : Size.REFUSED;
    require(
        sizeWhileMixed.get(Side.NEW) == expected,
        problems,
        "retention by size at a new leader of the mixed group: %s, expected %s"
            .formatted(sizeWhileMixed.get(Side.NEW), expected));
    require(
        (sizeWhileMixed.get(Side.OLD) == Size.TAKEN) == known,
        problems,
        "retention by size at an old leader: %s, and its release %s"
            .formatted(
                sizeWhileMixed.get(Side.OLD), known ? "supports it" : "does not support it"));
  }

  private static void require(boolean holds, List<String> problems, String what) {
    if (!holds) {
      problems.add(what);
    }
  }
}
