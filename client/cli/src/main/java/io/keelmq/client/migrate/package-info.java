/**
 * Copies topics, messages and consumer groups from another broker, and reports every message that
 * it leaves out. The caller's thread imports one topic at a time, and workers copy its queues.
 */
package io.keelmq.client.migrate;
