package io.keelmq.broker.serve.remoting.consume;

import io.keelmq.broker.serve.remoting.RemotingErrors;
import io.keelmq.remoting.RemotingException;
import io.keelmq.remoting.ResponseCode;
import io.keelmq.v1.Code;

/** The failures that consumers' requests treat specially. Stateless. */
final class Failures {

  private Failures() {}

  /** Whether the cause is an election or the like, and not the request. */
  static boolean mayPass(Throwable failure) {
    return RemotingErrors.of(failure).code() == ResponseCode.NOT_AVAILABLE;
  }

  static boolean isConflict(Throwable failure) {
    return RemotingErrors.codeOf(RemotingErrors.of(failure)) == Code.CONSUMER_GROUP_KIND_CONFLICT;
  }

  static RemotingException conflict(String group) {
    return new RemotingException(
        ResponseCode.SYSTEM_ERROR,
        ("consumer group %s is of kind lease, and consumers that pull need kind offset: use another"
                + " group, or stop its consumers and run keelmq group convert")
            .formatted(group));
  }
}
