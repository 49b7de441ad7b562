package io.keelmq.broker;

import io.keelmq.broker.state.machine.Members.MemberRecord;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.v1.ArchiveStatus;
import io.keelmq.v1.ClaimArchiveRequest;
import io.keelmq.v1.ClaimArchiveResponse;
import io.keelmq.v1.GiveUpMessagesRequest;
import io.keelmq.v1.GiveUpMessagesResponse;
import io.keelmq.v1.ReadBodiesRequest;
import io.keelmq.v1.ReadBodiesResponse;
import io.keelmq.v1.ReplicaPlan;
import io.keelmq.v1.VerifyArchiveRequest;
import io.keelmq.v1.VerifyArchiveResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** The operations of an operator on one replica. Thread-safe. */
public interface ReplicaControl {

  /** One replica of a plan. */
  record Member(String node, String raftAddress, int incarnation, String clientAddress) {}

  /** The initial members of a broker group. */
  record Plan(String clusterId, String brokerGroup, List<Member> members) {

    public Plan {
      members = List.copyOf(members);
    }

    public static Plan of(ReplicaPlan plan) {
      return new Plan(
          plan.getClusterId(),
          plan.getBrokerGroup(),
          plan.getMembersList().stream()
              .map(member ->
                  new Member(
                      member.getNode(),
                      member.getRaftAddress(),
                      member.getIncarnation(),
                      member.getClientAddress()))
              .toList());
    }

    public ReplicaPlan toProto() {
      var plan = ReplicaPlan.newBuilder().setClusterId(clusterId).setBrokerGroup(brokerGroup);
      for (Member member : members) {
        plan.addMembersBuilder()
            .setNode(member.node())
            .setRaftAddress(member.raftAddress())
            .setIncarnation(member.incarnation())
            .setClientAddress(member.clientAddress());
      }
      return plan.build();
    }

    /**
     * The voters, each with its voting incarnation. Until the rows contain member records, these
     * are the members of this plan.
     *
     * @param memberRecords the member records in the rows; empty until the first change of members
     */
    public List<Member> voters(List<MemberRecord> memberRecords) {
      return memberRecords.isEmpty()
          ? members
          : memberRecords.stream()
              .filter(memberRecord -> memberRecord.voting() != 0)
              .map(Plan::voter)
              .toList();
    }

    private static Member voter(MemberRecord memberRecord) {
      return new Member(
          memberRecord.node(),
          memberRecord.raftAddress(),
          memberRecord.voting(),
          memberRecord.clientAddress());
    }
  }

  /** Another member, and whether it answers the leader. */
  record Peer(String peerId, boolean alive) {}

  /**
   * The status of a replica.
   *
   * @param levels the feature levels that it supports
   */
  record Status(
      Optional<Plan> plan,
      boolean started,
      String peerId,
      long committedIndex,
      long appliedIndex,
      long logFirstIndex,
      long logLastIndex,
      long logDurableIndex,
      List<Peer> peers,
      boolean ready,
      String reason,
      LevelRange levels) {

    public Status {
      peers = List.copyOf(peers);
    }
  }

  /**
   * A snapshot that was taken.
   *
   * @param index the last log entry that it covers
   * @param bytes size of its files, most of them shared with the log and the indexes
   * @param millis time that it took
   */
  record Snapshot(long index, long bytes, long millis) {}

  /**
   * The status of a replica's snapshots.
   *
   * @param index the last log entry that the published snapshot covers; 0: there is none
   * @param bytes size of its files
   * @param installing whether a snapshot is being installed from the leader
   * @param sending whether the published snapshot is being sent to another replica
   */
  record SnapshotStatus(long index, long bytes, boolean installing, boolean sending) {
    public static final SnapshotStatus NONE = new SnapshotStatus(0, 0, false, false);
  }

  /** The current state of the replica does not allow the operation. */
  final class Refused extends Exception {
    private static final long serialVersionUID = 1L;

    /** The kind of refusal. */
    public enum Reason {
      ALREADY_INITIALIZED,
      NOT_INITIALIZED,
      IDENTITY_MISMATCH,
      INVALID,
      PRECONDITION,
      /** Another snapshot is being taken. */
      SNAPSHOT_RUNNING,
      /** The last snapshot has all that was applied. */
      SNAPSHOT_CURRENT,
      /** Ask the leader. */
      NOT_LEADER
    }

    private final Reason reason;

    public Refused(Reason reason, String message) {
      super(message);
      this.reason = reason;
    }

    public Reason reason() {
      return reason;
    }
  }

  /**
   * Writes the identity of this replica to disk and syncs it. Blocks on disk.
   *
   * @throws Refused unless the data folder is empty or holds the same plan
   */
  void prepare(Plan plan) throws Refused;

