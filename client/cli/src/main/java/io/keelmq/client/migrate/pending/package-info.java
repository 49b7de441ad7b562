/**
 * Copies or counts the messages that RocketMQ keeps outside their topics: delayed messages,
 * retries, dead letters and half messages. The import's thread and its workers call it.
 */
package io.keelmq.client.migrate.pending;
