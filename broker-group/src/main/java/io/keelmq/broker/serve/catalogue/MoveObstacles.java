package io.keelmq.broker.serve.catalogue;

import io.keelmq.broker.serve.rpc.LeaderCall.Answer;
import io.keelmq.broker.serve.rpc.LeaderCall.AtLeader;
import io.keelmq.broker.serve.rpc.PullingMembers.Reader;
import io.keelmq.broker.serve.rpc.RpcError;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.v1.Code;
import java.util.List;
import java.util.Optional;

/**
 * The consumers that a move would make miss messages. Without {@link Feature#CONTINUED_QUEUES} the
 * new queue has another id, which a Remoting consumer with its own offsets reads late or never.
 * Immutable.
 *
 * @param first the context of the first broker group, at its leader
 */
record MoveObstacles(ServerContext first) {
  private static final int MAX_NAMED = 3;

  /** Runs a short task, on any thread, when the other methods know all connected consumers. */
  void whenKnown(Runnable task) {
    if (keepsQueueIds()) {
      task.run();
    } else {
      first.port().clients().pulling().whenKnown(task);
    }
  }

  /** Why the queues of a topic must not move; empty if they may. */
  Optional<RpcError> ofTopic(String topic) {
    List<Reader> readers =
        keepsQueueIds() ? List.of() : first.port().clients().pulling().withOwnOffsets(topic);
    if (readers.isEmpty()) {
      return Optional.empty();
    }
    String named =
        String.join(", ", readers.stream().limit(MAX_NAMED).map(Reader::name).toList())
            + (readers.size() > MAX_NAMED
                ? " and %d more".formatted(readers.size() - MAX_NAMED)
                : "");
    return Optional.of(
        new RpcError(
            Code.PRECONDITION_FAILED,
            ("topic %s cannot move below feature level %d, because Remoting consumers that broadcast"
                    + " or assign their queues would miss messages (%s): upgrade all brokers and remove"
                    + " feature.level.max first")
                .formatted(topic, Feature.CONTINUED_QUEUES.level(), named)));
  }

  /** Refuses a change that drains a broker group, if one of its topics must not move. */
  <R> AtLeader<R> guardDrain(String brokerGroup, AtLeader<R> change) {
    return done -> {
      if (keepsQueueIds()) {
        change.run(done);
        return;
      }
      Runnable decide =
          () ->
              ofDrain(brokerGroup)
                  .ifPresentOrElse(
                      why -> done.accept(new Answer.Refused<>(why)), () -> change.run(done));
      whenKnown(() -> first.atReadPoint(decide, why -> done.accept(new Answer.NotDone<>(why))));
    };
  }

  private Optional<RpcError> ofDrain(String brokerGroup) {
    return first.replica().state().topics().stream()
        .filter(
            topic -> topic.isInCatalogue() && topic.spread().orElseThrow().hasHeadIn(brokerGroup))
        .flatMap(topic -> ofTopic(topic.name()).stream())
        .findFirst();
  }

  private boolean keepsQueueIds() {
    return first.replica().state().features().allows(Feature.CONTINUED_QUEUES);
  }
}