  /**
   * Starts a prepared replica as a member of its group. Does nothing if it runs already. Blocks
   * until Raft runs, not until a leader is elected.
   *
   * @throws Refused if the replica is not prepared, or is prepared for another cluster
   */
  void start(String clusterId) throws Refused;

  /**
   * Transfers leadership. Completes when another replica leads. Fails with {@link Refused} if this
   * replica is not the leader, or if no other replica took over.
   *
   * @param node the new leader; absent: the most up-to-date of the other replicas
   */
  CompletableFuture<Leadership> transferLeadership(Optional<String> node);

  /**
   * Takes a snapshot of this replica. Completes when it is published. Fails with {@link Refused} if
   * nothing was applied since the last snapshot, or if this replica is installing one.
   */
  CompletableFuture<Snapshot> snapshotNow();

  /**
   * Opens a snapshot that includes at least the state at the time of the call. Takes a new one
   * unless the last one does. Completes like {@link #snapshotNow}. The caller closes the copy.
   */
  CompletableFuture<SnapshotCopy> lendSnapshot();

  SnapshotStatus snapshotStatus();

  /** Empty if the broker has no archive and the group has no objects. May read rows. */
  default Optional<ArchiveStatus> archiveStatus() {
    return Optional.empty();
  }

  /**
   * Reads the next objects of the archive, and compares them with the rows. Fails with {@link
   * Refused} if the store does not answer.
   */
  default CompletableFuture<VerifyArchiveResponse> verifyArchive(VerifyArchiveRequest request) {
    return CompletableFuture.completedFuture(VerifyArchiveResponse.getDefaultInstance());
  }

  /** Fails with {@link Refused} unless this replica leads, and can write to the store. */
  default CompletableFuture<ClaimArchiveResponse> claimArchive(ClaimArchiveRequest request) {
    return noArchive();
  }

  /** Fails with {@link Refused} unless this replica leads, and all members confirm the loss. */
  default CompletableFuture<GiveUpMessagesResponse> giveUpMessages(GiveUpMessagesRequest request) {
    return noArchive();
  }

  /** Looks for bodies that another replica cannot read from the archive. */
  default CompletableFuture<ReadBodiesResponse> readBodies(ReadBodiesRequest request) {
    return noArchive();
  }

  private static <R> CompletableFuture<R> noArchive() {
    return CompletableFuture.failedFuture(
        new Refused(Refused.Reason.PRECONDITION, "this broker has no archive.url"));
  }

  RowEvidence rowEvidence();

  /**
   * Reports that this replica cannot continue as it is; another component detected the cause.
   * Returns at once. A damaged or diverged replica keeps running until its group can continue
   * without it.
   */
  void leave(Throwable why);

  Status status();

  /** Disk problems that a replica reports to its leader. */
  enum DiskTrouble {
    /** Free disk space is low. */
    LOW,
    /** The replica does not stand for election and does not accept leadership. */
    NOT_STANDING,
    /**
     * The replica had a disk problem recently. It does not stand for election, and accepts
     * leadership only from a leader that has a problem now.
     */
    ON_PROBATION
  }

  /** The disk problems of this replica; usually none. */
  default Set<DiskTrouble> diskTroubles() {
    return Set.of();
  }

  /** The usual time of the latest fsyncs of the log; zero if it is not known. */
  default Duration syncTime() {
    return Duration.ZERO;
  }

  /** Records a disk problem that a replica of the group reported. It is valid for some seconds. */
  default void heard(String node, DiskTrouble trouble) {
    // An implementation without storage needs no reports.
  }

  /**
   * Records the feature levels that a replica of the group reported. They are valid for some
   * seconds.
   *
   * @param peerId of that replica, as in {@link Status#peerId}
   */
  default void heardLevels(String peerId, LevelRange levels) {
    // An implementation without replication needs no reports.
  }

  /** The ports of the other voters that do not answer this replica. */
  default List<Unreachable> unreachable() {
    return List.of();
  }

  /** Sets the client ports that do not answer. The replica watches the Raft ports itself. */
  default void cannotReach(List<Unreachable> clientPorts) {
    // An implementation without replication has no peers.
  }

  /** Whether the broker has users, but this replica accepts Raft peers that prove nothing. */
  default boolean isRaftPortOpen() {
    return false;
  }

  /** How long ago this replica last heard from a leader, or started; 0 if it leads. */
  default long leaderSilentMillis() {
    return 0;
  }

  /**
   * A learner has everything that was acknowledged this long ago. Empty for a voter, and for a
   * learner that has nothing yet.
   */
  default Optional<Duration> lag() {
    return Optional.empty();
  }

  /** The membership of this replica and its group. */
  Membership membership();
}
