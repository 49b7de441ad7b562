package io.keelmq.remoting;

import java.util.concurrent.CompletionStage;

/** Answers the requests of one code. */
@FunctionalInterface
public interface Handler {

  /**
   * Runs on the connection's loop, and must not block. The request's bytes count against the memory
   * budget until the result is there. The answer to a oneway request is dropped.
   */
  CompletionStage<Answer> handle(Request request);
}
