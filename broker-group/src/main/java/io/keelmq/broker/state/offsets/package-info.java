/**
 * Decides about the queue locks and retries of offset groups, and converts the kind of a group.
 * Part of the state machine, and used through {@code machine}.
 */
package io.keelmq.broker.state.offsets;
