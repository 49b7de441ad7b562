package io.keelmq.broker.serve.publish;

import io.keelmq.broker.serve.rpc.CheckOptions;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.broker.state.model.CheckSchedule;
import io.keelmq.broker.state.model.Command.Placing;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.v1.Run;
import io.keelmq.v1.SendRequest;

/**
 * Completes what a send says about its delivery with the leader's settings, as far as the feature
 * level allows. Stateless.
 */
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
    boolean hasSchedule =
        half && !checks.schedule().isDefault() && allows(leader, Feature.CHECK_SCHEDULES);
    return new Placing(
        deliverAtMillis,
        half,
        half && firstCheckMillis == 0 ? checks.first().toMillis() : firstCheckMillis,
        hasSchedule ? checks.schedule() : CheckSchedule.DEFAULT,
        anyTopicType && allows(leader, Feature.ANY_TOPIC_TYPE));
  }

  private static boolean allows(ServerContext leader, Feature feature) {
    return leader.replica().state().caching().allows(feature);
  }
}
