package io.keelmq.broker.replica;

import static io.keelmq.broker.replica.ReplicaCluster.TOPIC;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.storage.snapshot.Snapshot;
import com.alipay.sofa.jraft.storage.snapshot.local.LocalSnapshotMetaTable;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.ReplicaControl;
import io.keelmq.broker.archive.ArchiveOptions;
import io.keelmq.broker.archive.FileStore;
import io.keelmq.broker.memory.MemoryShare;
import io.keelmq.broker.replica.archive.ArchiveAccess;
import io.keelmq.broker.replica.retention.RetentionPolicy;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.raftlog.SegmentedLogOptions.Sync;
import io.keelmq.server.Scheduler;
import io.keelmq.testing.Progress;
import io.keelmq.v1.MemberStage;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.RaiseFeatureLevel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A {@link ReplicaCluster} with segments of the minimum size, numbered messages, and snapshots that
 * tests can request and damage. Not thread-safe.
 */
public final class SnapshotCluster implements AutoCloseable {

  private static final int SEGMENT_BYTES = 4 << 10;
  private static final String PRODUCER = "counting";
  private static final String FILLING = "-".repeat(100);

  public final ReplicaCluster group;
  private int sent;

  public SnapshotCluster(Path folder, int size) throws IOException {
    this(new ReplicaCluster(folder, size));
  }

  public SnapshotCluster(ReplicaCluster group) {
    this.group = group;
    group
        .plan()
        .members()
        .forEach(member -> group.set(member.node(), SnapshotCluster::smallSegments));
  }

  public static RaftReplicaOptions smallSegments(RaftReplicaOptions options) {
    return options
        .withLog(SEGMENT_BYTES, Sync.FSYNC)
        .withRetention(
            RetentionPolicy.DEFAULT.with(0, 0, 0, Duration.ZERO).withRest(Duration.ofMillis(100)));
  }

  public SnapshotCluster begin() throws Exception {
    group.begin();
    group.createTopic();
    return this;
  }

  /** See {@link ReplicaCluster#beginQuiet}. */
  SnapshotCluster beginQuiet() throws Exception {
    group.beginQuiet().createTopic();
    return this;
  }

  /** An archive that takes messages, and deletes objects, after a fraction of a second. */
  static ArchiveAccess archiveIn(Path bucket) {
    Duration soon = Duration.ofMillis(200);
    var options =
        new ArchiveOptions(
            "file://" + bucket, Optional.of(soon), soon, () -> new FileStore(bucket));
    return new ArchiveAccess(options, Scheduler.SYSTEM, new MemoryShare(1 << 20));
  }

  /** Returns when no replica has the first messages in its log. */
  SnapshotCluster beginWithArchivedMessages(ArchiveAccess access) throws Exception {
    for (var member : group.plan().members()) {
      group.set(member.node(), options -> smallSegments(options).withArchive(access));
    }
    begin();
    // No broker reports levels to these replicas.
    for (int level = LevelRange.FIRST + 1; level <= LevelRange.NEWEST; level++) {
      group.apply(
          Commands.of(RaiseFeatureLevel.newBuilder().setLevel(level).setSoftwareVersion("test")));
    }
    return archiveMore();
  }

  /** Sends messages, and returns when the logs of all running replicas lack the first of them. */
  SnapshotCluster archiveMore() throws Exception {
    long first = group.leader().state().applied().index();
    send(60);
    for (RaftReplica replica : group.replicas()) {
      awaitApplied(replica);
      snapshotTwice(replica);
      group.until(() -> replica.status().logFirstIndex() > first + 20);
    }
    return this;
  }

  /** Returns when the new standby has freed a segment of messages that it got from the leader. */
  RaftReplica addStandby(String node, ArchiveAccess access) throws Exception {
    var member = group.newNode(node);
    group.set(node, options -> smallSegments(options).withArchive(access));
    RaftReplica standby = group.open(node);
    group.changeMembers(
        TestCommands.announceReplica(node, member.raftAddress(), member.clientAddress(), true));
    group.joinUntil(() -> group.phase(node) == MemberStage.CATCHING_UP);
    awaitApplied(standby);
    archiveMore();
    return standby;
  }

  /** Sends {@code count} more messages, each in its own entry. */
  public void send(int count) {
    for (int i = 0; i < count; i++) {
      ByteBuffer record = ReplicaCluster.record(body(sent));
      sent++;
      LogCommand command = ReplicaCluster.sendCommand(PRODUCER, sent, record.remaining());
      if (!(outcome(command, record) instanceof ProposalOutcome.Applied)) {
        group.apply(command, record);
      }
    }
  }

