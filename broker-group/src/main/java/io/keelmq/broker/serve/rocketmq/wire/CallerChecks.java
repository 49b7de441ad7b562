package io.keelmq.broker.serve.rocketmq.wire;

import io.keelmq.broker.state.model.Limits;
import io.keelmq.rocketmq.v2.Code;
import io.keelmq.rocketmq.v2.Resource;
import io.keelmq.rocketmq.v2.Status;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Checks what a call must contain about its caller. Stateless. */
public final class CallerChecks {

  private CallerChecks() {}

  public static Optional<Status> consumer(String clientId, Resource topic, Resource group) {
    return clientId(clientId)
        .or(() -> ResourceChecks.topic(topic))
        .or(() -> ResourceChecks.group(group));
  }

  public static Optional<Status> clientId(String clientId) {
    if (clientId.isBlank()) {
      return Statuses.failedCheck(
          Code.CLIENT_ID_REQUIRED,
          "the metadata has no x-mq-client-id: expected one, the same for all calls of a"
              + " client");
    }
    int bytes = clientId.getBytes(StandardCharsets.UTF_8).length;
    return bytes > Limits.MAX_CLIENT_ID
        ? Statuses.failedCheck(
            Code.BAD_REQUEST,
            "x-mq-client-id has " + bytes + " bytes, at most " + Limits.MAX_CLIENT_ID)
        : Optional.empty();
  }
}
