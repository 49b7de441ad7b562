package io.keelmq.broker.serve.polls;

import io.keelmq.broker.serve.consume.ConsumerGroupCreator;
import io.keelmq.broker.serve.consume.DeliveryPlanners;
import io.keelmq.broker.serve.rpc.ServerContext;

/** What polls and settlements use of one broker group. Thread-safe. */
public interface PolledGroup {
  ServerContext context();

  /** They stay empty for a group without a replica on this broker. */
  DeliveryPlanners planners();

  ConsumerGroupCreator groups();
}
