/**
 * The command {@code bench compare}: KeelMQ, RocketMQ and Kafka under the same loads. One thread
 * alternates the contenders, and each client has a process of its own.
 */
package io.keelmq.bench.compare;
