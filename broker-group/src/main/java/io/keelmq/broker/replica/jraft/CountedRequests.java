package io.keelmq.broker.replica.jraft;

import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import com.alipay.sofa.jraft.util.RpcFactoryHelper;
import com.google.protobuf.Message;
import io.keelmq.broker.memory.MemoryShare;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.ToLongFunction;

/**
 * Counts the bytes of other members' requests until they are answered. Above the limit it refuses
 * requests with an error that makes JRaft's sender wait and retry. Thread-safe.
 */
final class CountedRequests<T extends Message> implements RpcProcessor<T> {

  private final RpcProcessor<T> raft;
  private final MemoryShare share;
  private final BooleanSupplier full;
  private final ToLongFunction<T> bytes;
  private final RaftError refusal;
  private final Message answer;

  /**
   * @param raft JRaft's own processor
   * @param full whether the results of earlier requests use too much memory
   * @param bytes the memory that a request uses here until it is answered
   * @param refusal the error that makes the sender wait
   * @param answer the response type of these requests
   */
  CountedRequests(
      RpcProcessor<T> raft,
      MemoryShare share,
      BooleanSupplier full,
      ToLongFunction<T> bytes,
      RaftError refusal,
      Message answer) {
    this.raft = raft;
    this.share = share;
    this.full = full;
    this.bytes = bytes;
    this.refusal = refusal;
    this.answer = answer;
  }

  @Override
  public void handleRequest(RpcContext caller, T request) {
    long held = RaftMemory.COPIES * bytes.applyAsLong(request);
    if (held == 0) {
      raft.handleRequest(caller, request);
    } else if (!full.getAsBoolean() && share.tryAcquire(held)) {
      raft.handleRequest(releasing(caller, held), request);
    } else {
      caller.sendResponse(
          RpcFactoryHelper.responseFactory()
              .newResponse(
                  answer, refusal, "%d bytes of requests are in memory", share.usedBytes()));
    }
  }

  @Override
  public String interest() {
    return raft.interest();
  }

  private RpcContext releasing(RpcContext caller, long held) {
    var released = new AtomicBoolean();
    return new AmendedCaller(
        caller,
        response -> {
          if (released.compareAndSet(false, true)) {
            share.release(held);
          }
          return response;
        });
  }
}
