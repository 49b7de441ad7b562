/**
 * The faults of {@code scripts/chaos} that have a cluster, a load and checks of their own. One
 * thread drives a drill; its workload has its own threads.
 */
package io.keelmq.chaos.drills;
