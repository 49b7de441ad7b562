/**
 * What all benchmarks share: the cluster of a measurement, the sends of KeelMQ's client, the use of
 * resources, and the report of figures that have limits.
 */
package io.keelmq.bench.load;
