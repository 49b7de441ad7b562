package io.keelmq.broker.serve.read;

import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.common.Observers;
import io.keelmq.v1.FetchRequest;
import io.keelmq.v1.FetchResponse;
import io.keelmq.v1.ReadBatch;
import java.util.concurrent.CompletableFuture;

/** When a message was stored. The answer does not wait for the archive. Stateless. */
public final class StoreTime {
  private StoreTime() {}

  /** Completes with 0 if the queue has no message at the offset. */
  public static CompletableFuture<Long> at(
      ServerContext group, String topic, int queue, long offset) {
    var request =
        FetchRequest.newBuilder()
            .setTopic(topic)
            .setQueue(queue)
            .setOffset(offset)
            .setMaxMessages(1)
            .setConfirmEnd(true)
            .build();
    var fetched = new CompletableFuture<FetchResponse>();
    QueueReads.fetch(group, request, Observers.completing(fetched));
    return fetched.thenApply(found ->
        found.getBatchesList().stream()
            .mapToLong(ReadBatch::getStoreTimeMillis)
            .findFirst()
            .orElse(found.getAwaitedStoreTimeMillis()));
  }
}
