package io.keelmq.chaos.kills;

import io.keelmq.broker.Proposal;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.ReplicaControl.Plan;
import io.keelmq.broker.ReplicaControl.Refused;
import io.keelmq.broker.replica.RaftReplica;
import io.keelmq.broker.replica.RaftReplicaOptions;
import io.keelmq.broker.replica.datadir.UnusableFolderException;
import io.keelmq.broker.replica.retention.RetentionPolicy;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.common.HostPort;
import io.keelmq.local.Waiting;
import io.keelmq.raftlog.SegmentedLogOptions;
import io.keelmq.server.Scheduler;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.ProducerSequence;
import io.keelmq.v1.log.PutTopic;
import io.keelmq.v1.log.RaiseFeatureLevel;
import io.keelmq.v1.log.RunHeader;
import io.keelmq.v1.log.SendMessages;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The only replica of a group, with the smallest possible segments. For one thread. */
final class OneReplica implements AutoCloseable {

  static final Duration DEADLINE = Duration.ofMinutes(3);
  private static final Duration REST = Duration.ofMillis(100);
  private static final int INCARNATION = 1_000_000_001;
  private static final String NODE = "n1";
  private static final String TOPIC = "orders";
  private static final String FILLING = "-".repeat(300);

  /** A topic that soon exceeds its size limit; each message nearly fills a segment. */
  private static final String PASSING = "passing";

  private static final int PASSING_BYTES = 3_000;
  private static final long PASSING_KEPT = 2L * PASSING_BYTES;

  private final RaftReplica replica;
  private final Plan plan;

  private OneReplica(RaftReplica replica, Plan plan) {
    this.replica = replica;
    this.plan = plan;
  }

  static OneReplica open(Path folder, int port) throws IOException, UnusableFolderException {
    return new OneReplica(RaftReplica.open(options(folder, port)), plan(port, INCARNATION));
  }

  static RaftReplicaOptions options(Path folder, int port) {
    return RaftReplicaOptions.of(
            NODE,
            "group-" + port,
            folder,
            new HostPort("127.0.0.1", port),
            Scheduler.SYSTEM,
            cause -> {})
        .withElectionTimeout(Duration.ofMillis(300))
        .withLog(SegmentedLogOptions.LEAST_SEGMENT_BYTES, SegmentedLogOptions.Sync.FSYNC)
        .withRetention(
            new RetentionPolicy(
                RetentionPolicy.DEFAULT.relocateBytesPerSecond(),
                0,
                0,
                Duration.ZERO,
                REST,
                RetentionPolicy.DEFAULT.allowed()));
  }

  static Plan plan(int port, int incarnation) {
    return new Plan(
        "cluster-" + port,
        "group-" + port,
        List.of(new Member(NODE, "127.0.0.1:" + port, incarnation, "127.0.0.1:1")));
  }

  RaftReplica replica() {
    return replica;
  }

  /** Initializes the group, or continues an interrupted initialization. */
  void begin() throws Refused, IOException {
    replica.prepare(plan);
    replica.start(plan.clusterId());
    lead();
    apply(
        Commands.of(
            PutTopic.newBuilder()
                .setTopic(TOPIC)
                .setTypeValue(TopicType.NORMAL.code())
                .setQueues(1)),
        List.of());
  }

  void lead() throws IOException {
    if (!Waiting.until(DEADLINE, () -> replica.leadership().isLeader())) {
      throw new IOException("the replica is not the leader: " + replica.status());
    }
  }

  /** Returns when the message is acknowledged; a duplicate is detected by its number. */
  void send(int number) throws IOException {
    byte[] record = record(number);
    apply(
        Commands.of(
            SendMessages.newBuilder()
                .setProducer(
                    ProducerSequence.newBuilder()
                        .setProducerId("p1")
                        .setEpoch(1)
                        .setSequence(number))
                .addRuns(
                    RunHeader.newBuilder()
                        .setTopic(TOPIC)
                        .setCount(1)
                        .setRecordBytes(record.length))),
        List.of(ByteBuffer.wrap(record)));
  }

