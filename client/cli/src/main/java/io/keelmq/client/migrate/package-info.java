/**
 * Copies topics, messages and consumer groups from RocketMQ, once or continuously, and reports
 * every message that it leaves out. {@link io.keelmq.client.migrate.Migration} works in rounds on
 * the caller's thread, and workers copy the queues. docs/internals/import.md explains why a crash
 * loses nothing.
 */
package io.keelmq.client.migrate;
