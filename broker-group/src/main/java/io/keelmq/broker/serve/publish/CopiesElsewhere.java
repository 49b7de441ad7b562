package io.keelmq.broker.serve.publish;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Growth;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.common.Observers;
import io.keelmq.route.TopicLayout;
import io.keelmq.v1.Message;
import io.keelmq.v1.SendResponse;
import io.keelmq.v1.log.LocateSend;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * Finds out whether a send belongs to another broker group, because an earlier attempt selected
 * another queue. The result holds only for this version of the topic. Immutable; no call blocks.
 *
 * @param topic is in the catalogue
 * @param queue the head in this broker group that would take the send
 */
record CopiesElsewhere(ServerContext here, Topic topic, int queue) {

  /** Whether {@link #find} may have to ask. */
  boolean arePossible(SendRun run) {
    return topic.spread().isPresent()
        && spread().groups().size() > 1
        && !run.hasTimerKey()
        && !headsToAsk(run).isEmpty();
  }

  /** The receipt of the other group; empty if this group may store the send. */
  CompletableFuture<Optional<SendResponse>> find(SendRun run) {
    int own = spread().heads().indexOf(queue);
    CompletableFuture<SendResponse> found =
        completedFuture(SendResponse.newBuilder().setQueue(own).build());
    for (int head : headsToAsk(run)) {
      found =
          found.thenCompose(
              known -> known.getDuplicate() ? completedFuture(known) : ask(head, run, known));
    }
    return found.thenCompose(known -> {
      if (known.getDuplicate()) {
        return completedFuture(Optional.of(known));
      }
      if (known.getQueue() == own) {
        return completedFuture(Optional.empty());
      }
      int bound = head(known.getQueue());
      return call(bound, (group, answer) -> OwnerSend.send(group, run.to(bound), answer))
          .thenApply(Optional::of);
    });
  }

  /**
   * A send without a queue may be at the head that it selected before a growth. A send with a
   * content id may name any queue, so the head of its id binds it to one. The oldest is asked
   * first: leaders that have not learned of a growth ask only that one.
   */
  private List<Integer> headsToAsk(SendRun run) {
    Message message = run.request().getMessage();
    StateView state = here.replica().state();
    long nowMillis = state.applied().timeMillis() + state.timeline().offsetMillis();
    Stream<Integer> earlier =
        topic.growths().stream()
            .filter(growth -> growth.isRecent(nowMillis))
            .map(Growth::headsBefore);
    if (run.hasContentId()) {
      return Stream.concat(earlier, Stream.of(topic.openQueues()))
          .map(heads -> head(TopicLayout.headFor(message.getMessageId(), heads)))
          .distinct()
          .toList();
    }
    return run.request().hasQueue()
        ? List.of()
        : earlier
            .map(heads -> head(HeadChoice.position(run.request(), topic, heads)))
            .filter(head -> !topic.has(head))
            .distinct()
            .toList();
  }

  /**
   * @param known has the position that the send is to get, and is the result if nothing is new
   */
  private CompletableFuture<SendResponse> ask(int head, SendRun run, SendResponse known) {
    var request =
        LocateSend.newBuilder()
            .setTopic(topic.name())
            .setQueue(head)
            .setHeads(topic.openQueues())
            .setClientId(run.request().getClientId())
            .setMessageId(run.request().getMessage().getMessageId());
    if (run.hasContentId()) {
      request.setPosition(known.getQueue());
    }
    return call(head, (group, answer) -> new LocateCall(group, request.build()).start(answer))
        .thenApply(answer -> answer.getDuplicate() || run.hasContentId() ? answer : known);
  }

  private CompletableFuture<SendResponse> call(
      int head, BiConsumer<ServerContext, StreamObserver<SendResponse>> call) {
    var answer = new CompletableFuture<SendResponse>();
    spread()
        .groupOf(head)
        .flatMap(here.groups()::context)
        .ifPresentOrElse(
            // The call is this broker's own: it is not forwarded yet, and has no user.
            group -> Context.ROOT.run(() -> call.accept(group, Observers.completing(answer))),
            () -> answer.completeExceptionally(here.refuse(SendCall.MOVING)));
    return answer;
  }

  private int head(int position) {
    return position < topic.openQueues() ? spread().heads().get(position) : Spread.MOVING;
  }

  private Spread spread() {
    return topic.spread().orElseThrow();
  }
}
