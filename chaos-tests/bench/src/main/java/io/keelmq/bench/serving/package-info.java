/**
 * Benchmarks of single paths through a broker: RocketMQ's sends, waiting receives, and locked
 * message groups.
 */
package io.keelmq.bench.serving;
