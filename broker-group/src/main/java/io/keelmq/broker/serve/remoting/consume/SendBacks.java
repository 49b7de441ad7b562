package io.keelmq.broker.serve.remoting.consume;

import io.keelmq.broker.serve.offsets.OffsetCalls;
import io.keelmq.broker.serve.remoting.RemotingContext;
import io.keelmq.broker.serve.remoting.message.Delays;
import io.keelmq.broker.serve.remoting.message.MessageAddress;
import io.keelmq.broker.serve.remoting.message.Placement;
import io.keelmq.broker.serve.remoting.message.Sources;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.broker.serve.rpc.StoredRecord;
import io.keelmq.common.ResourceNames;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.RemotingException;
import io.keelmq.remoting.Request;
import io.keelmq.remoting.ResponseCode;
import io.keelmq.v1.FetchRequest;
import io.keelmq.v1.FetchResponse;
import io.keelmq.v1.ReadBatch;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Turns a message that a consumer has failed to handle into a retry or a dead letter. Thread-safe.
 */
record SendBacks(RemotingContext context, OffsetCalls calls, QueueLookup queues) {

  private static final int DEFAULT_MAX_RECONSUME_TIMES = 16;

  /** The delay level of a message's first retry, unless the consumer chooses one. */
  private static final int FIRST_LEVEL = 3;

  /** A message that was found, with the number of its earlier retries. */
  private record Found(long offset, int reconsumeTimes) {}

  CompletionStage<Answer> sendBack(Request request) {
    String group = ConsumedQueue.checkGroup(request.group("group"));
    int level = request.smallNumber("delayLevel", 0);
    int named = request.smallNumber("maxReconsumeTimes", -1);
    int maxTimes = named < 0 ? DEFAULT_MAX_RECONSUME_TIMES : named;
    MessageAddress address =
        MessageAddress.parse(request.number("offset")).orElseThrow(() -> notFound(request));
    String topic =
        address.retry()
            ? ResourceNames.RETRIES + group
            : ConsumedQueue.checkTopic(request.topic("originTopic"));
    if (!address.isOf(topic)) {
      throw notFound(request);
    }
    var at = new ConsumedQueue(group, topic, address.queue());
    return queues
        .known(topic)
        .thenCompose(known -> find(request, at, address))
        .thenCompose(
            found -> {
              int times = Math.min(found.reconsumeTimes(), Integer.MAX_VALUE - FIRST_LEVEL);
              return level < 0 || times >= maxTimes
                  ? calls.deadLetter(group, topic, at.queue(), found.offset(), times + 1)
                  : calls.retry(
                      group,
                      topic,
                      at.queue(),
                      found.offset(),
                      times + 1,
                      Delays.millisOfLevel(level == 0 ? FIRST_LEVEL + times : level));
            })
        .thenApply(stored -> Answer.OK);
  }

  private CompletableFuture<Found> find(Request request, ConsumedQueue at, MessageAddress address) {
    ServerContext home = queues.homeOf(at.topic(), at.queue()).orElseThrow(() -> notFound(request));
    ReadPermits permits = queues.permitsOf(home);
    // The address has only the low bits of the offset. The end of the queue supplies the others.
    return QueueLookup.fetch(home, fetch(at).setOffset(address.lowOffset()).setConfirmEnd(true))
        .thenApply(
            bounds ->
                address.offsetBelow(bounds.getEndOffset()).orElseThrow(() -> notFound(request)))
        .thenCompose(
            offset ->
                permits
                    .take()
                    .thenCompose(
                        permit ->
                            QueueLookup.fetch(
                                home,
                                fetch(at).setOffset(offset).setMaxMessages(1).setConfirmEnd(true)))
                    .thenApply(found -> check(request, at, found))
                    .whenCompleteAsync(
                        (found, failure) -> permits.release(), context.port().bodyReads()));
  }

  /** The address may be that of a message in a deleted topic of the same name. */
  private static Found check(Request request, ConsumedQueue at, FetchResponse found) {
    if (found.getBatchesCount() == 0) {
      throw notFound(request);
    }
    ReadBatch batch = found.getBatches(0);
    StoredRecord record = StoredRecord.split(batch.getRecords()).get(0);
    String id = record.head().getMessageId();
    // Clients name a message without an id by its address.
    String addressId = HexFormat.of().withUpperCase().toHexDigits(request.number("offset"));
    if (request
        .find("originMsgId")
        .filter(named -> id.isEmpty() ? !named.endsWith(addressId) : !named.equals(id))
        .isPresent()) {
      throw notFound(request);
    }
    new Sources(request.scope(), at.topic())
        .of(Pulled.sourceOf(batch), record.head())
        .ifPresent(request.permit()::requireBodyFrom);
    return new Found(
        batch.getFirstOffset(),
        Placement.reconsumeTimes(at.topic(), batch.getSource().getReconsumeTimes(), record.head()));
  }

  /** The client then sends a copy of the message to its retry topic. */
  private static RemotingException notFound(Request request) {
    return new RemotingException(
        ResponseCode.SYSTEM_ERROR,
        "the message at offset=%d is not stored, or is another one"
            .formatted(request.number("offset")));
  }

  /** An address has the number of its own queue, whichever chain that is a part of. */
  private static FetchRequest.Builder fetch(ConsumedQueue at) {
    return FetchRequest.newBuilder().setTopic(at.topic()).setQueue(at.queue());
  }
}
