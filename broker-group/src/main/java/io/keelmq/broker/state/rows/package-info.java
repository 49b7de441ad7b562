/**
 * The formats of rows, and the counters, deadlines and feature level that all decisions use. Part
 * of the state machine, and used through {@code machine}.
 */
package io.keelmq.broker.state.rows;
