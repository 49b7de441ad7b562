/**
 * Decides about topics, their queues and pending messages, and the consumer groups that subscribe
 * to them. Part of the state machine, and used through {@code machine}.
 */
package io.keelmq.broker.state.topics;
