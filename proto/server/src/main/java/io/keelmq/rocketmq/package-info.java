/**
 * The parts of the RocketMQ 5 protocol that brokers and name servers share: the routes for each
 * SDK, the client of a call, and its namespace. Stateless. May import the generated protocols,
 * {@code io.keelmq.common}, {@code io.keelmq.route} and gRPC.
 */
package io.keelmq.rocketmq;