  private static byte[] record(int number) {
    return (number + FILLING).getBytes(StandardCharsets.US_ASCII);
  }

  /** Creates the topic whose messages expire; raises the group's level for it first. */
  void beginPassing() throws IOException {
    apply(
        Commands.of(
            RaiseFeatureLevel.newBuilder()
                .setLevel(Feature.RELOCATED_BODIES.level())
                .setSoftwareVersion("failpoints")),
        List.of());
    apply(
        Commands.of(
            PutTopic.newBuilder()
                .setTopic(PASSING)
                .setTypeValue(TopicType.NORMAL.code())
                .setQueues(1)
                .setRetentionBytes(PASSING_KEPT)),
        List.of());
  }

  /** Sends a message that soon expires; numbered like those of {@link #send}. */
  void sendPassing(int number) throws IOException {
    apply(
        Commands.of(
            SendMessages.newBuilder()
                .setProducer(
                    ProducerSequence.newBuilder()
                        .setProducerId("p2")
                        .setEpoch(1)
                        .setSequence(number))
                .addRuns(
                    RunHeader.newBuilder()
                        .setTopic(PASSING)
                        .setCount(1)
                        .setRecordBytes(PASSING_BYTES))),
        List.of(ByteBuffer.allocate(PASSING_BYTES)));
  }

  private static LogCommand send(String producer, int sequence, String topic, int bytes) {
    var batch =
        ProducerSequence.newBuilder().setProducerId(producer).setEpoch(1).setSequence(sequence);
    var run = RunHeader.newBuilder().setTopic(topic).setCount(1).setRecordBytes(bytes);
    return Commands.of(SendMessages.newBuilder().setProducer(batch).addRuns(run));
  }

  private void apply(LogCommand command, List<ByteBuffer> records) throws IOException {
    var done = new CompletableFuture<ProposalOutcome>();
    replica.propose(new Proposal(Optional.empty(), command, records, done::complete));
    ProposalOutcome outcome = await(done);
    if (!(outcome instanceof ProposalOutcome.Applied)) {
      throw new IOException("not applied: " + outcome);
    }
  }

  void snapshot() throws IOException {
    await(replica.snapshotNow());
  }

  private static <T> T await(CompletableFuture<T> future) throws IOException {
    try {
      return future.get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException(e);
    }
  }

  /** Errors in the stored messages: all acknowledged ones must exist, and at most one more. */
  List<String> problems(int acked) {
    var problems = new ArrayList<String>();
    var topic = replica.state().topic(TOPIC);
    if (topic.isEmpty()) {
      return acked == 0
          ? List.of()
          : List.of("the topic is missing, but " + acked + " messages were acknowledged");
    }
    long end = replica.state().bounds(topic.get().id(), 0).endOffset();
    if (end != acked && end != acked + 1) {
      problems.add("%d messages are stored, %d were acknowledged".formatted(end, acked));
    }
    for (int offset = 0; offset < end; offset++) {
      Optional<ByteBuffer> found = body(topic.get().id(), offset);
      if (!found.equals(Optional.of(ByteBuffer.wrap(record(offset + 1))))) {
        problems.add("offset %d differs from what was sent: %s".formatted(offset, found));
      }
    }
    return problems;
  }

  private Optional<ByteBuffer> body(long topicId, long offset) {
    Optional<StoredRun> lastRun = Optional.empty();
    while (true) {
      Optional<StoredRun> run = replica.state().runs(topicId, 0, offset, 1).stream().findFirst();
      Optional<ByteBuffer> found =
          run.flatMap(
              at ->
                  replica
                      .log()
                      .entry(at.logIndex())
                      .map(entry -> entry.slice(at.position(), at.bytes())));
      if (found.isPresent() || run.equals(lastRun)) {
        return found;
      }
      // The run was relocated in the meantime.
      lastRun = run;
    }
  }

  @Override
  public void close() {
    replica.close();
  }
}
