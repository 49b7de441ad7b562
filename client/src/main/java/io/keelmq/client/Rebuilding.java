package io.keelmq.client;

import static io.keelmq.client.Replacement.find;
import static io.keelmq.client.Replacement.refused;

import io.keelmq.common.ChecksumReport;
import io.keelmq.common.ChecksumReport.Difference;
import io.keelmq.v1.Code;
import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.MemberStage;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Rebuilds a replica whose state an operator marked as wrong, from another one. That one must lead
 * first, because a replica is restored from its leader's snapshot and log. The wrong state is
 * quarantined in its data folder, only when the group continues without it, led by the correct
 * replica.
 *
 * <p>If a run stops at any point, the group continues what has begun for ten minutes; another run
 * continues from there. Not thread-safe.
 */
public final class Rebuilding {

  /** The group, as its leader reports it. Methods throw the exceptions of the client's calls. */
  public interface Group {
    List<GroupReplica> members();

    /** The status of the replica at this address; empty if it does not answer. */
    Optional<ReplicaStatus> statusAt(String clientAddress);

    /** Returns when that node leads. */
    void lead(String node);

    /**
     * Requests the replica at this address to rebuild itself from another one, unless it has done
     * so.
     *
     * @param source the node that must lead at that time
     */
    void rebuild(String clientAddress, String peerId, String source);
  }

  private final Group group;
  private final String wrong;
  private final String source;
  private final LongSupplier nanos;
  private final Runnable pause;
  private String stands = "nothing was changed";
  private String ownReport = "";

  /**
   * The source's term as leader when the rebuild was last requested; empty before the first
   * request.
   */
  private OptionalLong reportedInTerm = OptionalLong.empty();

  /**
   * @param wrong the node to rebuild
   * @param source the node with the correct state
   * @param nanos a monotonic clock
   * @param pause waits between two polls
   */
  public Rebuilding(Group group, String wrong, String source, LongSupplier nanos, Runnable pause) {
    this.group = group;
    this.wrong = wrong;
    this.source = source;
    this.nanos = nanos;
    this.pause = pause;
  }

  /**
   * Runs until the replica votes again as a new incarnation. Waits through elections and, if
   * another replica led in between, until the state of the two has been compared. A replica that
   * already has the correct state is not changed.
   *
   * @param progress receives a short description of each step
   * @throws RequestRejected if it is impossible; the text has the progress so far
   * @throws Unavailable if it is not done in time; the text has the progress so far
   */
  public void run(Duration limit, Consumer<String> progress) {
    long deadlineNanos = nanos.getAsLong() + limit.toNanos();
    String former = begin();
    while (true) {
      String trouble = "";
      try {
        String before = stands;
        boolean done = step(former);
        if (!stands.equals(before)) {
          progress.accept(stands);
        }
        if (done) {
          return;
        }
      } catch (Unavailable | OutcomeUnknown | Overloaded e) {
        // The next poll shows whether the step was applied.
        trouble = " (" + e.getMessage() + ")";
      } catch (RequestRejected e) {
        throw new RequestRejected(e.code(), e.getMessage() + "; so far: " + stands, e);
      }
      if (nanos.getAsLong() - deadlineNanos >= 0) {
        throw new Unavailable(
            Code.OUTCOME_UNKNOWN,
            "%s is not rebuilt after %d s: %s%s%s; a started rebuild continues by itself for ten minutes"
                .formatted(wrong, limit.toSeconds(), stands, trouble, ownReport));
      }
      pause.run();
    }
  }

  /**
   * @return the incarnation to replace; empty if it is already being replaced or is correct
   */
  private String begin() {
    if (wrong.equals(source)) {
      throw refused("%s cannot be rebuilt from its own state".formatted(wrong));
    }
    List<GroupReplica> members = group.members();
    Optional<ReplicaStatus> right = status(requireVoter(members, source));
    if (right.filter(ReplicaStatus::getReady).isEmpty()) {
      throw refused(
          "%s is not ready, so nothing can be rebuilt from it: %s"
              .formatted(source, right.map(ReplicaStatus::getReason).orElse("it does not answer")));
    }
    GroupReplica member = find(members, wrong).orElseThrow(() -> noVoter(members, wrong));
    if (member.getStage() == MemberStage.JOINING || member.getStage() == MemberStage.CATCHING_UP) {
      return "";
    }
    ReplicaStatus reported =
        status(requireVoter(members, wrong))
            .orElseThrow(() ->
                refused(
                    "%s does not answer: start its broker, or empty its data folder and then start it"
                        .formatted(wrong)));
    return haveSameRows(reported, right.get()) ? "" : reported.getPeerId();
  }

