/**
 * Decides about the messages of lease groups: grants, settlements, message groups and redeliveries.
 * Part of the state machine, and used through {@code machine}.
 */
package io.keelmq.broker.state.leases;
