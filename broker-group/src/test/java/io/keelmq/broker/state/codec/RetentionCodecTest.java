package io.keelmq.broker.state.codec;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.keelmq.broker.Proposal;
import io.keelmq.broker.replica.ReplicaCluster;
import io.keelmq.broker.replica.replication.PendingCommand;
import io.keelmq.broker.state.model.BodyAddress;
import io.keelmq.broker.state.model.HeldId;
import io.keelmq.broker.state.model.PlacedCommand;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.RelocateBodies;
import io.keelmq.v1.log.RelocatedBody;
import io.keelmq.v1.log.Trim;
import io.keelmq.v1.log.TrimQueues;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** The log encoding of the commands that free disk space. */
class RetentionCodecTest {

  private static final ByteBuffer FIRST = ByteBuffer.wrap(new byte[] {2, 7, 8});
  private static final ByteBuffer SECOND = ByteBuffer.wrap(new byte[] {1, 9});

  private static LogCommand relocation() {
    return TestCommands.relocateBodies(
        List.of(
            TestCommands.body(
                new BodyAddress(Long.MAX_VALUE, Integer.MAX_VALUE),
                3,
                List.of(TestCommands.runKey(5, 1, 7), TestCommands.runKey(6, 0, Long.MAX_VALUE)),
                List.of()),
            TestCommands.body(
                new BodyAddress(4, 0),
                2,
                List.of(),
                List.of(TestCommands.heldKey(9, new HeldId(4, 0))))));
  }

  private static LogCommand only(LogCommand command) {
    ByteBuffer entry = LogEntryBytes.encode(1, List.of(command), List.of());
    return LogEntryBytes.decode(7, entry).commands().get(0).command();
  }

  @Test
  void bodiesLieBehindTheRecordsOfEarlierCommands() {
    ByteBuffer sent = ByteBuffer.wrap(new byte[] {1, 5});
    var send = ReplicaCluster.sendCommand("p", 1, 2);

    ByteBuffer entry =
        LogEntryBytes.encode(
            1,
            List.of(
                LogEntryBytes.logged(Optional.empty(), send),
                LogEntryBytes.logged(Optional.empty(), relocation()),
                LogEntryBytes.logged(Optional.empty(), send)),
            List.of(sent, FIRST, SECOND, sent));

    List<PlacedCommand> read = LogEntryBytes.decode(7, entry).commands();
    int payload = entry.limit() - 9;
    assertEquals(relocation(), read.get(1).command());
    assertEquals(List.of(payload + 2, payload + 5), read.get(1).bodyPositions());
    byte[] copy = new byte[3];
    entry.get(payload + 2, copy);
    assertArrayEquals(FIRST.array(), copy);

    assertEquals(payload + 7, read.get(2).runs().get(0).position());
  }

  @Test
  void trimsAndSizesOfTopicsComeBackAsTheyWere() {
    for (LogCommand command :
        List.of(
            TestCommands.trimQueues(
                List.of(
                    TestCommands.trim(1, 2, Long.MAX_VALUE, TestCommands.bySize(1L << 40)),
                    TestCommands.trim(1, 0, 0, TestCommands.byDisk(0)))),
            TestCommands.createTopic("t", TopicType.NORMAL, 1, 5, 6),
            TestCommands.alterTopic(
                "t", OptionalInt.empty(), OptionalLong.empty(), OptionalLong.of(0)),
            TestCommands.alterTopic(
                "t", OptionalInt.of(1), OptionalLong.of(2), OptionalLong.of(3)))) {
      assertEquals(command, only(LogEntryBytes.logged(Optional.empty(), command)));
    }
  }

  @Test
  void aTopicWithoutASizeIsWrittenAsBeforeThereWereAny() {
    LogCommand create =
        LogEntryBytes.logged(
            Optional.empty(), TestCommands.createTopic("t", TopicType.NORMAL, 1, 5));
    LogCommand alter =
        LogEntryBytes.logged(
            Optional.empty(),
            TestCommands.alterTopic("t", OptionalInt.of(1), OptionalLong.empty()));

    assertFalse(create.getPutTopic().hasRetentionBytes());
    assertFalse(alter.getPutTopic().hasRetentionBytes());
  }

  @Test
  void refusesWhatCannotBe() {
    var negative =
        LogCommand.newBuilder()
            .setRelocateBodies(
                RelocateBodies.newBuilder()
                    .addBodies(RelocatedBody.newBuilder().setRecordBytes(-1)))
            .build();
    assertThrows(UnreadableEntryException.class, () -> only(negative));
    var tooFew =
        LogCommand.newBuilder()
            .setRelocateBodies(
                RelocateBodies.newBuilder().addBodies(RelocatedBody.newBuilder().setRecordBytes(1)))
            .build();
    assertThrows(UnreadableEntryException.class, () -> only(tooFew));
    var noReason =
        LogCommand.newBuilder()
            .setTrimQueues(TrimQueues.newBuilder().addTrims(Trim.newBuilder().setTopicId(1)))
            .build();
    assertThrows(UnreadableEntryException.class, () -> only(noReason));
  }

  @Test
  void aProposalHasTheBytesThatItsBodiesReport() {
    var fits = new Proposal(Optional.empty(), relocation(), List.of(FIRST, SECOND), outcome -> {});
    assertEquals(5, fits.recordBytes());
    new PendingCommand(fits);

    var lacks = new Proposal(Optional.empty(), relocation(), List.of(FIRST), outcome -> {});
    assertThrows(IllegalArgumentException.class, () -> new PendingCommand(lacks));
  }
}
