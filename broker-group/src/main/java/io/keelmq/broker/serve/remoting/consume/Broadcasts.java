package io.keelmq.broker.serve.remoting.consume;

import io.keelmq.broker.serve.remoting.members.ClientDirectory;
import io.keelmq.broker.serve.remoting.members.Member;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.Connection;
import io.keelmq.remoting.Request;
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
record Broadcasts(QueueBounds bounds, ClientDirectory members) {

  /** Some clients repeat a refused pull at once. */
  private static final long REFUSAL_PAUSE_MILLIS = 1_000;

  /**
   * @param serve called on the loop if the pull may go on at its offset
   */
  CompletionStage<Answer> check(
      Request request, Pulls.Query query, Supplier<CompletionStage<Answer>> serve) {
    Connection connection = request.connection();
    Sessions sessions = Sessions.of(connection);
    QueueSession session = sessions.at(query.at());
    Optional<Member> member = members.member(connection, query.at().group());
    var asker = new BroadcastStart.Asker(request, query, session, member);
    if (!asker.mayBroadcast()) {
      return serve.get();
    }
    return sessions
        .broadcastStart(query.at(), () -> newStart(sessions, query.at(), member))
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
              session.source.answered(next);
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
