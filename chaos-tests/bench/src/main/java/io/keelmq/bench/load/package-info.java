/** What the benchmarks share: a cluster for one measurement, loads, and the pauses in them. */
package io.keelmq.bench.load;
