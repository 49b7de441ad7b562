package io.keelmq.broker.serve.publish;

import io.keelmq.broker.serve.rpc.CheckOptions;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.broker.state.model.CheckSchedule;
import io.keelmq.broker.state.model.Placing;
import io.keelmq.v1.Run;
import io.keelmq.v1.SendRequest;

/** Completes what a send says about its delivery with the leader's settings. Stateless. */
final class Placings {

  private Placings() {}

  static Placing of(ServerContext leader, SendRequest send) {
    return of(
        leader,
        send.getDeliverAtMillis(),
        send.getHalf(),
        send.getFirstCheckMillis(),
        send.getAnyTopicType());
  }

  static Placing of(ServerContext leader, Run run) {
    return of(
        leader,
        run.getDeliverAtMillis(),
        run.getHalf(),
        run.getFirstCheckMillis(),
        run.getAnyTopicType());
  }

  private static Placing of(
      ServerContext leader,
      long deliverAtMillis,
      boolean half,
      long firstCheckMillis,
      boolean anyTopicType) {
    if (deliverAtMillis == 0 && !half) {
      return Placing.AT_ONCE;
    }
    CheckOptions checks = leader.port().checks();
    return new Placing(
        deliverAtMillis,
        half,
        half && firstCheckMillis == 0 ? checks.first().toMillis() : firstCheckMillis,
        half ? checks.schedule() : CheckSchedule.DEFAULT,
        anyTopicType);
  }
}
