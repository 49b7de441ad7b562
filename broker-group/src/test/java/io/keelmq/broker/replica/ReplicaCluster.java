package io.keelmq.broker.replica;

import static java.util.concurrent.TimeUnit.SECONDS;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.ReplicatorGroup;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.core.Replicator;
import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.option.ReplicatorOptions;
import com.alipay.sofa.jraft.util.ThreadId;
import com.alipay.sofa.jraft.util.Utils;
import io.keelmq.broker.ArchivePeers;
import io.keelmq.broker.Proposal;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.ReadPoint;
import io.keelmq.broker.ReplicaControl;
import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.ReplicaControl.Plan;
import io.keelmq.broker.replica.datadir.DamagedFolderException;
import io.keelmq.broker.replica.replication.ApplyLoop;
import io.keelmq.broker.state.machine.Members.MemberRecord;
import io.keelmq.broker.state.model.Applied;
import io.keelmq.broker.state.model.CommandOrigin;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.store.RocksTables;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.common.HostPort;
import io.keelmq.server.Metrics;
import io.keelmq.server.Scheduler;
import io.keelmq.server.Timing;
import io.keelmq.testing.FreePorts;
import io.keelmq.testing.Progress;
import io.keelmq.v1.ArchiveStatus;
import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.JoinReplicaRequest;
import io.keelmq.v1.MemberStage;
import io.keelmq.v1.ReadBodiesRequest;
import io.keelmq.v1.ReadBodiesResponse;
import io.keelmq.v1.log.LogCommand;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Replicas of one group in this process, each on its own loopback port. Not thread-safe. */
public final class ReplicaCluster implements AutoCloseable {

  public static final String TOPIC = "orders";

  /** For operations that take a second or two, on a machine that is busy with other work. */
  public static final long DEADLINE_SECONDS = 180;

  /** Background work runs ten times a second, and a leader outlasts a pause of three seconds. */
  public static final Timing TIMING =
      Timing.DEFAULT.withRound(Duration.ofMillis(100)).withElectionTimeout(Duration.ofSeconds(5));

  /** For tests that depend on who leads: no stall of a busy machine causes an election. */
  public static final Timing PATIENT = TIMING.withElectionTimeout(Duration.ofSeconds(10));

  private final UnaryOperator<Path> place;
  private final Path folder;
  private final Plan plan;
  private final Timing timing;
  private final List<Member> added = new ArrayList<>();
  private final Map<String, RaftReplica> running = new LinkedHashMap<>();

  /** The replica that each node has opened last, for the threads of the others. */
  private final Map<String, RaftReplica> opened = new ConcurrentHashMap<>();

  private final Map<String, UnaryOperator<RaftReplicaOptions>> settings = new LinkedHashMap<>();
  public final Map<String, Throwable> fatal = new ConcurrentHashMap<>();
  private long sequence;
  private long memberChanges;

  public ReplicaCluster(Path folder, int size) throws IOException {
    this(folder, size, TIMING);
  }

  public ReplicaCluster(Path folder, int size, Timing timing) throws IOException {
    this.timing = timing;
    this.folder = folder;
    this.place = UnaryOperator.identity();
    List<Integer> ports = FreePorts.take(size);
    List<Member> members = new ArrayList<>();
    for (int i = 1; i <= size; i++) {
      members.add(
          new Member(
              "n" + i,
              "127.0.0.1:" + ports.get(i - 1),
              1_000_000_000 + i,
              "127.0.0.1:" + (20_000 + i)));
    }
    this.plan = new Plan("test-" + ports.get(0), "group-" + ports.get(0), members);
  }

  private ReplicaCluster(ReplicaCluster first, String group) {
    this.folder = first.folder;
    this.timing = first.timing;
    this.place = dataFolder -> dataFolder.resolve("groups").resolve(group);
    this.plan = new Plan(first.plan.clusterId(), group, first.plan.members());
  }

  /** Another group on the nodes of this one, with the same addresses. */
  public ReplicaCluster beside(String group) {
    return new ReplicaCluster(this, plan.brokerGroup() + "-" + group);
  }

  public Plan plan() {
    return plan;
  }

