/**
 * The command {@code bench compare}: KeelMQ, RocketMQ and Kafka under the same loads. One thread
 * alternates the contenders, and each client has a process of its own. {@code bench} without a
 * command uses the same alternation and report.
 */
package io.keelmq.bench.compare;
