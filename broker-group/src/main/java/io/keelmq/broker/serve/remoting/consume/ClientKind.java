package io.keelmq.broker.serve.remoting.consume;

import io.keelmq.remoting.Answer;
import java.util.concurrent.CompletionStage;

/**
 * The rules that a kind of client needs: {@link Pulls} for the usual one, {@link OldCppClient} or
 * {@link Broadcasts}. The defaults are those of the usual client. Runs on the connection's loop.
 */
interface ClientKind {

  CompletionStage<Answer> pull(Pulls.Call call);

  /** The client asks for its group's offset. */
  default void asked(QueueSession session) {}

  /** The client gets its group's offset. */
  default void got(QueueSession session, long offset) {}

  /** Whether a consumer that has sent no heartbeat may be a push consumer. */
  default boolean mayBePush(QueueSession session) {
    return true;
  }

  /** Returns the offset to store for a push consumer's oneway commit, or throws a refusal. */
  default long pushCommit(Sessions sessions, QueueSession session, long commit) {
    sessions.noteReturn(session, commit);
    return commit;
  }
}