  private ProposalOutcome outcome(LogCommand command, ByteBuffer record) {
    RaftReplica leader =
        group.replicas().stream()
            .filter(replica -> replica.leadership().isLeader())
            .findFirst()
            .orElseGet(group::leader);
    return ReplicaCluster.propose(leader, command, record.duplicate())
        .orTimeout(ReplicaCluster.DEADLINE_SECONDS, SECONDS)
        .join();
  }

  int sent() {
    return sent;
  }

  private static String body(int number) {
    return number + FILLING;
  }

  public static ReplicaControl.Snapshot snapshot(RaftReplica replica) throws Exception {
    return replica.snapshotNow().get(ReplicaCluster.DEADLINE_SECONDS, SECONDS);
  }

  /** Takes two snapshots of a replica, so that its log begins after the first of them. */
  public void snapshotTwice(RaftReplica replica) throws Exception {
    snapshot(replica);
    send(20);
    awaitApplied(replica);
    snapshot(replica);
    send(5);
  }

  public void awaitApplied(RaftReplica replica) {
    long applied = group.leader().state().applied().index();
    group.until(() -> replica.state().applied().index() >= applied);
  }

  /** Compares the digests of all running replicas, and every message on each of them. */
  public void assertAllEqual() {
    group.awaitApplied(group.leader().state().applied().index());
    group.commonState();
    for (RaftReplica replica : group.replicas()) {
      assertBodies(replica);
    }
  }

  void assertBodies(RaftReplica replica) {
    for (int i = 0; i < sent; i++) {
      assertEquals(body(i), bodyAt(replica, i));
    }
  }

  String bodyAt(RaftReplica replica, long offset) {
    var topic = replica.state().topic(TOPIC).orElseThrow();
    var run = replica.state().runs(topic.id(), 0, offset, 1).get(0);
    // The entry may be applied but not written to this disk yet, or be in the archive.
    ByteBuffer found =
        replica
            .log()
            .stored(run)
            .orElseGet(
                () -> Progress.until(() -> replica.log().stored(run), Optional::isPresent).get());
    byte[] record = new byte[run.bytes()];
    found.get(record);
    return new String(record, 1, record.length - 1, StandardCharsets.UTF_8);
  }

  /** The nodes other than the current leader. */
  public List<String> followers() {
    String leader = group.leaderNode();
    return group.plan().members().stream()
        .map(member -> member.node())
        .filter(node -> !node.equals(leader))
        .toList();
  }

  Path snapshotFolder(String node) {
    return group.dataFolder(node).resolve("snapshot");
  }

  /** The folders of published snapshots. */
  List<Path> published(String node) throws IOException {
    if (!Files.isDirectory(snapshotFolder(node))) {
      return List.of();
    }
    List<Path> found = new ArrayList<>();
    try (DirectoryStream<Path> folders =
        Files.newDirectoryStream(snapshotFolder(node), "snapshot_*")) {
      folders.forEach(found::add);
    }
    return found;
  }

  /** The first file of the published snapshot whose name has this suffix. */
  Path fileOfSnapshot(String node, String folder, String suffix) throws IOException {
    try (Stream<Path> files = Files.list(published(node).get(0).resolve(folder))) {
      return files
          .filter(file -> file.getFileName().toString().endsWith(suffix))
          .min(Comparator.naturalOrder())
          .orElseThrow();
    }
  }

  /**
   * Flips a bit in a copy of the file, so that other links to it stay intact. Returns the original
   * bytes.
   */
  public static byte[] damage(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    byte[] bad = bytes.clone();
    bad[bad.length / 2] ^= 1;
    replace(file, bad);
    return bytes;
  }

  static void replace(Path file, byte[] bytes) throws IOException {
    Path aside = file.resolveSibling(file.getFileName() + ".aside");
    Files.write(aside, bytes);
    Files.move(aside, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }

  /** Changes the index at which a snapshot ends according to its listing. */
  static void setIndex(Path snapshot, long index) throws IOException {
    String file = snapshot.resolve(Snapshot.JRAFT_SNAPSHOT_META_FILE).toString();
    var table = new LocalSnapshotMetaTable(new RaftOptions());
    table.loadFromFile(file);
    table.setMeta(table.getMeta().toBuilder().setLastIncludedIndex(index).build());
    if (!table.saveToFile(file)) {
      throw new IOException("cannot write " + file);
    }
  }

  static void copyTree(Path from, Path to) throws IOException {
    try (var files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Path target = to.resolve(from.relativize(file).toString());
        if (Files.isDirectory(file)) {
          Files.createDirectories(target);
        } else {
          Files.copy(file, target);
        }
      }
    }
  }

  @Override
  public void close() {
    group.close();
  }
}
