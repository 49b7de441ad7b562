/**
 * Copies the queues of RocketMQ's topics in order, and keeps the import's progress in its journal.
 * Each queue belongs to one worker at a time.
 */
package io.keelmq.client.migrate.copy;
