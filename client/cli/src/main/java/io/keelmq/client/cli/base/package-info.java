/**
 * What all commands of {@code keelmq} share: common options, parsers of values, the session with a
 * cluster, output, and errors with their exit codes. It imports none of the commands.
 */
package io.keelmq.client.cli.base;
