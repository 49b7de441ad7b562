package io.keelmq.broker.serve.remoting.consume;

import io.keelmq.broker.serve.read.ChainBounds;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.Request;
import io.keelmq.v1.LocateRequest;
import io.keelmq.v1.LocateResponse;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Answers where a queue begins and ends, and which offset a time has. Thread-safe. */
record QueueBounds(QueueLookup queues, InstantSource wall) {

  CompletionStage<Answer> first(Request request) {
    Sessions.of(request.connection())
        .lookedUpFirst(ConsumedQueue.topicOf(request), ConsumedQueue.queueOf(request));
    return locate(request, LocateRequest.newBuilder())
        .thenApply(found -> Offsets.offset(found.getFirstOffset()));
  }

  CompletionStage<Answer> end(Request request) {
    return lookUp(request, LocateRequest.newBuilder(), LocateResponse::getEndOffset);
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
    return lookUp(
        request,
        LocateRequest.newBuilder().setTimeMillis(upper ? millis + 1 : millis),
        found -> Math.max(found.getFirstOffset(), found.getOffsetAtTime() - (upper ? 1 : 0)));
  }

  CompletableFuture<Long> offsetAt(ConsumedQueue at, long millis) {
    return locate(at.topic(), at.queue(), LocateRequest.newBuilder().setTimeMillis(millis))
        .thenApply(LocateResponse::getOffsetAtTime);
  }

  /** The same for a time by this broker's clock. */
  CompletableFuture<Long> offsetAtWallTime(ConsumedQueue at, long millis) {
    String topic = at.topic();
    var request = LocateRequest.newBuilder().setTopic(topic).setTimeMillis(millis).build();
    return queues
        .known(topic)
        .thenCompose(known ->
            ChainBounds.locateByClock(
                queues.chain(topic, at.queue()),
                request,
                queue -> queues.homeOf(topic, queue),
                wall))
        .thenApply(LocateResponse::getOffsetAtTime);
  }

  /** A consumer may fall back to the result, so its connection remembers it. */
  private CompletionStage<Answer> lookUp(
      Request request, LocateRequest.Builder locate, Function<LocateResponse, Long> result) {
    long askedMillis = wall.millis();
    return locate(request, locate)
        .thenApply(result)
        .thenApplyAsync(
            offset -> {
              Sessions.of(request.connection())
                  .lookedUp(
                      ConsumedQueue.topicOf(request),
                      ConsumedQueue.queueOf(request),
                      offset,
                      askedMillis);
              return Offsets.offset(offset);
            },
            request.connection().loop());
  }

  private CompletableFuture<LocateResponse> locate(Request request, LocateRequest.Builder locate) {
    return locate(ConsumedQueue.topicOf(request), ConsumedQueue.queueOf(request), locate);
  }

  private CompletableFuture<LocateResponse> locate(
      String topic, int id, LocateRequest.Builder locate) {
    LocateRequest whole = locate.setTopic(topic).build();
    return queues
        .known(topic)
        .thenCompose(known ->
            ChainBounds.locate(
                queues.chain(topic, id), whole, queue -> queues.homeOf(topic, queue)));
  }
}
