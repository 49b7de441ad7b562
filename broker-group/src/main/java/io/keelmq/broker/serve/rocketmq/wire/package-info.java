/**
 * The values of RocketMQ's gRPC protocol: checks of requests, messages in both directions, handles
 * and statuses. It has no threads, and imports none of the handlers.
 */
package io.keelmq.broker.serve.rocketmq.wire;
