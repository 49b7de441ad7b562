/**
 * Reads a running RocketMQ 4.9 or 5.x, for the import and its plan. Only {@code InstalledSdk}
 * imports RocketMQ's classes, which come from the user's installation.
 */
package io.keelmq.client.migrate.rocketmq;
