/**
 * The types of the state machine: replies, effects, and the values in them and in commands. The
 * commands are the classes that are generated from {@code log_command.proto}.
 *
 * <p>Immutable. Imports these classes, protobuf and {@code java.*} only.
 */
package io.keelmq.broker.state.model;
