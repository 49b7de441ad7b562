package io.keelmq.remoting;

import java.util.concurrent.CompletionStage;

/** What a port gives its requests to: the guard, which passes them on to the {@link Handlers}. */
@FunctionalInterface
public interface FrameService {

  /** Runs on the connection's loop. It neither blocks nor throws, and its result does not fail. */
  CompletionStage<Answer> serve(Connection connection, Frame request);

  /**
   * Whether a connection may use the whole memory budget: it has sent a request with a valid
   * signature, or none is needed. All others share a small part of it. Runs on the connection's
   * loop.
   */
  default boolean trusts(Connection connection) {
    return true;
  }

  /**
   * The port has refused a request that is too large or malformed. Runs on the connection's loop.
   */
  default void unread(Connection connection, RemotingException why) {}
}
