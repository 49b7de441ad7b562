package io.keelmq.broker.replica.jraft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.alipay.sofa.jraft.rpc.RpcRequests.GetFileRequest;
import io.keelmq.broker.memory.MemoryBudget;
import io.keelmq.broker.memory.MemoryShare;
import io.keelmq.broker.memory.MemoryUse;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

class RaftMemoryTest {

  private final MemoryBudget budget = MemoryBudget.standard();
  private final MemoryShare replication = budget.share(MemoryUse.REPLICATION);
  private final RaftMemory memory = new RaftMemory(budget);

  private int limitOfReplicator(int unhandledAnswers) {
    memory.unhandledAnswers = () -> OptionalInt.of(unhandledAnswers);
    return memory.getMaxReplicatorInflightMsgs();
  }

  @Test
  void letsAWholePipelineOutWhileThereIsMemory() {
    assertEquals(RaftMemory.INFLIGHT_APPENDS, limitOfReplicator(0));
  }

  @Test
  void letsOneRequestOutAtATimeWhileThereIsNot() {
    replication.acquire(replication.limitBytes());
    assertEquals(0, limitOfReplicator(0));

    replication.release(replication.limitBytes());
    assertEquals(RaftMemory.INFLIGHT_APPENDS, limitOfReplicator(0));
  }

  @Test
  void votersAndStandbysDoNotFillThePipelineOfEachOther() {
    long pipeline = (long) RaftMemory.COPIES * RaftMemory.PIPELINE_BYTES + 1;
    replication.acquire(pipeline);
    assertEquals(0, limitOfReplicator(0));
    memory.servesStandby = () -> true;
    assertEquals(RaftMemory.INFLIGHT_APPENDS, limitOfReplicator(0));

    memory.standbys.bytesInFlight.set(pipeline);

    assertEquals(0, limitOfReplicator(0));
    memory.servesStandby = () -> false;
    assertEquals(RaftMemory.INFLIGHT_APPENDS, limitOfReplicator(0));
  }

  @Test
  void keepsTheBoundForAnswersOutOfOrder() {
    replication.acquire(replication.limitBytes());

    assertEquals(RaftMemory.INFLIGHT_APPENDS, memory.getMaxReplicatorInflightMsgs());
    assertEquals(3, limitOfReplicator(3));
    assertEquals(RaftMemory.INFLIGHT_APPENDS, limitOfReplicator(RaftMemory.INFLIGHT_APPENDS + 1));
  }

  @Test
  void countsNoMoreThanAPieceOfASnapshotMayHave() {
    memory.setMaxByteCountPerRpc(1 << 20);
    var listing =
        GetFileRequest.newBuilder()
            .setReaderId(1)
            .setFilename("listing")
            .setOffset(0)
            .setCount(Integer.MAX_VALUE)
            .build();

    assertEquals(1 << 20, memory.pieceBytes(listing));
  }
}
