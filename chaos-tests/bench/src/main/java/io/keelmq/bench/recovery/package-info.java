/** The benchmark of a failover. */
package io.keelmq.bench.recovery;
