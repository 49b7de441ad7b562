package io.keelmq.broker.serve.remoting.consume;

import io.keelmq.broker.serve.read.ChainBounds;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.Request;
import io.keelmq.v1.LocateRequest;
import io.keelmq.v1.LocateResponse;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Answers where a queue begins and ends, and which offset a time has. Thread-safe. */
record QueueBounds(QueueLookup queues) {

  CompletionStage<Answer> first(Request request) {
    return locate(request, LocateRequest.newBuilder())
        .thenApply(found -> Offsets.offset(found.getFirstOffset()));
  }

  CompletionStage<Answer> end(Request request) {
    return locate(request, LocateRequest.newBuilder())
        .thenApply(found -> Offsets.offset(found.getEndOffset()));
  }

  CompletionStage<Answer> firstTime(Request request) {
    return locate(request, LocateRequest.newBuilder())
        .thenApply(found -> found.getFirstTimeMillis() > 0 ? found.getFirstTimeMillis() : -1)
        .thenApply(millis -> Answer.OK.withFields(Map.of("timestamp", Long.toString(millis))));
  }

  /**
   * The first message at or after a time. With the upper boundary, the last one at or before it.
   */
  CompletionStage<Answer> byTime(Request request) {
    long millis = Math.min(request.number("timestamp"), Long.MAX_VALUE - 1);
    boolean upper = request.find("boundaryType").filter("upper"::equalsIgnoreCase).isPresent();
    return locate(request, LocateRequest.newBuilder().setTimeMillis(upper ? millis + 1 : millis))
        .thenApply(
            found ->
                Offsets.offset(
                    Math.max(found.getFirstOffset(), found.getOffsetAtTime() - (upper ? 1 : 0))));
  }

  private CompletableFuture<LocateResponse> locate(Request request, LocateRequest.Builder locate) {
    String topic = ConsumedQueue.topicOf(request);
    int id = ConsumedQueue.queueOf(request);
    LocateRequest whole = locate.setTopic(topic).build();
    return queues
        .known(topic)
        .thenCompose(
            known ->
                ChainBounds.locate(
                    queues.chain(topic, id), whole, queue -> queues.homeOf(topic, queue)));
  }
}
