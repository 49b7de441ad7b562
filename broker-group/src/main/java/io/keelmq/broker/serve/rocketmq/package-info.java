/**
 * {@code apache.rocketmq.v2} at a replica: translates the calls of official RocketMQ 5 SDKs for the
 * state machine. It makes no decision that {@code keelmq.v1} does not make. Sends, transactions and
 * recalls are forwarded to the leader as calls of {@code keelmq.v1}; polls, acknowledgements and
 * heartbeats as calls of this protocol.
 *
 * <p>Handlers run on the event loop and never block there. Imports the packages that serve clients
 * ({@code admin}, {@code api}, {@code consume}, {@code polls}, {@code publish}, {@code read},
 * {@code rpc}), {@code filter}, {@code model}, {@code state}, {@code io.keelmq.common}, {@code
 * io.keelmq.rocketmq}, the generated protocols and gRPC.
 */
package io.keelmq.broker.serve.rocketmq;
