package io.keelmq.broker.serve.remoting.consume;

import io.keelmq.broker.serve.remoting.members.Member;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.Connection;
import io.keelmq.remoting.ResponseCode;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Lets {@link BroadcastStart} check the pulls that may be those of a broadcast consumer. Runs on
 * the loops of the connections.
 */
record Broadcasts(QueueBounds bounds) {

  /** Some clients repeat a refused pull at once. */
  private static final long REFUSAL_PAUSE_MILLIS = 1_000;

  /**
   * @param serve called on the loop if the pull may go on at its offset
   */
  CompletionStage<Answer> check(
      BroadcastStart.Asker asker, Supplier<CompletionStage<Answer>> serve) {
    Connection connection = asker.request().connection();
    Sessions sessions = Sessions.of(connection);
    Pulls.Query query = asker.query();
    return sessions
        .broadcastStart(query.at(), () -> newStart(sessions, query.at(), asker.member()))
        .check(asker)
        .thenCompose(
            verdict -> {
              if (!verdict.isDecided()) {
                return refuse(connection);
              }
              if (verdict.offset().isEmpty()) {
                return serve.get();
              }
              long next = verdict.offset().getAsLong();
              asker.session().source.answered(next);
              return CompletableFuture.completedFuture(
                  Pull.answer(ResponseCode.NOTHING_MATCHED, "", next, 0, query.offset()));
            });
  }

  private BroadcastStart newStart(Sessions sessions, ConsumedQueue at, Optional<Member> member) {
    boolean wasSubscribedLater =
        member.filter(it -> it.subscriptions().containsKey(at.topic())).isPresent()
            && !sessions.firstTopics(at.group(), member.get()).contains(at.topic());
    return new BroadcastStart(bounds, wasSubscribedLater);
  }

  private static CompletableFuture<Answer> refuse(Connection connection) {
    var later = new CompletableFuture<Answer>();
    Answer refusal =
        Answer.of(ResponseCode.FLOW_CONTROL, "the pull waits for its consumer's next heartbeat");
    var unused =
        connection
            .loop()
            .schedule(() -> later.complete(refusal), REFUSAL_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    return later;
  }
}
