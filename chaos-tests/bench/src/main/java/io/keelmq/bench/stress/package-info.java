/**
 * {@code scripts/stress}: loads that exceed the memory of a broker group, and the judgement of how
 * callers and brokers coped. Each load has its own threads and connections.
 */
package io.keelmq.bench.stress;