  private static GroupReplica requireVoter(List<GroupReplica> members, String node) {
    return find(members, node)
        .filter(member -> member.getStage() == MemberStage.VOTER)
        .orElseThrow(() -> noVoter(members, node));
  }

  private static RequestRejected noVoter(List<GroupReplica> members, String node) {
    return refused(
        "%s is not a voter of the group: the members are %s"
            .formatted(node, members.stream().map(GroupReplica::getNode).toList()));
  }

  private boolean step(String former) {
    List<GroupReplica> members = group.members();
    Optional<ReplicaStatus> right = status(requireVoter(members, source));
    if (right.isEmpty()) {
      // It answered at the start; one missing answer proves nothing.
      return false;
    }
    if (right.get().getRole() != ReplicaRole.LEADER) {
      stands = "transferring leadership to %s".formatted(source);
      lead();
      return false;
    }
    Optional<GroupReplica> member = find(members, wrong);
    Optional<ReplicaStatus> reported = member.flatMap(this::status);
    ownReport =
        reported
            .map(ReplicaStatus::getReason)
            .filter(why -> !why.isEmpty())
            .map(this::saying)
            .orElse("");
    if (reported.filter(status -> status.getPeerId().equals(former)).isPresent()) {
      stands = "asking %s to rebuild itself from %s".formatted(wrong, source);
      group.rebuild(member.orElseThrow().getClientAddress(), former, source);
      reportedInTerm = OptionalLong.of(right.get().getTerm());
      return false;
    }
    if (member.isEmpty() || reported.isEmpty() || !isBack(member.get(), reported.get())) {
      stands = "%s is rejoining".formatted(wrong);
      return false;
    }
    return hasRightRows(reported.get(), right.get());
  }

  private String saying(String reason) {
    return "; %s reports: %s".formatted(wrong, reason);
  }

  private void lead() {
    try {
      group.lead(source);
    } catch (RequestRejected e) {
      if (e.code() != Code.PRECONDITION_FAILED) {
        throw e;
      }
      // The source lags, members change, or a transfer to another node is in progress: retry.
      throw new Unavailable(e.code(), e.getMessage(), e);
    }
  }

  /**
   * A replica restored in one term of the source has its state; otherwise the two must be compared.
   */
  private boolean hasRightRows(ReplicaStatus reported, ReplicaStatus right) {
    boolean ledAllTheTime =
        reportedInTerm.isPresent() && reportedInTerm.getAsLong() == right.getTerm();
    Optional<Difference> difference =
        ChecksumReport.of(reported).differenceFrom(ChecksumReport.of(right));
    if (difference.isPresent()) {
      throw refused(
          "%s still differs from %s in the %s after entry %d; another replica may have led in the meantime: run this again"
              .formatted(wrong, source, difference.get().kind().text(), difference.get().entry()));
    }
    if (ledAllTheTime || haveSameRows(reported, right)) {
      stands = "%s votes, with the state of %s".formatted(wrong, source);
      return true;
    }
    stands =
        "%s votes; its state and that of %s will be compared about a minute after the next message"
            .formatted(wrong, source);
    return false;
  }

  private static boolean haveSameRows(ReplicaStatus one, ReplicaStatus other) {
    ChecksumReport checksumReport = ChecksumReport.of(one);
    return checksumReport.differenceFrom(ChecksumReport.of(other)).isEmpty()
        && ChecksumReport.of(other).sharesRowsWith(checksumReport).isPresent();
  }

  private static boolean isBack(GroupReplica member, ReplicaStatus status) {
    return member.getStage() == MemberStage.VOTER
        && status.getReady()
        && status.getPeerId().endsWith(":" + member.getIncarnation());
  }

  private Optional<ReplicaStatus> status(GroupReplica member) {
    return group.statusAt(member.getClientAddress());
  }
}
