/**
 * Senders and consumers that make the calls of client libraries without their threads, so that
 * thousands fit into one JVM. Each has a connection of its own, and is owned by an event loop.
 */
package io.keelmq.bench.plain;