  /** The value of a metric without labels, as {@code /metrics} shows it. */
  public static long metric(RaftReplica replica, String name) {
    var metrics = new Metrics();
    replica.register(metrics);
    return metrics
        .text()
        .lines()
        .filter(line -> line.startsWith(name + " "))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(name.length() + 1)))
        .findFirst()
        .orElseThrow();
  }

  /** A node with its own addresses that is not in the plan. */
  Member newNode(String node) throws IOException {
    var member = new Member(node, "127.0.0.1:" + FreePorts.next(), 0, "127.0.0.1:20100");
    added.add(member);
    return member;
  }

  /** Closes a node, deletes its folder and opens it again. */
  public RaftReplica wipe(String node) throws Exception {
    close(node);
    deleteFolder(node);
    return open(node);
  }

  public void deleteFolder(String node) throws IOException {
    try (Stream<Path> files = Files.walk(dataFolder(node))) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  /** Runs one round of the join agents of all running replicas, without the network. */
  void join() throws Exception {
    for (var each : running.entrySet()) {
      Optional<JoinReplicaRequest> arrival = each.getValue().membership().arrival();
      Optional<RaftReplica> leader =
          running.values().stream().filter(one -> one.leadership().isLeader()).findFirst();
      if (arrival.isPresent() && leader.isPresent()) {
        join(each.getValue(), withClientAddress(each.getKey(), arrival.get()), leader.get());
      }
    }
  }

  private void join(RaftReplica replica, JoinReplicaRequest arrival, RaftReplica leader)
      throws Exception {
    try {
      var outcome = leader.membership().arrive(arrival).get(DEADLINE_SECONDS, SECONDS);
      if (outcome instanceof ProposalOutcome.Applied applied) {
        if (applied.reply() instanceof Reply.Rejected rejected) {
          replica.membership().notTaken(rejected.message());
        } else {
          replica.membership().take(leader.membership().place(arrival));
        }
      }
    } catch (ExecutionException e) {
      replica.membership().notTaken(e.getCause().getMessage());
      if (arrival.getIncarnation() == 0) {
        expireContact(
            leader,
            new Member(arrival.getNode(), arrival.getRaftAddress(), 0, arrival.getClientAddress()));
      }
    } catch (ReplicaControl.Refused e) {
      replica.membership().notTaken(e.getMessage());
    }
  }

  /**
   * Makes the leader notice at once that the former incarnation of a node is gone. That takes an
   * election timeout otherwise.
   */
  private void expireContact(RaftReplica leader, Member emptied)
      throws ReflectiveOperationException {
    var replicators = (ReplicatorGroup) field(NodeImpl.class, "replicatorGroup").get(raft(leader));
    for (ThreadId each : replicators.listReplicators()) {
      if (each.getData() instanceof Replicator replicator
          && ((ReplicatorOptions) field(Replicator.class, "options").get(replicator))
              .getPeerId()
              .getEndpoint()
              .toString()
              .equals(emptied.raftAddress())) {
        field(Replicator.class, "lastRpcSendTimestamp")
            .setLong(replicator, Utils.monotonicMs() - timing.electionTimeout().toMillis());
      }
    }
  }

  private Node raft(RaftReplica replica) {
    return NodeManager.getInstance()
        .get(plan.brokerGroup(), PeerId.parsePeer(replica.status().peerId()));
  }

  private static Field field(Class<?> owner, String name) throws NoSuchFieldException {
    Field field = owner.getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  JoinReplicaRequest withClientAddress(String node, JoinReplicaRequest arrival) {
    return arrival.toBuilder().setClientAddress("client-of-" + node + ":1").build();
  }

  /** Repeats the join rounds until the condition is true. */
  void joinUntil(Callable<Boolean> condition) {
    until(() -> {
      join();
      return condition.call();
    });
  }

  /**
   * Repeats the join rounds until the node's current incarnation votes and no change of it is in
   * progress.
   */
  public MemberRecord joinUntilVoter(String node) {
    joinUntil(() -> {
      String runs = replica(node).status().peerId();
      return memberRecord(node)
          .filter(memberRecord ->
              memberRecord.joining() == 0 && runs.endsWith(":" + memberRecord.voting()))
          .isPresent();
    });
    return memberRecord(node).orElseThrow();
  }

  /**
   * Makes a node a learner. One report is enough for that; a second one soon after could show that
   * the node has caught up.
   */
  void joinAsLearner(String node) {
    joinUntil(() -> replica(node).status().started());
    var probes = new AtomicInteger();
    until(() -> {
      // Repeats the report, because there may have been no leader to receive it.
      if (probes.getAndIncrement() % 60 == 0 && phase(node) == MemberStage.JOINING) {
        join();
      }
      return phase(node) == MemberStage.CATCHING_UP;
    });
  }

  /** Makes an operator's change of the members, once no earlier change is in its way. */
  void changeMembers(LogCommand change) {
    joinUntil(() ->
        leader()
                    .membership()
                    .change(new CommandOrigin(77, ++memberChanges), change, false)
                    .get(DEADLINE_SECONDS, SECONDS)
                instanceof ProposalOutcome.Applied applied
            && applied.reply() instanceof Reply.Done);
  }

  MemberStage phase(String node) throws Exception {
    return leader().membership().standings().get(DEADLINE_SECONDS, SECONDS).stream()
        .filter(standing -> standing.getNode().equals(node))
        .map(GroupReplica::getStage)
        .findFirst()
        .orElse(null);
  }

  Optional<MemberRecord> memberRecord(String node) {
    return leader().state().member(node);
  }

  public Path dataFolder(String node) {
    return place.apply(folder.resolve(node));
  }

  /** Changes the options of a node from its next start. */
  public void set(String node, UnaryOperator<RaftReplicaOptions> change) {
    settings.put(node, change);
  }

  RaftReplicaOptions options(String node) {
    var member =
        Stream.concat(plan.members().stream(), added.stream())
            .filter(one -> one.node().equals(node))
            .findFirst()
            .orElseThrow();
    var options =
        RaftReplicaOptions.of(
                node,
                plan.brokerGroup(),
                dataFolder(node),
                HostPort.parse(member.raftAddress()),
                Scheduler.SYSTEM,
                cause -> fatal.putIfAbsent(node, cause))
            .withTiming(timing)
            .withArchivePeers(new Peers());
    return settings.getOrDefault(node, UnaryOperator.identity()).apply(options);
  }

  public RaftReplica open(String node) throws Exception {
    return open(node, RocksTables::restore);
  }

  /** Opens a node with its own way to restore the rows of snapshots. */
  public RaftReplica open(String node, ApplyLoop.Restorer restorer) throws Exception {
    RaftReplica replica;
    try {
      replica = RaftReplica.open(options(node), restorer);
    } catch (DamagedFolderException e) {
      if (plan.members().size() == 1) {
        throw e;
      }
      quarantineFolder(node);
      replica = RaftReplica.open(options(node), restorer);
    }
    running.put(node, replica);
    opened.put(node, replica);
    return replica;
  }

  /** Quarantines a damaged folder, as a broker does when its group can continue without it. */
  Path quarantineFolder(String node) throws Exception {
    try (var held = DamagedFolder.take(options(node))) {
      return held.quarantine();
    }
  }

  /** Opens all replicas and forms the group. */
  public ReplicaCluster begin() throws Exception {
    for (Member member : plan.members()) {
      open(member.node()).prepare(plan);
    }
    // The candidate starts last, so that it can reach the others at its first attempt.
    for (int i = plan.members().size() - 1; i >= 0; i--) {
      replica(plan.members().get(i).node()).start(plan.clusterId());
    }
    elect(plan.members().get(0).node());
    return this;
  }

  /** Makes a node a candidate, so that a group without a leader does not wait for a timeout. */
  public void elect(String node) throws ReflectiveOperationException {
    Node raft = raft(replica(node));
    // JRaft has this method for its own tests. It would make a leader a candidate without ending
    // its leadership.
    if (raft.getNodeState() == State.STATE_FOLLOWER && raft.getLeaderId() == null) {
      var elect = NodeImpl.class.getDeclaredMethod("tryElectSelf");
      elect.setAccessible(true);
      elect.invoke(raft);
    }
  }

  public RaftReplica replica(String node) {
    return running.get(node);
  }

  public List<RaftReplica> replicas() {
    return List.copyOf(running.values());
  }

  public void close(String node) {
    running.remove(node).close();
  }

  public String leaderNode() {
    until(() -> running.values().stream().anyMatch(one -> one.leadership().isLeader()));
    return running.entrySet().stream()
        .filter(entry -> entry.getValue().leadership().isLeader())
        .map(Map.Entry::getKey)
        .findFirst()
        .orElseGet(this::leaderNode);
  }

  public RaftReplica leader() {
    return running.get(leaderNode());
  }

  /** Transfers the leadership until the node has it. */
  void lead(String node) {
    until(() -> {
      RaftReplica leader = leader();
      if (!leaderNode().equals(node)) {
        leader.transferLeadership(Optional.of(node));
        return false;
      }
      return true;
    });
  }

  public static CompletableFuture<ProposalOutcome> propose(
      RaftReplica replica, LogCommand command, ByteBuffer... records) {
    var done = new CompletableFuture<ProposalOutcome>();
    replica.propose(new Proposal(Optional.empty(), command, List.of(records), done::complete));
    return done;
  }

  /** Proposes a command to the current leader until it is applied. */
  public ProposalOutcome.Applied apply(LogCommand command, ByteBuffer... records) {
    var applied = new CompletableFuture<ProposalOutcome.Applied>();
    until(() -> {
      var outcome = propose(leader(), command, records).get(DEADLINE_SECONDS, SECONDS);
      if (outcome instanceof ProposalOutcome.Applied end) {
        applied.complete(end);
      }
      return applied.isDone();
    });
    return applied.join();
  }

  /**
   * Begins, and waits for the entries that a leader proposes by itself: a tick and, in a group of
   * one, the feature levels. For tests that count entries.
   */
  public ReplicaCluster beginQuiet() throws Exception {
    begin();
    awaitCommands(1 + (plan.members().size() == 1 ? LevelRange.NEWEST - LevelRange.FIRST : 0));
    return this;
  }

  /** Raises the group to the level from which its replicas can be ready. */
  void raise() {
    until(() -> {
      RaftReplica leader = leader();
      replicas()
          .forEach(other -> leader.heardLevels(other.status().peerId(), other.status().levels()));
      return leader.state().features().reaches(LevelRange.SERVED);
    });
  }

  /** Waits until the leader has applied this many commands since it was opened. */
  void awaitCommands(int count) {
    until(() -> metric(leader(), "keelmq_applied_commands_total") >= count);
  }

  public ProposalOutcome.Applied createTopic() {
    return apply(TestCommands.createTopic(TOPIC, TopicType.NORMAL, 1, 0));
  }

  /**
   * Sends one message as the next batch of a producer. The sequence number identifies a repeated
   * send.
   */
  public ProposalOutcome.Applied send(String body) {
    sequence++;
    ByteBuffer record = record(body);
    return apply(sendCommand("p1", sequence, record.remaining()), record);
  }

  public static ByteBuffer record(String body) {
    byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(1 + bytes.length).put((byte) bytes.length).put(bytes).flip();
  }

  public static LogCommand sendCommand(String producer, long sequence, int bytes) {
    return TestCommands.sendMessages(
        TestCommands.producerSequence(producer, 1, sequence),
        List.of(TestCommands.run(TOPIC, 0, 1, 0, bytes, List.of())));
  }

  public static ReadPoint readPoint(RaftReplica replica, long timeoutMillis) throws Exception {
    var done = new CompletableFuture<ReadPoint>();
    replica.readPoint(timeoutMillis, done::complete);
    return done.get(DEADLINE_SECONDS, SECONDS);
  }

  /** Waits until all running replicas have applied {@code index}. */
  public void awaitApplied(long index) {
    until(() -> running.values().stream().allMatch(one -> one.state().applied().index() >= index));
  }

  /** Waits until all running replicas have the same state, and returns it. */
  public Applied commonState() {
    until(
        () -> running.values().stream().map(one -> one.state().applied()).distinct().count() == 1);
    return running.values().iterator().next().state().applied();
  }

  /**
   * Waits for a condition for as long as the replicas make progress. A failure shows their state.
   */
  public void until(Callable<Boolean> condition) {
    try {
      Progress.untilTrue(condition, () -> "applied " + appliedIndexes());
    } catch (AssertionError e) {
      throw new AssertionError(e.getMessage() + describe(), e);
    }
  }

  private List<Long> appliedIndexes() {
    return running.values().stream().map(one -> one.state().applied().index()).toList();
  }

  /** One line for each running replica, then the members' rows. */
  private String describe() {
    var states = new StringBuilder();
    running.forEach((node, replica) ->
        states
            .append("\n  ")
            .append(node)
            .append(' ')
            .append(replica.leadership())
            .append(' ')
            .append(replica.state().applied())
            .append(' ')
            .append(replica.status())
            .append(' ')
            .append(replica.state().members()));
    return states.append("\n  fatal ").append(fatal).toString();
  }

  @Override
  public void close() {
    List.copyOf(running.keySet()).forEach(this::close);
  }

  /**
   * Asks the other replicas about the archive, without the network. A closed one fails the call.
   */
  private final class Peers implements ArchivePeers {
    @Override
    public CompletableFuture<ArchiveStatus> status(ReplicaControl.Member member) {
      return at(member).thenApply(replica -> replica.archiveStatus().orElseThrow());
    }

    @Override
    public CompletableFuture<ReadBodiesResponse> bodies(
        ReplicaControl.Member member, ReadBodiesRequest request) {
      return at(member).thenCompose(replica -> replica.readBodies(request));
    }

    private CompletableFuture<RaftReplica> at(ReplicaControl.Member member) {
      return CompletableFuture.completedFuture(member.node()).thenApply(opened::get);
    }
  }
}
