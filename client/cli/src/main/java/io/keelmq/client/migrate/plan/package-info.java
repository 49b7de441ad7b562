/**
 * Compares a running RocketMQ with a KeelMQ cluster before a migration, and turns its topics,
 * groups and users into the lines of a definitions file. It changes neither side, and runs on the
 * caller's thread.
 */
package io.keelmq.client.migrate.plan;
