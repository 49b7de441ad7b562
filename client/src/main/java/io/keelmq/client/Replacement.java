package io.keelmq.client;

import io.keelmq.v1.Code;
import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.MemberStage;
import io.keelmq.v1.ReplicaStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Replaces a replica, running or lost: the new one joins as a learner, votes when it has caught up,
 * and only then is the old one removed. Each step is a membership change that the group completes
 * by itself under any leader; this class only decides the next one.
 *
 * <p>The only state is the group's membership. So a run can stop at any point, even by a crash, and
 * another one with the same names continues from there. Not thread-safe.
 */
public final class Replacement {

  /** The replica to remove and the new one. */
  public record Wish(String leaving, String coming, String raftAddress, String clientAddress) {}

  /** The group, as its leader reports it. Methods throw the exceptions of the client's calls. */
  public interface Group {
    List<GroupReplica> members();

    void add(String node, String raftAddress, String clientAddress);

    void promote(String node);

    /** Refused if the remaining replicas would not be a majority. */
    void remove(String node);

    /** The status of the replica at this address; empty if it does not answer. */
    Optional<ReplicaStatus> statusAt(String clientAddress);

    /**
     * Opens an empty replica on a running broker without one. Without this, a broker opens only the
     * replica of the first broker group, and those of other groups when it starts.
     */
    default void host(String node, String clientAddress) {}
  }

  /** The next step. */
  enum Step {
    ADD,
    PROMOTE,
    AWAIT_VOTE,
    REMOVE,
    AWAIT_LEAVE,
    DONE
  }

  private final Group group;
  private final Wish change;
  private final LongSupplier nanos;
  private final Runnable pause;

  /**
   * @param nanos a monotonic clock
   * @param pause waits between two polls
   */
  public Replacement(Group group, Wish change, LongSupplier nanos, Runnable pause) {
    this.group = group;
    this.change = change;
    this.nanos = nanos;
    this.pause = pause;
  }

  /**
   * Runs until the new replica votes and the old one is removed. Waits through elections.
   *
   * @param progress receives a short description of each step
   * @throws RequestRejected if it is impossible; the text has the progress so far
   * @throws Unavailable if it is not done in time; the text has the progress so far
   */
  public void run(Duration limit, Consumer<String> progress) {
    long deadlineNanos = nanos.getAsLong() + limit.toNanos();
    Optional<Step> reported = Optional.empty();
    String stands = "nothing was changed";
    while (true) {
      String trouble = "";
      try {
        List<GroupReplica> members = group.members();
        Step step = next(members);
        stands = describe(step, members);
        if (reported.filter(step::equals).isEmpty()) {
          progress.accept(stands);
          reported = Optional.of(step);
        }
        if (step == Step.DONE) {
          return;
        }
        take(step, members);
      } catch (Unavailable | OutcomeUnknown | Overloaded e) {
        // The next poll shows whether the step was applied.
        trouble = " (" + e.getMessage() + ")";
      } catch (RequestRejected e) {
        throw new RequestRejected(e.code(), e.getMessage() + "; so far: " + stands, e);
      }
      if (nanos.getAsLong() - deadlineNanos >= 0) {
        throw new Unavailable(
            Code.OUTCOME_UNKNOWN,
            "%s is not replaced after %d s: %s%s%s; the current step continues by itself, run this again for the rest"
                .formatted(
                    change.leaving(), limit.toSeconds(), stands, trouble, stateOfNewReplica()));
      }
      pause.run();
    }
  }

  /** Why the new replica does not join, if it reports a reason. */
  private String stateOfNewReplica() {
    return group
        .statusAt(change.clientAddress())
        .map(ReplicaStatus::getReason)
        .filter(reason -> !reason.isEmpty())
        .map(reason -> "; " + change.coming() + " reports: " + reason)
        .orElse("");
  }

  Step next(List<GroupReplica> members) {
    Optional<GroupReplica> leaving = find(members, change.leaving());
    Optional<GroupReplica> coming = find(members, change.coming());
    if (change.leaving().equals(change.coming())) {
      throw refused(
          "%s cannot replace itself: a replica with the same name and address rejoins by itself after its data folder is emptied"
              .formatted(change.leaving()));
    }
    if (coming.isEmpty()) {
      if (leaving.isEmpty()) {
        throw refused(
            "neither %s nor %s is a member of the group: the members are %s"
                .formatted(change.leaving(), change.coming(), names(members)));
      }
      if (leaving.get().getStage() == MemberStage.LEAVING) {
        throw refused(
            "%s is already being removed: after its removal, add %s with `keelmq cluster add`"
                .formatted(change.leaving(), change.coming()));
      }
      return Step.ADD;
    }
    requireSameAddresses(coming.get());
    MemberStage stage = coming.get().getStage();
    if (stage == MemberStage.LEAVING) {
      throw refused(change.coming() + " is being removed: run this again after its removal");
    }
    if (stage != MemberStage.VOTER) {
      return coming.get().getStaysLearner() ? Step.PROMOTE : Step.AWAIT_VOTE;
    }
    return leaving
        .map(old -> old.getStage() == MemberStage.LEAVING ? Step.AWAIT_LEAVE : Step.REMOVE)
        .orElse(Step.DONE);
  }

