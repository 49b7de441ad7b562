/**
 * {@code keelmq bench}: measures throughput, latency and the cost to the servers.
 *
 * <p>A command runs on the main thread; {@code produce} sends from one thread a producer. Imports
 * picocli, HdrHistogram, the client, and {@code io.keelmq.client.cli.base}, which all commands
 * share.
 */
package io.keelmq.client.cli.bench;
