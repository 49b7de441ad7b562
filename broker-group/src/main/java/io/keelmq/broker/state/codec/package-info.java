/**
 * Writes commands as the bytes of a log entry, and reads and checks them. Stateless. The layout is
 * described in {@code log_command.proto}, and that of compressed bodies in {@code
 * CompressedRecords}.
 */
package io.keelmq.broker.state.codec;
