/**
 * The doors of the state machine: {@code BrokerState} applies a command, on the apply thread, and
 * {@code StateView} answers queries, on any thread. The same log produces the same rows on every
 * replica. Like the packages that it calls, it uses no clock, thread, randomness, network or disk.
 */
package io.keelmq.broker.state.machine;
