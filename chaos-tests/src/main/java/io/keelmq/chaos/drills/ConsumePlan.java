package io.keelmq.chaos.drills;

import io.keelmq.chaos.faults.Faults;
import io.keelmq.chaos.workload.ConsumerGroupPlan;
import io.keelmq.chaos.workload.ConsumerProcesses;
import io.keelmq.local.Seed;
import java.time.Duration;

/**
 * The plan of a run with lease consumers: its seed, its load and what it must reach to count.
 * Immutable.
 *
 * @param ratePerSecond sends per lane of immediate messages
 * @param consumerProcesses each has a consumer of every {@link ConsumerGroupPlan}
 * @param minOks acknowledged sends; a run with fewer has proved nothing and fails
 * @param minDeliveries deliveries to lease consumers, likewise
 * @param minFaults faults of brokers and of consumer processes together, likewise
 * @param tolerance how much later than promised timers and visible messages may be: zero on a
 *     dedicated machine; on a shared one, a broker's thread waits for the processor without any
 *     slow response
 * @param startDeadline how long nodes and consumers may take to be ready
 */
record ConsumePlan(
    String name,
    Seed seed,
    int ratePerSecond,
    int consumerProcesses,
    long minOks,
    long minDeliveries,
    int minFaults,
    Duration tolerance,
    Duration startDeadline) {

  /** The faults to inject while the workload runs. */
  @FunctionalInterface
  interface Scenario {
    void inject(Faults faults, ConsumerProcesses consumers);
  }
}
