package io.keelmq.edge.guard;

import io.keelmq.remoting.Answer;
import io.keelmq.remoting.Connection;
import io.keelmq.remoting.Heartbeat;
import io.keelmq.remoting.RequestCode;
import io.keelmq.remoting.ResponseCode;
import io.keelmq.v1.ClientRefusal;
import io.keelmq.v1.ClientRefusal.Cause;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Counts what is refused of one Remoting client. Immutable.
 *
 * @param user empty if it is not known
 */
record FrameRefusals(FrameGuard guard, Connection connection, String language, String user) {

  /** These codes report what a request has found. */
  private static final Set<Integer> RESULTS =
      Set.of(
          ResponseCode.SUCCESS.number(),
          ResponseCode.NOTHING_NEW.number(),
          ResponseCode.NOTHING_POPPED.number(),
          ResponseCode.NOTHING_MATCHED.number(),
          ResponseCode.OFFSET_OUT_OF_RANGE.number(),
          ResponseCode.NOT_FOUND.number());

  private static final List<ResponseCode> TEMPORARY =
      List.of(
          ResponseCode.BUSY,
          ResponseCode.NOT_AVAILABLE,
          ResponseCode.FLOW_CONTROL,
          ResponseCode.NO_SUBSCRIPTION);

  /** Counts an answer if it is an error, whether or not the client gets it. */
  void answered(RequestCode code, RequestSummary request, Answer answer) {
    if (RESULTS.contains(answer.code()) || answer.isSilence()) {
      return;
    }
    if (request.isProbe() && answer.is(ResponseCode.NO_TOPIC)) {
      return;
    }
    cause(code, request, answer)
        .ifPresent(cause -> add(cause, request.topic(), request.group(), answer.remark()));
  }

  void add(Cause cause, String topic, String group, String reason) {
    guard
        .security
        .refusals()
        .add(
            ClientRefusal.newBuilder()
                .setCause(cause)
                .setTopic(topic)
                .setConsumerGroup(group)
                .setHost(connection.remote().getAddress().getHostAddress())
                .setClientId(Heartbeat.lastClientId(connection))
                .setLanguage(language)
                .setUser(user),
            reason);
  }

  private static Optional<Cause> cause(RequestCode code, RequestSummary request, Answer answer) {
    if (answer.is(ResponseCode.NO_PERMISSION)) {
      return Optional.of(Cause.ACCESS_DENIED);
    }
    if (answer.is(ResponseCode.NOT_SUPPORTED)) {
      return Optional.of(Cause.NOT_SUPPORTED);
    }
    return byRequest(code)
        .map(cause -> {
          if (cause == Cause.SEND_REFUSED && request.isOneway()) {
            // No client repeats it, so the message is gone whatever the reason was.
            return cause;
          }
          if (answer.is(ResponseCode.NO_TOPIC)) {
            return Cause.TOPIC_MISSING;
          }
          return TEMPORARY.stream().anyMatch(answer::is) ? Cause.NOT_SERVED : cause;
        });
  }

  /** Empty for the requests of tools, which show their errors. */
  private static Optional<Cause> byRequest(RequestCode code) {
    return switch (code) {
      case SEND, SEND_SHORT, SEND_BATCH, SEND_REPLY, SEND_REPLY_SHORT ->
          Optional.of(Cause.SEND_REFUSED);
      case END_TRANSACTION -> Optional.of(Cause.TRANSACTION_REFUSED);
      case SET_OFFSET, ACKNOWLEDGE -> Optional.of(Cause.COMMIT_IGNORED);
      case SEND_BACK, CHANGE_INVISIBLE_TIME -> Optional.of(Cause.RETRY_REFUSED);
      case HEARTBEAT,
          PULL,
          LITE_PULL,
          POP,
          GET_OFFSET,
          LIST_MEMBERS,
          LOCK_QUEUES,
          CHECK_FILTER,
          GET_ASSIGNMENT ->
          Optional.of(Cause.SUBSCRIPTION_REFUSED);
      case GET_ROUTE,
          RECALL,
          UNREGISTER,
          UNLOCK_QUEUES,
          FIND_OFFSET,
          GET_END_OFFSET,
          GET_FIRST_OFFSET,
          GET_FIRST_TIME ->
          Optional.of(Cause.REQUEST_REFUSED);
      default -> Optional.empty();
    };
  }
}
