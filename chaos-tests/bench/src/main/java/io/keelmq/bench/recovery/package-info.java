/** Benchmarks of a failover, a start, and a replica that catches up. */
package io.keelmq.bench.recovery;