  private void requireSameAddresses(GroupReplica member) {
    if (!member.getRaftAddress().equals(change.raftAddress())) {
      throw refused(
          "%s is already a member, at raft address %s, not %s: give the new node another name"
              .formatted(change.coming(), member.getRaftAddress(), change.raftAddress()));
    }
  }

  private void take(Step step, List<GroupReplica> members) {
    switch (step) {
      case ADD -> {
        requireFit(members);
        group.add(change.coming(), change.raftAddress(), change.clientAddress());
      }
      case PROMOTE -> group.promote(change.coming());
      case REMOVE -> group.remove(change.leaving());
      case AWAIT_VOTE -> {
        boolean isAnnounced =
            find(members, change.coming())
                .filter(member -> member.getStage() == MemberStage.ANNOUNCED)
                .isPresent();
        if (isAnnounced && group.statusAt(change.clientAddress()).isEmpty()) {
          group.host(change.coming(), change.clientAddress());
        }
      }
      case AWAIT_LEAVE, DONE -> {
        // The group completes these steps by itself.
      }
    }
  }

  /** Checks the new replica's own status, if it is already running, before adding it. */
  private void requireFit(List<GroupReplica> members) {
    Optional<ReplicaStatus> coming = group.statusAt(change.clientAddress());
    if (coming.isEmpty()) {
      return;
    }
    ReplicaStatus ownReport = coming.get();
    if (!ownReport.getNode().equals(change.coming())) {
      throw refused(
          "the node at %s is %s, expected %s"
              .formatted(change.clientAddress(), ownReport.getNode(), change.coming()));
    }
    if (!ownReport.getRaftAddress().equals(change.raftAddress())) {
      throw refused(
          "%s reports raft address %s, expected %s"
              .formatted(change.coming(), ownReport.getRaftAddress(), change.raftAddress()));
    }
    Optional<ReplicaStatus> own =
        members.stream()
            .flatMap(member -> group.statusAt(member.getClientAddress()).stream())
            .findFirst();
    if (own.isEmpty()) {
      return;
    }
    boolean otherGroup = !ownReport.getBrokerGroup().equals(own.get().getBrokerGroup());
    boolean otherCluster =
        !ownReport.getClusterId().isEmpty()
            && !ownReport.getClusterId().equals(own.get().getClusterId());
    if (otherGroup || otherCluster) {
      throw refused(
          "%s at %s is a replica of group %s of cluster %s, expected group %s of cluster %s: empty its data folder"
              .formatted(
                  change.coming(),
                  change.clientAddress(),
                  ownReport.getBrokerGroup(),
                  ownReport.getClusterId().isEmpty() ? "-" : ownReport.getClusterId(),
                  own.get().getBrokerGroup(),
                  own.get().getClusterId()));
    }
  }

  private String describe(Step step, List<GroupReplica> members) {
    String coming = change.coming();
    String leaving = change.leaving();
    return switch (step) {
      case ADD -> "adding " + coming;
      case PROMOTE -> coming + " is a learner; promoting it to voter";
      case AWAIT_VOTE ->
          find(members, coming)
              .filter(member -> member.getStage() != MemberStage.ANNOUNCED)
              .map(member ->
                  "%s joins as incarnation %d; %s is still a member"
                      .formatted(coming, member.getJoiningIncarnation(), leaving))
              .orElse(
                  "%s may join: start its broker with an empty data folder; %s is still a member"
                      .formatted(coming, leaving));
      case REMOVE -> "%s votes; %s is still a member".formatted(coming, leaving);
      case AWAIT_LEAVE -> "%s votes; %s is being removed".formatted(coming, leaving);
      case DONE -> "%s votes and has replaced %s".formatted(coming, leaving);
    };
  }

  static Optional<GroupReplica> find(List<GroupReplica> members, String node) {
    return members.stream().filter(member -> member.getNode().equals(node)).findFirst();
  }

  private static List<String> names(List<GroupReplica> members) {
    return members.stream().map(GroupReplica::getNode).toList();
  }

  static RequestRejected refused(String why) {
    return new RequestRejected(Code.PRECONDITION_FAILED, why);
  }
}
